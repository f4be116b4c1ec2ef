// A cluster's quorum, its brokers, and its unhealthy partitions.
#pragma once

#include "actors/operations/cluster_status.hpp"
#include "runtime/wire/move_report.hpp"

namespace troupe::operations {

struct broker_row {
  std::int32_t id = -1;
  std::string host;
  std::int32_t port = 0;
  std::optional<std::string> rack;
  bool is_fenced = false;
  std::int64_t leads = 0;       ///< partitions
  std::int64_t replicas = 0;    ///< of partitions, those that it leads included
  std::int64_t lagging = 0;     ///< of the replicas, those that are not in sync
  std::string sickness_cause{}; ///< see admin_client::broker_info
  std::string sickness{};
};

using quorum_member = admin_client::quorum_member;
using quorum_view = admin_client::quorum_info;

struct cluster_view {
  std::string cluster_id;
  std::int32_t controller = -1; ///< -1: none
  /// Nothing: the nodes don't tell; `quorum_missing` says why.
  std::optional<quorum_view> quorum;
  std::string quorum_missing;
  std::vector<broker_row> brokers; ///< by id
  std::int64_t topics = 0;
  std::int64_t partitions = 0;
  partition_tally leaderless;
  partition_tally under_min_isr;
  partition_tally under_replicated;
  std::optional<wire::move_report> balancer = {}; ///< only for `troupe cluster status`
  bool is_restricted = false;                     ///< the user lacks Describe on the cluster
};

/// Counts partitions, whose brokers are there already.
void count_partitions(const std::vector<admin_client::topic_info>& topics, cluster_view& into);

/// Who leads the quorum; -1: nobody. Where any broker passes questions on, each names itself or another one as the
/// controller: that is `named`, and counts only where the nodes don't tell of the quorum.
std::int32_t controller_of(const result<quorum_view>& quorum, std::int32_t named);

/// Brokers, controller and the partitions that Metadata tells of.
result<cluster_view> look_at_partitions(admin_client& client);
/// That, the quorum, and which partitions take no acks=all.
result<cluster_view> look_at_everything(admin_client& client);

/// How many in-sync replicas acks=all needs for a partition of the topic that has so many replicas.
std::size_t required_in_sync(const std::vector<admin_client::config_entry>& topic_configs, std::size_t replicas);

} // namespace troupe::operations
