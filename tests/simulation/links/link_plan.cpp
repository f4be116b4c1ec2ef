#include "tests/simulation/links/link_plan.hpp"

#include "tests/simulation/transactions/workload.hpp"

#include <algorithm>

#include <spdlog/fmt/fmt.h>

namespace troupe::simulation::cluster {

namespace {

constexpr int second_cluster_from = 10;
constexpr std::size_t cluster_nodes_max = 4;

plan draw_linked_cluster(std::int64_t fault_time_ms, bool compacts, bool needs_three_voters, random_source& random) {
  plan drawn;
  do
    drawn = draw_transaction_plan(random.below(1'000'000'000), fault_time_ms);
  while (drawn.compaction != compacts || drawn.nodes.size() > cluster_nodes_max
         || (needs_three_voters && (drawn.nodes.size() != 3 || drawn.nodes.front().voters.size() != 3)));
  auto replicas = drawn.nodes.front().offsets_topic_replication_factor;
  auto min_insync = replicas == 3 ? 2 : 1;
  drawn.topics = {{transaction_topic, 3, static_cast<std::int16_t>(replicas), min_insync}};
  for (auto& node : drawn.nodes)
    node.default_replication_factor = replicas;
  drawn.rot = false; // a corrupt batch that a failback has discarded elsewhere cannot be repaired
  drawn.recreates_topics = true;
  drawn.think_max_ms = 250;
  drawn.marker_retention_ms = 5'000;
  return drawn;
}

promotion_crash crash_for(std::uint64_t turn) {
  return {static_cast<promotion_step>(turn % promotion_step_names.size()),
          static_cast<promotion_victim>(turn % promotion_victim_names.size())};
}

} // namespace

link_plan draw_link_plan(std::uint64_t seed, std::int64_t fault_time_ms) {
  random_source random{seed ^ 0x11c4};
  link_plan drawn;
  drawn.seed = seed;
  drawn.ending = static_cast<link_ending>(seed % link_ending_names.size());
  drawn.crash = crash_for(seed);
  drawn.second_crash = crash_for(random.next());
  for (auto choice : {&link_plan::fails_back, &link_plan::moves_group, &link_plan::pauses_link,
                      &link_plan::kills_actors, &link_plan::breaks_connections, &link_plan::deletions_overtake})
    drawn.*choice = random.one_in(2);
  drawn.keeps_deleted = random.one_in(4);
  drawn.sync_interval_ms = random.one_in(2) ? 1'000 : 300;
  drawn.bytes_per_second = random.one_in(4) ? 50'000 : 0;
  drawn.delay_max_us = random.one_in(2) ? 500 : 40'000;

  auto compacts = random.one_in(3);
  auto is_unclean = drawn.ending == link_ending::repair_and_promotion;
  auto& first = drawn.first = draw_linked_cluster(fault_time_ms, compacts, is_unclean, random);
  auto& second = drawn.second = draw_linked_cluster(fault_time_ms, compacts, false, random);
  first.name = "A ";
  second.name = "B ";
  move_nodes(second, second_cluster_from);
  second.removes_markers = first.removes_markers;
  if (compacts)
    first.topic_configs = second.topic_configs = {{"segment.ms", std::to_string(500 + random.below(3'000))}};
  const auto like = first.topics.front();
  first.topics.push_back(is_unclean ? topic_wish{fragile_topic, 2, 2, 1}
                                    : topic_wish{fragile_topic, 1, like.replicas, like.min_insync});
  first.wipes &= !is_unclean;
  // A failback tells old commits from new ones by the wall clocks of two brokers.
  first.clock_jumps &= !drawn.fails_back;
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
                          {first.removes_markers, ", markers expire"},
                          {deletions_overtake, ", deletions overtake"},
                          {moves_group, ", a group moves"},
                          {pauses_link, ", paused"},
                          {kills_actors, ", deaths of its actors"},
                          {breaks_connections, ", broken connections"}})
    text += on ? what : "";
  return text;
}

} // namespace troupe::simulation::cluster
