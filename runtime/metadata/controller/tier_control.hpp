// The commands that concern the object store. Commits are fenced by the leader epoch, and elections are in the same
// log, so a new leader knows every commit of its predecessors.
#pragma once

#include "runtime/metadata/controller/draft.hpp"

namespace troupe::metadata {

class tier_control : public subject_control {
public:
  using subject_control::subject_control;

  fencing_reply decide(const commit_tiers& what);
  fencing_reply decide(const commit_local_starts& what);
  fencing_reply decide(const commit_borrowings& what);
  fencing_reply decide(const copy_borrowed_objects& what);
  fencing_reply decide(const report_store& what);
  fencing_reply decide(const attach_store& what);
  fencing_reply decide(const abandon_histories& what);
  create_topics_reply decide(const restore_topic& what);

  /// Replaces metadata_image::store_writer(). The store must then be claimed again.
  void draw_store_writer();

  /// Every partition skips the leader epochs that another history may have used. A name limits that to one topic.
  void skip_epochs(std::string_view only_topic = {});

private:
  error restore(const restore_topic& what, created_topic& answer);
};

} // namespace troupe::metadata
