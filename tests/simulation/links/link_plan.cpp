#include "tests/simulation/links/link_plan.hpp"

#include <algorithm>

#include <spdlog/fmt/fmt.h>

namespace troupe::simulation::cluster {

namespace {

constexpr int second_cluster_from = 200;

promotion_crash crash_for(std::uint64_t turn) {
  return {static_cast<promotion_step>(turn % promotion_step_names.size()),
          static_cast<promotion_victim>(turn % promotion_victim_names.size())};
}

} // namespace

link_plan draw_link_plan(std::uint64_t seed, random_source& random) {
  link_plan drawn;
  drawn.ending = static_cast<link_ending>(seed % link_ending_names.size());
  drawn.crash = crash_for(seed);
  drawn.second_crash = crash_for(random.next());
  for (auto choice : {&link_plan::fails_back, &link_plan::moves_group, &link_plan::pauses_link,
                      &link_plan::kills_actors, &link_plan::breaks_connections, &link_plan::deletions_overtake})
    drawn.*choice = random.one_in(2);
  drawn.keeps_deleted = random.one_in(3);
  drawn.sync_interval_ms = random.one_in(2) ? 1'000 : 300;
  drawn.bytes_per_second = random.one_in(3) ? between(random, 5'000, 100'000) : 0;
  drawn.delay_max_us = random.one_in(2) ? 500 : 40'000;

  return drawn;
}

void plan_link_source(plan& source, const link_plan& link) {
  auto compacts = source.has(feature::compaction);
  source.name = "A ";
  source.add_topic(linked_topic, 2, workload::link).is_compacted = compacts;
  auto& fragile = source.add_topic(fragile_topic, 1, workload::link);
  if (link.ending == link_ending::repair_and_promotion)
    fragile = {fragile_topic, 2, 2, 1, workload::link};
  fragile.is_compacted = compacts;
  if (compacts) {
    auto& expiring = source.add_topic(expiring_topic, 1, workload::link);
    expiring.is_compacted = true;
    expiring.configs.emplace_back("retention.ms", "1000");
  }
  for (auto& topic : source.topics) // the writer must go on while a broker is away
    if (link.ending == link_ending::repair_and_promotion && topic.used_by == workload::link
        && topic.name != fragile_topic)
      std::tie(topic.replicas, topic.min_insync) = std::pair{std::int16_t{3}, 2};
  source.rot = false; // a corrupt batch that a failback has discarded elsewhere cannot be repaired
  source.think_max_ms = 250;
  source.marker_retention_ms = link.bytes_per_second > 0 ? 1'000 : 5'000;
  for (auto& node : source.nodes)
    node.log_retention_check_interval_ms = std::min<std::int64_t>(node.log_retention_check_interval_ms, 2'000);
}

plan draw_standby(const plan& source, bool has_three_voters, random_source& random) {
  auto features = source.features;
  features.remove({feature::caching, feature::balancing, feature::actor, feature::queues});
  auto drawn =
      draw_plan(random.next(), source.fault_time_ms, {has_three_voters ? 3 : 1, 3, has_three_voters}, features);
  drawn.name = "B ";
  drawn.topics = source.topics;
  for (auto& topic : drawn.topics) {
    topic.replicas = static_cast<std::int16_t>(drawn.brokers());
    topic.min_insync = drawn.brokers() == 3 ? 2 : 1;
    topic.is_cached = false;
    std::erase_if(topic.configs, [](const auto& one) { return one.first == "min.insync.replicas"; });
  }
  drawn.rot = drawn.retention = drawn.deletions = false;
  drawn.clock_jumps &=
      !source.retention && !source.has(feature::compaction); // the mirrors' retention would strike early
  drawn.removes_markers = source.removes_markers;
  drawn.marker_retention_ms = source.marker_retention_ms;
  drawn.think_max_ms = source.think_max_ms;
  const auto& like = source.nodes.front();
  for (auto& node : drawn.nodes) {
    node.log_retention_ms = -1;
    node.log_retention_check_interval_ms = like.log_retention_check_interval_ms;
    node.object_store = like.object_store;
    node.remote_upload_interval_ms = like.remote_upload_interval_ms;
    node.remote_object_bytes = like.remote_object_bytes;
  }
  complete_plan(drawn);
  move_nodes(drawn, second_cluster_from);
  return drawn;
}

std::string promotion_crash::to_string() const {
  return fmt::format("a crash of the {} at step '{}'", promotion_victim_names.at(static_cast<std::size_t>(victim)),
                     promotion_step_names.at(static_cast<std::size_t>(step)));
}

std::string link_plan::to_string() const {
  auto text = fmt::format("link: {} with {}, a sync every {} ms, delays up to {} us",
                          link_ending_names.at(static_cast<std::size_t>(ending)), crash.to_string(), sync_interval_ms,
                          delay_max_us);
  for (auto [on, what] : {std::pair{fails_back, ", failback"},
                          {bytes_per_second > 0, ", rate limit"},
                          {keeps_deleted, ", keeps deleted records"},

                          {deletions_overtake, ", deletions overtake"},
                          {moves_group, ", a group moves"},
                          {pauses_link, ", paused"},
                          {kills_actors, ", deaths of its actors"},
                          {breaks_connections, ", broken connections"}})
    text += on ? what : "";
  return text;
}

} // namespace troupe::simulation::cluster
