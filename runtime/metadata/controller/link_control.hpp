// The controller's decisions on cluster links. One object makes one decision.
#pragma once

#include "runtime/metadata/controller/controller_core.hpp"

namespace troupe::metadata {

class link_control {
public:
  link_control(controller_core& core, decision& into) : core_(core), into_(into) {}

  // link_changes.cpp: what operators ask for. After an error, the caller discards what was drafted.
  error alter(const alter_link& what);

  // link_sync.cpp: what brokers report.
  link_reply sync(const sync_link& what);
  void commit(const commit_mirrors& what);

private:
  using progress_change = std::function<void(mirror_progress&, partition_id, leader_epoch next)>;

  error create(const alter_link& what);
  error remove(const cluster_link& link, bool deletes_mirrors);
  result<std::vector<topic_ptr>> select(const alter_link& what) const;
  error change_topics(const alter_link& what, cluster_link link);
  error change_topic(const alter_link& what, const cluster_link& link, const topic& t);
  error promote(const cluster_link& link, const topic& t);
  error repair(const topic& t, timestamp_ms now);
  error restart(const cluster_link& link, const mirror_restart& what, timestamp_ms now);

  error sync_topic(const cluster_link& link, const sync_link::topic& wanted);
  error sync_configs(const cluster_link& link, const topic& t, const sync_link::topic& wanted);
  void sync_acls(cluster_link link, const std::vector<acl_binding>& wanted);

  // link_control.cpp
  error create_mirror(const new_topic& wanted, topic_mirror mirror);
  error copy_again(const topic& t, topic_mirror mirror, const mirror_restart& what, timestamp_ms now);
  log_cut cut_for_operator(offset at, leader_epoch epoch, timestamp_ms now) const;
  void set_state(const topic& t, mirror_state state);
  /// Starts a new leader epoch in every partition, which fences what is in flight.
  void begin_epochs(const topic& t, const progress_change& change = {}, bool marks_loss = false);
  const metadata_image& image() const { return *core_.tentative_; }
  bool can_truncate(const topic& t) const;
  void draft(std::vector<record> records) { core_.draft(into_, std::move(records)); }

  controller_core& core_;
  decision& into_;
};

} // namespace troupe::metadata
