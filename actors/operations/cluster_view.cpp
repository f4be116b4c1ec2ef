#include "actors/operations/cluster_view.hpp"

#include "actors/admin_client/placement_admin.hpp"
#include "actors/admin_client/tier_admin.hpp"
#include "config/text/quantity.hpp"

#include <algorithm>

namespace troupe::operations {

namespace {

broker_row* find_broker(cluster_view& view, std::int32_t id) {
  auto broker = std::find_if(view.brokers.begin(), view.brokers.end(), [&](auto& row) { return row.id == id; });
  return broker == view.brokers.end() ? nullptr : &*broker;
}

result<void> take_brokers(admin_client& client, cluster_view& into) {
  return client.describe_cluster().transform([&](const admin_client::cluster_info& cluster) {
    into.cluster_id = cluster.id;
    into.controller = cluster.controller;
    for (auto& broker : cluster.brokers)
      into.brokers.push_back({broker.id, broker.host, broker.port, broker.rack, broker.is_fenced, 0, 0, 0,
                              broker.sickness_cause, broker.sickness});
  });
}

bool lacks_replicas(const admin_client::topic_info& topic) {
  return std::any_of(topic.partitions.begin(), topic.partitions.end(),
                     [](auto& partition) { return partition.in_sync.size() < partition.replicas.size(); });
}

void take_under_min_isr(admin_client& client, const std::vector<admin_client::topic_info>& topics, cluster_view& into) {
  result<std::vector<admin_client::config_entry>> described;
  for (auto& topic : topics) {
    if (!lacks_replicas(topic))
      continue;
    if (described || !admin_requests::is_unavailable(described.error())) // one timeout, not one for each topic
      described = client.describe_configs({.name = topic.name});
    auto configs = described.value_or(std::vector<admin_client::config_entry>{});
    for (auto& partition : topic.partitions)
      if (partition.in_sync.size() < required_in_sync(configs, partition.replicas.size()))
        into.under_min_isr.add(topic.name, partition.partition);
  }
}

/// A node that does not tell of the quorum is no failure: the rest is of use without.
void take_quorum(admin_client& client, cluster_view& into) {
  auto quorum = client.describe_quorum();
  if (!quorum)
    into.quorum_missing = quorum.error() == errc::unsupported_version ? "the broker does not support DescribeQuorum"
                                                                      : quorum.error().detail;
  into.is_restricted = !quorum && quorum.error() == errc::permission_denied;
  into.controller = controller_of(quorum, into.controller);
  if (quorum)
    into.quorum = std::move(*quorum);
}

} // namespace

void count_partitions(const std::vector<admin_client::topic_info>& topics, cluster_view& into) {
  cluster_status counted;
  count_topics(topics, counted);
  into.topics = counted.topics;
  into.partitions = counted.partitions;
  into.leaderless = std::move(counted.leaderless);
  into.under_replicated = std::move(counted.under_replicated);
  for (auto& topic : topics)
    for (auto& partition : topic.partitions) {
      if (auto* leader = find_broker(into, partition.leader))
        ++leader->leads;
      for (auto id : partition.replicas)
        if (auto* broker = find_broker(into, id)) {
          ++broker->replicas;
          broker->lagging += std::count(partition.in_sync.begin(), partition.in_sync.end(), id) == 0;
        }
    }
}

std::size_t required_in_sync(const std::vector<admin_client::config_entry>& topic_configs, std::size_t replicas) {
  for (const auto& entry : topic_configs)
    if (auto least = config::parse_integer(entry.value.value_or("")); entry.name == "min.insync.replicas" && least > 0)
      return std::min(static_cast<std::size_t>(*least), replicas);
  return replicas / 2 + 1;
}

std::int32_t controller_of(const result<quorum_view>& quorum, std::int32_t named) {
  if (quorum)
    return quorum->leader;
  auto is_told = !(quorum.error() == errc::unsupported_version || quorum.error() == errc::permission_denied);
  return is_told ? -1 : named;
}

result<cluster_view> look_at_partitions(admin_client& client) {
  cluster_view view;
  if (auto asked = take_brokers(client, view); !asked)
    return fail(std::move(asked));
  auto topics = admin_requests::list_established_replicas(client);
  if (!topics)
    return fail(std::move(topics));
  count_partitions(*topics, view);
  take_quorum(client, view);
  return view;
}

result<cluster_view> look_at_everything(admin_client& client) {
  auto view = look_at_partitions(client);
  if (!view || view->under_replicated.count == 0)
    return view;
  auto topics = admin_requests::list_established_replicas(client);
  if (!topics)
    return fail(std::move(topics));
  take_under_min_isr(client, *topics, *view);
  return view;
}

} // namespace troupe::operations
