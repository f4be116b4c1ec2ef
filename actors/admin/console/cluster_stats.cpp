#include "actors/admin/console/cluster_stats.hpp"

#include "actors/admin/console/security_probe.hpp"
#include "actors/admin/console/tier_stats.hpp"
#include "runtime/metrics/warning_board.hpp"

#include <nlohmann/json.hpp>

namespace troupe::admin {

namespace {

using nlohmann::json;

constexpr double rate_window_max_s = 30;

/// Throws json::exception.
node_stats read_node_stats(const json& page, std::map<std::string, topic_stats>& topics) {
  node_stats node;
  page.at("version").get_to(node.version);
  page.at("size_bytes").get_to(node.size_bytes);
  page.at("connections").get_to(node.connections);
  page.at("restarts").get_to(node.restarts);
  page.at("time_ms").get_to(node.time_ms);
  page.at("traffic").get_to(node.counters);
  node.corruption = page.value("corruption", node.corruption);
  node.warnings = page.value("warnings", node.warnings);
  if (auto tier = page.find("tier"); tier != page.end() && !tier->is_null())
    read_node_tier(*tier, node, topics);
  for (const auto& topic : page.at("led").items())
    for (const auto& row : topic.value()) {
      auto [partition, start, end, size_bytes] = row.get<std::array<std::int64_t, 4>>();
      topics[topic.key()].partitions[static_cast<std::int32_t>(partition)] = {start, end, size_bytes};
    }
  return node;
}

void add_traffic(std::optional<traffic>& sum, const traffic& part) {
  auto total = sum.value_or(traffic{});
  std::ranges::transform(total, part, total.begin(), std::plus{});
  sum = total;
}

void add_rates(cluster_stats& all, node_stats& node, const node_stats& before) {
  auto seconds = (static_cast<double>(node.time_ms) - static_cast<double>(before.time_ms)) / 1000;
  if (!node.problem.empty() || !before.problem.empty() || seconds <= 0 || seconds > rate_window_max_s)
    return;
  node.per_second = traffic{};
  for (const auto& [topic, now] : node.counters) {
    auto known = before.counters.find(topic);
    auto rates = known == before.counters.end() ? traffic{} : known->second;
    std::ranges::transform(now, rates, rates.begin(),
                           [&](double to, double from) { return std::max(to - from, 0.0) / seconds; });
    add_traffic(all.topics[topic].per_second, rates);
    add_traffic(node.per_second, rates);
  }
  add_traffic(all.per_second, *node.per_second);
}

} // namespace

std::string node_stats_page(const admin_environment& environment, const metadata::metadata_image& image) {
  auto counters = json::object();
  std::int64_t size_bytes = 0;
  for (const auto& [topic, totals] : environment.partitions->topics()) {
    size_bytes += totals.size_bytes;
    if (totals.appended_bytes > 0 || totals.fetched_bytes > 0)
      counters[topic] = {totals.appended_records, totals.appended_bytes, totals.fetched_bytes};
  }
  auto led = json::object();
  environment.partitions->for_each([&](const metrics::partition_facts& one) {
    if (const auto* partition = image.find_partition({one.id, one.partition});
        partition && partition->leader == environment.self)
      led[std::string{one.topic}].push_back({one.partition.value(), one.counters.log_start.value(),
                                             one.counters.high_watermark.value(), one.counters.size_bytes.value()});
  });
  auto now_ms = environment.clock->monotonic_ns() / ns_per_ms;
  return json{{"version", environment.version},
              {"size_bytes", size_bytes},
              {"connections", environment.connections->size()},
              {"restarts", environment.supervision->count().restarts},
              {"time_ms", now_ms},
              {"traffic", std::move(counters)},
              {"client_rules", client_rules_json(environment.access.own)},
              {"corruption", environment.corruption->messages()},
              {"warnings", environment.warnings ? environment.warnings->messages(now_ms) : std::vector<std::string>{}},
              {"tier", node_tier_json(environment)},
              {"led", std::move(led)}}
      .dump(-1, ' ', false, json::error_handler_t::replace);
}

const partition_stats* cluster_stats::find(const std::string& topic, std::int32_t partition) const {
  auto of_topic = topics.find(topic);
  if (of_topic == topics.end())
    return nullptr;
  auto found = of_topic->second.partitions.find(partition);
  return found == of_topic->second.partitions.end() ? nullptr : &found->second;
}

cluster_stats merge_stats(const std::map<node_id, result<std::string>>& pages, const cluster_stats& before) {
  cluster_stats all;
  for (const auto& [id, page] : pages) {
    auto& node = all.nodes[id];
    try {
      if (page)
        node = read_node_stats(json::parse(*page), all.topics);
      else
        node.problem = page.error().detail;
    } catch (const json::exception& problem) {
      node.problem = std::string{"its statistics are malformed: "} + problem.what();
    }
    node.is_unreachable = !page;
    if (auto known = before.nodes.find(id); known != before.nodes.end())
      add_rates(all, node, known->second);
  }
  if (all.per_second) // nodes leave idle topics out
    for (auto& entry : all.topics)
      add_traffic(entry.second.per_second, {});
  return all;
}

} // namespace troupe::admin
