// What the controller is asked about cluster links.
#pragma once

#include "runtime/metadata/records.hpp"
#include <troupe/error.hpp>

namespace troupe::metadata {

enum class link_action : std::uint8_t {
  create,
  alter,  ///< replaces the settings; the source must remain the same cluster
  remove, ///< refused while it has mirrors, unless `deletes_mirrors`
  pause,
  resume,
  promote,  ///< refused for a paused or failed mirror. The caller checks that nothing is left to copy
  failover, ///< takes what has arrived; also completes a promotion whose source is gone
  repair,   ///< accepts the loss that failed partitions report, and goes on mirroring
  restart,  ///< carries out `restarts`
};

/// Makes an existing topic a mirror of the source's topic of that name, and discards records for it.
struct mirror_restart {
  topic_id topic{}; ///< the local one
  topic_id source_topic{};
  std::int32_t partitions = 0; ///< at the source
  std::vector<offset> cuts{};  ///< for each local partition, where it is truncated; empty: the topic is created again
  /// For a topic that is created again: by partition, the offset up to which the source has the same records. Empty: it
  /// is another topic, so the groups' offsets are deleted.
  std::vector<offset> shared_ends{};
};

/// An operator's request. It applies to all the topics that it names, or to none.
struct alter_link {
  link_action action = link_action::create;
  std::string name{};
  link_settings settings{};          ///< for create and alter
  link_source source{};              ///< for create and alter; the broker's link_manager fills it in
  std::vector<std::string> topics{}; ///< for pause to repair; empty: the whole link
  std::vector<mirror_restart> restarts{};
  timestamp_ms now{0}; ///< the wall clock; it is part of the message, but logical_time() dates the cuts
  bool deletes_mirrors = false;
  bool validate_only = false;
};

/// Errors: not_found, already_exists, unknown_topic_or_partition, invalid_request.
struct link_reply {
  error what{};
  /// Of sync_link: the topics that could not be created or changed.
  std::vector<std::pair<std::string, error>> topics{};
};

/// What a link's coordinator has found at the source. Answered with a link_reply.
struct sync_link {
  struct topic {
    std::string name{};
    topic_id source_topic{};
    std::int32_t partitions = 0;
    std::vector<std::pair<std::string, std::string>> configs{}; ///< sorted
  };

  node_id node{};
  std::string name{};
  std::string source_cluster_id{};
  std::vector<topic> topics{};                    ///< new or changed
  std::optional<std::vector<acl_binding>> acls{}; ///< all that are to be copied, sorted; nothing: no change
  std::vector<topic_id> promoted{};               ///< closed mirrors whose group offsets are final
};

/// Replaces a partition's mirror_progress, if the sequence is the next one. Only its current leader may.
struct mirror_commit {
  topic_id topic{};
  partition_id partition{};
  troupe::leader_epoch leader_epoch{};
  mirror_progress progress{};
};

/// Commits that do not apply are dropped: a leader repeats one until its metadata decide it. Answered with a
/// link_reply.
struct commit_mirrors {
  node_id node{};
  std::vector<mirror_commit> commits{};
};

} // namespace troupe::metadata
