#include "actors/admin_client/stop_facts.hpp"

#include "runtime/metadata/configs/topic_config.hpp"
#include "runtime/wire/describe_configs.hpp"
#include "runtime/wire/partition_reassignments.hpp"

#include <algorithm>
#include <charconv>
#include <thread>

namespace troupe::admin_requests {

namespace {

using adding_replicas = std::map<std::pair<std::string, std::int32_t>, std::vector<std::int32_t>>;

/// Longer than the rounding of the leader's times.
constexpr std::chrono::milliseconds quorum_sample_interval{100};
constexpr int quorum_samples_max = 15;
constexpr std::size_t configs_per_request = 500;

result<adding_replicas> list_adding_replicas(admin_client& admin) {
  auto response = admin.call_any<wire::list_partition_reassignments_response>(
      wire::list_partition_reassignments_request{5'000, std::nullopt});
  if (!response)
    return fail(std::move(response));
  adding_replicas adding;
  for (const auto& topic : response->topics)
    for (const auto& partition : topic.partitions)
      adding[{topic.name, partition.partition_index}] = partition.adding_replicas;
  return kafka_result(response->error_code, response->error_message).transform([&] { return std::move(adding); });
}

/// By topic; 0 means a majority. A topic that has been deleted meanwhile is left out.
result<std::map<std::string, std::int32_t>> list_min_in_sync(admin_client& admin,
                                                             const std::vector<admin_client::topic_info>& topics) {
  std::map<std::string, std::int32_t> minimums;
  for (std::size_t first = 0; first < topics.size(); first += configs_per_request) {
    wire::describe_configs_request request;
    for (auto i = first; i < std::min(first + configs_per_request, topics.size()); ++i)
      request.resources.push_back({static_cast<std::int8_t>(admin_client::resource_type::topic), topics[i].name,
                                   std::vector<std::string>{"min.insync.replicas"}});
    auto response = admin.call_any<wire::describe_configs_response>(request);
    if (!response)
      return fail(std::move(response));
    for (const auto& described : response->results) {
      if (described.error_code == wire::number(wire::error_code::unknown_topic_or_partition))
        continue;
      if (auto good = kafka_result(described.error_code, described.error_message); !good)
        return fail(good.error().code,
                    "cannot read the configs of topic " + described.resource_name + ": " + good.error().detail);
      auto text = described.configs.empty() ? "" : described.configs.front().value.value_or("");
      std::from_chars(text.data(), text.data() + text.size(), minimums[described.resource_name]);
    }
  }
  return minimums;
}

result<void> add_stop_partitions(admin_client& admin, metadata::stop_facts& facts) {
  auto adding = list_adding_replicas(admin);
  if (!adding)
    return fail(std::move(adding));
  auto topics = admin.list_topics();
  if (!topics)
    return fail(std::move(topics));
  auto minimums = list_min_in_sync(admin, *topics);
  if (!minimums)
    return fail(std::move(minimums));
  metadata::topic_options options;
  for (const auto& topic : *topics) {
    options.min_insync_replicas = (*minimums)[topic.name];
    for (const auto& partition : topic.partitions) {
      auto number = partition.partition.value();
      auto replicas = partition.replicas;
      if (auto moving = adding->find({topic.name, number}); moving != adding->end())
        std::erase_if(replicas, [&](auto node) { return std::ranges::count(moving->second, node) > 0; });
      auto minimum = metadata::effective_min_insync(options, static_cast<std::int32_t>(replicas.size()));
      facts.partitions.push_back({topic.name + '/' + std::to_string(number), std::move(replicas), partition.in_sync,
                                  minimum, partition.leader >= 0});
    }
  }
  return {};
}

} // namespace

/// A node that has just stopped still looks caught up, so only what it does after the first sample counts.
result<stop_nodes> observe_quorum(admin_client& admin) {
  stop_nodes nodes;
  std::int64_t since_ms = -1;
  for (int sample = 0; sample <= quorum_samples_max; ++sample) {
    auto quorum = admin.describe_quorum();
    if (!quorum)
      return fail(std::move(quorum));
    for (const auto& voter : quorum->voters)
      if (sample == 0)
        since_ms = std::max(since_ms, voter.caught_up_at_ms + quorum_sample_interval.count());
    nodes.clear();
    for (const auto* members : {&quorum->voters, &quorum->observers})
      for (const auto& member : *members)
        nodes[member.id] = {.id = member.id,
                            .is_voter = members == &quorum->voters,
                            .follows_quorum = member.id == quorum->leader || member.caught_up_at_ms >= since_ms};
    if (std::ranges::all_of(nodes, [](const auto& entry) { return entry.second.follows_quorum; }))
      break;
    std::this_thread::sleep_for(quorum_sample_interval);
  }
  return nodes;
}

result<metadata::stop_facts> collect_stop_facts(admin_client& admin) {
  auto nodes = observe_quorum(admin);
  if (!nodes)
    return fail(std::move(nodes));
  auto cluster = admin.describe_cluster();
  if (!cluster)
    return fail(std::move(cluster));
  for (const auto& broker : cluster->brokers) {
    // A new leader of the quorum does not list the observers that have not reached it.
    auto& node = nodes->try_emplace(broker.id, metadata::stop_facts::node{.id = broker.id, .follows_quorum = false})
                     .first->second;
    node.is_broker = true;
    node.is_fenced = broker.is_fenced;
    node.sickness = broker.sickness;
  }
  metadata::stop_facts facts;
  for (auto& [id, node] : *nodes)
    facts.nodes.push_back(std::move(node));
  return add_stop_partitions(admin, facts).transform([&] { return std::move(facts); });
}

} // namespace troupe::admin_requests
