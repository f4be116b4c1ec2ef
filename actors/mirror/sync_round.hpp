// One round of a link's coordinator: reads both clusters, and writes what the plans of runtime/mirror ask for.
//
//     source metadata -> configs, ACLs, groups -> source ends -> local ends -> topics, ACLs, offsets -> promotions
//
// In this order, no offset that a group had committed is above the ends. A round that completes a failover leaves the
// source out, because it may be gone.
#pragma once

#include "actors/mirror/cluster_reader.hpp"
#include "runtime/mirror/group_plan.hpp"
#include "runtime/wire/api_versions.hpp"

namespace troupe::mirror {

/// What a round leaves for the next one.
struct round_memory {
  std::set<std::string> missing_topics; ///< see plan_topics()
  missing_offsets offsets;
  std::map<std::string, wire::group_sync_report> groups;
  std::int64_t began_ms = 0;
};

/// What a round uses of its actor. All of it outlives the round.
struct round_ports {
  const link_environment& environment;
  cluster_requests& source;
  cluster_requests& local;
  std::function<void(metadata::sync_link, std::function<void(metadata::link_reply)>)> ask_controller;
  round_memory& memory;
};

/// The link's mirrors in that state whose partitions are all closed.
std::set<std::string> closed_mirrors(const metadata::metadata_image& image, const std::string& link,
                                     metadata::mirror_state state);

class sync_round {
public:
  /// `done` may destroy the round.
  sync_round(round_ports ports, metadata::image_ptr image, const std::string& link, bool completes_failover,
             std::function<void(wire::link_sync_report)> done);

  void start();

private:
  void read_metadata();
  void confirm_missing_topics();
  void read_details();
  void read_configs(const std::vector<std::string>& topics);
  void read_acls();
  void audit_acls(const std::vector<metadata::acl_binding>& wanted) const;
  void read_unlisted_groups();
  void read_source_ends();
  void read_local_ends();
  /// Those whose topic at the source is, or was, a mirror of the local one.
  partitions_by_broker copied_to_source(const partitions_by_broker& partitions) const;
  void read_epoch_ends(const metadata::topic& topic);
  void note_hidden_groups();
  void read_source_groups();
  void read_local_groups();
  void write_changes();
  void write_topics();
  void write_share_offsets(group_plan& plan);
  void write_offsets(group_plan& plan, const named_partition& first);
  void complete_promotions();
  void report_groups();
  void report_last_known_groups();
  void finish();

  void ask_controller(metadata::sync_link what);
  void report(const std::string& what, const error& why);
  void report_topic(const std::string& name, std::string problem);
  cluster_reader reader_of(cluster_requests& cluster, bool reads_groups);
  topic_context context() const { return {*image_, link_, ports_.environment.defaults, survey_}; }
  void then(void (sync_round::*step)()) {
    stage_.then([this, step] { (this->*step)(); });
  }

  round_ports ports_;
  metadata::image_ptr image_;
  const metadata::cluster_link& link_;
  bool completes_failover_;
  std::set<std::string> closed_;
  std::function<void(wire::link_sync_report)> done_;
  wire::api_versions_response versions_;
  std::vector<node_id> source_brokers_;
  std::set<std::string> topics_; ///< see surveyed_topics()
  source_survey survey_;
  std::optional<std::vector<metadata::acl_binding>> acls_;
  std::vector<group_plan> groups_;
  std::int64_t began_ms_ = ports_.environment.clock->monotonic_ns() / ns_per_ms;
  bool has_all_groups_ = true;
  wire::link_sync_report report_;
  request_stage stage_;
};

} // namespace troupe::mirror
