// DescribeLinks (key 16004), version 0, which only Troupe has: the cluster links and their mirrors, with the reports
// that this broker has. A client asks every broker and merges the responses.
#pragma once

#include "runtime/wire/link_reports.hpp"

namespace troupe::wire {

struct describe_links_request {
  static constexpr auto api = api_key::describe_links;
  static constexpr std::string_view label = "describe_links_request";

  std::optional<std::string> name{}; ///< null: all links
  /// Null: the topics of these links. Otherwise those of these topics that are or were mirrors, and no links.
  std::optional<std::vector<std::string>> topics{};

  bool operator==(const describe_links_request&) const = default;
};

template <class F>
void describe(F& f, describe_links_request& m) {
  f("name", m.name);
  f("topics", m.topics);
}

/// See metadata::link_settings.
struct link_settings_fields {
  std::string source{};
  std::string source_config{};
  std::vector<std::string> topics{};
  std::vector<std::string> excluded_topics{};
  std::vector<std::string> groups{};
  std::vector<std::string> excluded_groups{};
  std::vector<std::string> acl_principals{};
  std::int64_t bytes_per_second = 0;
  std::int16_t replication_factor = -1;
  bool keeps_deleted = false;
  std::int64_t sync_interval_ms = 1'000;

  bool operator==(const link_settings_fields&) const = default;
};

template <class F>
void describe(F& f, link_settings_fields& m) {
  f("source", m.source);
  f("source_config", m.source_config);
  f("topics", m.topics);
  f("excluded_topics", m.excluded_topics);
  f("groups", m.groups);
  f("excluded_groups", m.excluded_groups);
  f("acl_principals", m.acl_principals);
  f("bytes_per_second", m.bytes_per_second);
  f("replication_factor", m.replication_factor);
  f("keeps_deleted", m.keeps_deleted);
  f("sync_interval_ms", m.sync_interval_ms);
}

struct described_link {
  std::string name{};
  link_settings_fields settings{};
  std::string source_cluster_id{};
  bool is_paused = false;
  bool is_promoted = false;
  std::int32_t coordinator_id = -1;
  std::optional<link_sync_report> sync{}; ///< only from the coordinator, once it has finished a round
  bool rewinds_groups = false; ///< repairs and failbacks move the groups back; false below metadata.version 10

  bool operator==(const described_link&) const = default;
};

template <class F>
void describe(F& f, described_link& m) {
  f("name", m.name);
  f("settings", m.settings);
  f("source_cluster_id", m.source_cluster_id);
  f("is_paused", m.is_paused);
  f("is_promoted", m.is_promoted);
  f("coordinator_id", m.coordinator_id);
  f("sync", m.sync);
  f("rewinds_groups", m.rewinds_groups, since(0).tagged(0));
}

/// See metadata::mirror_progress.
struct described_mirror_partition {
  std::int32_t leader_id = -1;
  std::int8_t fault = 0; ///< metadata::mirror_fault
  std::int64_t fault_from = -1;
  std::int64_t fault_until = -1;
  std::int64_t promoted_at = -1;
  std::int32_t promoted_source_epoch = -1;
  std::optional<mirror_report> report{}; ///< only from the leader

  bool operator==(const described_mirror_partition&) const = default;
};

template <class F>
void describe(F& f, described_mirror_partition& m) {
  f("leader_id", m.leader_id);
  f("fault", m.fault);
  f("fault_from", m.fault_from);
  f("fault_until", m.fault_until);
  f("promoted_at", m.promoted_at);
  f("promoted_source_epoch", m.promoted_source_epoch);
  f("report", m.report);
}

struct described_mirror {
  std::string name{};
  troupe::topic_id topic_id{};
  std::string link{};
  std::int8_t state = 0; ///< metadata::mirror_state
  std::string source_cluster_id{};
  troupe::topic_id source_topic_id{};
  bool can_truncate = false; ///< otherwise a repair that discards records copies the topic again
  std::vector<described_mirror_partition> partitions{};

  bool operator==(const described_mirror&) const = default;
};

template <class F>
void describe(F& f, described_mirror& m) {
  f("name", m.name);
  f("topic_id", m.topic_id);
  f("link", m.link);
  f("state", m.state);
  f("source_cluster_id", m.source_cluster_id);
  f("source_topic_id", m.source_topic_id);
  f("can_truncate", m.can_truncate);
  f("partitions", m.partitions);
}

/// Needs Describe on the cluster.
struct describe_links_response {
  static constexpr auto api = api_key::describe_links;
  static constexpr std::string_view label = "describe_links_response";

  std::int32_t throttle_time_ms = 0;
  std::int16_t error_code = 0;
  std::optional<std::string> error_message{};
  std::int64_t metadata_version = 0;
  std::vector<described_link> links{};
  std::vector<described_mirror> topics{};

  bool operator==(const describe_links_response&) const = default;
};

template <class F>
void describe(F& f, describe_links_response& m) {
  f("throttle_time_ms", m.throttle_time_ms);
  f("error_code", m.error_code);
  f("error_message", m.error_message);
  f("metadata_version", m.metadata_version);
  f("links", m.links);
  f("topics", m.topics);
}

} // namespace troupe::wire
