// The controller's decisions on cluster links.
#pragma once

#include "runtime/metadata/controller/draft.hpp"

#include <functional>

namespace troupe::metadata {

class link_control : public subject_control {
public:
  using subject_control::subject_control;

  link_reply decide(const alter_link& what);
  link_reply decide(const sync_link& what);
  link_reply decide(const commit_mirrors& what);

private:
  using progress_change = std::function<void(mirror_progress&, partition_id, leader_epoch next)>;

  // link_changes.cpp: what operators ask for
  error alter(const alter_link& what);
  error create(const alter_link& what);
  error remove(const cluster_link& link, bool deletes_mirrors);
  result<std::vector<topic_ptr>> select(const alter_link& what) const;
  error change_topics(const alter_link& what, cluster_link link);
  error change_topic(const alter_link& what, const cluster_link& link, const topic& t);
  error promote(const cluster_link& link, const topic& t);
  error repair(const topic& t, timestamp_ms now);
  error restart_topics(const alter_link& what, cluster_link link);
  error restart(const cluster_link& link, const mirror_restart& what);

  // link_sync.cpp: what brokers report
  error sync_topic(const cluster_link& link, const sync_link::topic& wanted);
  error sync_configs(const cluster_link& link, const topic& t, const sync_link::topic& wanted);
  void sync_acls(cluster_link link, const std::vector<acl_binding>& wanted);

  // link_control.cpp
  error create_mirror(const new_topic& wanted, topic_mirror mirror);
  error copy_again(const topic& t, topic_mirror mirror, const mirror_restart& what, timestamp_ms now);
  /// Advances logical_time() and returns it.
  timestamp_ms next_cut_time();
  void set_state(const topic& t, mirror_state state);
  /// Starts a new leader epoch in every partition, which fences what is in flight.
  void begin_epochs(const topic& t, const progress_change& change = {}, bool marks_loss = false);
  bool can_truncate(const topic& t) const;
};

} // namespace troupe::metadata
