#include "tests/simulation/cluster/plan.hpp"

#include "runtime/base/random.hpp"
#include <troupe/check.hpp>

#include <algorithm>
#include <utility>

namespace troupe::simulation::cluster {

namespace {

constexpr std::int64_t block_bytes = static_cast<std::int64_t>(limits::block_size_bytes);
constexpr std::uint16_t kafka_port = 9'000;
constexpr std::uint16_t peer_port = 7'000;
constexpr int controllers_from = 100; ///< ids of nodes that are only controllers

bool moves_journals(std::uint64_t seed) { return seed % 4 == 3; }

void draw_sizes(plan& drawn, config::node_options& node, random_source& random) {
  auto& sizes = drawn.sizes;
  auto group_blocks = between(random, 2, 8);
  sizes.journal_group_max_bytes = static_cast<std::size_t>(group_blocks * block_bytes);
  node.journal_file_bytes = (group_blocks + between(random, 4, 60)) * block_bytes;
  node.journal_files = static_cast<std::int32_t>(between(random, 2, 6));
  sizes.log.flush_bytes = static_cast<std::uint64_t>(between(random, 1, 16'000));
  sizes.log.flush_ms = between(random, 1, 10'000);
  sizes.log.flush_max_bytes = static_cast<std::uint64_t>(between(random, 1'000, 60'000));
  sizes.log.straight_bytes = random.one_in(3) ? limits::mib : static_cast<std::uint64_t>(between(random, 1, 8'000));
  sizes.reading.chunk_size_bytes = static_cast<std::size_t>(between(random, 1, 4) * block_bytes);
  sizes.reading.cache_bytes = static_cast<std::size_t>(between(random, 0, 8) * block_bytes);
  sizes.reading.open_segments_max = static_cast<std::size_t>(between(random, 1, 6));
  sizes.segments.open_files_max = static_cast<std::size_t>(between(random, 1, 6));
  sizes.segments.preallocate_max_bytes = static_cast<std::uint64_t>(between(random, 0, 4) * block_bytes);
  sizes.segments.checkpoint_slack_bytes = sizes.log.flush_bytes / 4; // so that runs rewrite the checkpoint
}

config::node_options draw_node(plan& drawn, random_source& random) {
  config::node_options node;
  node.data_directory = "data";
  node.log_segment_bytes = static_cast<std::int64_t>(limits::mib);
  node.log_index_interval_bytes = between(random, 1, 4'096);
  node.log_roll_ms = random.one_in(3) ? between(random, 500, 20'000) : 7ll * 24 * 3600 * 1000;
  node.log_retention_ms = -1;
  node.cache_bytes = random.one_in(2) ? between(random, 1, 20'000) : 1'000'000;
  node.auto_create_topics_enable = false;
  node.replica_lag_time_max_ms = random.one_in(2) ? 10'000 : between(random, 300, 3'000);
  draw_sizes(drawn, node, random);
  return node;
}

int draw_brokers(random_source& random) {
  if (random.one_in(8))
    return static_cast<int>(between(random, 1, 2));
  return static_cast<int>(random.one_in(3) ? between(random, 4, 5) : 3);
}

int draw_controllers(int brokers, bool apart, random_source& random) {
  if (random.one_in(8) || (!apart && brokers < 3))
    return 1;
  return !apart && brokers >= 5 && random.one_in(2) ? 5 : 3;
}

void add_node(plan& drawn, config::node_options node, int id, const std::string& roles) {
  node.node_id = id;
  node.name = "n" + std::to_string(id);
  node.roles = roles;
  node.peer_listener = "127.0.0.1:" + std::to_string(peer_port + id);
  node.listeners.clear();
  if (node.is_broker())
    node.listeners.push_back({"127.0.0.1", static_cast<std::uint16_t>(kafka_port + id), {}, 0, false});
  drawn.nodes.push_back(std::move(node));
}

void add_nodes(plan& drawn, const config::node_options& base, int brokers, int controllers, bool apart) {
  for (int i = 1; i <= brokers; ++i)
    add_node(drawn, base, i, apart || i > controllers ? "broker" : "both");
  for (int i = 1; apart && i <= controllers; ++i)
    add_node(drawn, base, controllers_from + i, "controller");
  std::vector<config::peer_endpoint> peers;
  std::vector<config::peer_endpoint> voters;
  for (auto& node : drawn.nodes) {
    peers.push_back({node.node_id, "127.0.0.1", static_cast<std::uint16_t>(peer_port + node.node_id)});
    if (node.is_controller())
      voters.push_back(peers.back());
  }
  for (auto& node : drawn.nodes) {
    node.peers = peers;
    node.voters = voters;
  }
}

void draw_nodes(plan& drawn, random_source& random, const cluster_shape& shape) {
  auto base = draw_node(drawn, random);
  auto brokers = std::clamp(draw_brokers(random), shape.brokers_min, shape.brokers_max);
  auto apart = random.one_in(5) && shape.brokers_max > 3;
  auto controllers = draw_controllers(brokers, apart, random);
  base.offsets_topic_num_partitions = base.transaction_state_log_num_partitions = internal_topic_partitions;
  base.offsets_topic_replication_factor = base.transaction_state_log_replication_factor = std::min(brokers, 3);
  base.offsets_topic_replication_factor_is_set = base.transaction_state_log_replication_factor_is_set = true;
  base.default_replication_factor = std::min(brokers, 3);
  add_nodes(drawn, base, brokers, shape.has_three_voters ? 3 : controllers, apart);
}

void draw_topics(plan& drawn, random_source& random) {
  auto brokers = drawn.brokers();
  auto count = between(random, 1, 3);
  for (int i = 1; i <= count; ++i) {
    topic_wish wish;
    wish.name = "t" + std::to_string(i);
    wish.partitions = static_cast<std::int32_t>(between(random, 1, 3));
    auto replicas = random.one_in(4) ? between(random, 1, 3) : 3;
    wish.replicas = static_cast<std::int16_t>(std::min<std::int64_t>(replicas, brokers));
    wish.min_insync = static_cast<std::int32_t>(random.one_in(3) ? between(random, 1, wish.replicas)
                                                                 : std::min<std::int64_t>(2, wish.replicas));
    drawn.topics.push_back(wish);
  }
}

void draw_redundant_topics(plan& drawn, random_source& random) {
  drawn.topics.push_back(
      {"t1", static_cast<std::int32_t>(between(random, drawn.brokers(), drawn.brokers() + 2)), 3, 2});
  if (random.one_in(3))
    drawn.topics.push_back({"t2", 2, 2, 1});
}

void draw_faults(plan& drawn, random_source& random) {
  for (auto fault : {&plan::crashes, &plan::power_cuts, &plan::blackouts, &plan::torn_writes, &plan::orderly_stops,
                     &plan::pauses, &plan::partitions, &plan::one_way, &plan::hold_ups, &plan::partition_deaths,
                     &plan::lost_connections, &plan::clock_jumps, &plan::wipes, &plan::reassignments, &plan::elections,
                     &plan::rot, &plan::membership, &plan::clock_drift, &plan::rollbacks})
    drawn.*fault = random.one_in(2);
}

void spare_last_copies(plan& drawn) {
  // What a wiped disk had was there once more.
  auto controllers = drawn.nodes.front().voters.size();
  drawn.wipes &= controllers >= 3 && drawn.brokers() >= 3; // nor may the only copy of the metadata or of a group go
  for (auto& topic : drawn.topics)
    drawn.wipes &= topic.min_insync >= 2;
  // Of two voters neither may lose its disk.
  drawn.membership &= controllers >= (drawn.wipes ? 5u : 3u);
  drawn.rollbacks &= !drawn.removes_markers;               // it could miss one: see docs/transactions.md
  drawn.failing_disks &= !drawn.has(feature::directories); // a directory goes offline with its replicas
}

void draw_racks(plan& drawn, random_source& random) {
  drawn.racks = random.one_in(3);
  for (auto& node : drawn.nodes)
    if (drawn.racks)
      node.rack = rack_name(node.node_id % racks_count);
}

void draw_removal(plan& drawn, random_source& random) {
  drawn.deletions = random.one_in(3);
  drawn.retention = random.one_in(4);
  if (!drawn.retention)
    return;
  auto retention_ms = between(random, 5'000, 60'000);
  auto roll_ms = between(random, 500, 10'000);
  auto check_ms = between(random, 500, 5'000);
  for (auto& node : drawn.nodes) {
    node.log_retention_ms = retention_ms;
    node.log_roll_ms = roll_ms;
    node.log_retention_check_interval_ms = check_ms;
  }
}

/// Rot is mended with the same bytes from elsewhere, which replicas that compact their logs need not have.
void draw_compaction(plan& drawn, random_source& random) {

  drawn.sizes.compaction.step_bytes = static_cast<std::size_t>(between(random, 1, 30'000));
  auto memory_bytes = random.one_in(2) ? between(random, 1, 2'000) : 1'000'000;
  auto roll_ms = between(random, 500, 5'000);
  if (!drawn.has(feature::compaction))
    return;
  for (auto& topic : drawn.topics)
    topic.is_compacted = true;
  drawn.rot = false;
  drawn.journal_rot = false; // the lost record may have superseded others
  for (auto& node : drawn.nodes) {
    node.log_cleaner_dedupe_buffer_size = memory_bytes;
    node.log_roll_ms = roll_ms;
  }
}

/// In few seeds, and drawn last, so that all others are as they would be without.
void draw_disks(plan& drawn, random_source& random) {
  drawn.full_disks = random.one_in(6);
  drawn.failing_disks = random.one_in(6);
}

void add_configs(const plan& drawn, topic_wish& topic) {
  auto is_plain = topic.used_by == workload::plain;
  config_list configs{{"min.insync.replicas", std::to_string(topic.min_insync)}};
  if (!is_plain && drawn.retention)
    configs.emplace_back("retention.ms", "-1");
  if (topic.is_compacted) {
    configs.emplace_back("cleanup.policy", is_plain && drawn.removes_records() ? "compact,delete" : "compact");
    configs.emplace_back("min.cleanable.dirty.ratio", "0");
  }
  if (topic.is_compacted && drawn.removes_markers)
    configs.emplace_back("delete.retention.ms", std::to_string(drawn.marker_retention_ms));
  if (!drawn.standalone && (drawn.rot || drawn.damages_segments || drawn.has(feature::links)))
    configs.emplace_back("segment.ms", std::to_string(drawn.nodes.front().log_roll_ms));
  for (auto& one : configs)
    if (std::ranges::count(topic.configs, one.first, &config_list::value_type::first) == 0)
      topic.configs.push_back(std::move(one));
}

/// Now and then the smallest, often small, seldom large.
std::int64_t small(random_source& random, std::int64_t least, std::int64_t most) {
  return random.one_in(4) ? least : between(random, least, random.one_in(3) ? most : least + (most - least) / 8);
}

/// Smaller buffers and files than in a cluster, so that short runs cross every boundary in storage.
config::node_options draw_standalone_node(plan& drawn, random_source& random) {
  auto node = draw_node(drawn, random);
  auto& sizes = drawn.sizes;
  node.journal_file_bytes =
      static_cast<std::int64_t>(sizes.journal_group_max_bytes) + between(random, 2, 24) * block_bytes;
  sizes.log.flush_bytes = static_cast<std::uint64_t>(small(random, 1, 16'000));
  sizes.log.flush_ms = small(random, 1, 10'000);
  sizes.log.flush_max_bytes = static_cast<std::uint64_t>(small(random, 1'000, 60'000));
  sizes.segments.sync_each_max = static_cast<std::size_t>(between(random, 0, 8));
  sizes.segments.write_size_bytes = static_cast<std::size_t>(between(random, 1, 8) * block_bytes);
  sizes.segments.last_blocks_bytes = static_cast<std::size_t>(between(random, 0, 8) * block_bytes);
  sizes.segments.preallocate_max_bytes = static_cast<std::uint64_t>(between(random, 0, 16) * block_bytes);
  node.log_index_interval_bytes = small(random, 1, 4'096);
  if (!random.one_in(3))
    node.log_roll_ms = between(random, 100, 20'000);
  node.log_retention_ms = random.one_in(3) ? between(random, 500, 60'000) : -1;
  node.log_retention_bytes = random.one_in(3) ? between(random, 2'000, 60'000) : -1;
  node.log_retention_check_interval_ms = between(random, 100, 20'000);
  node.cache_bytes = small(random, 1, 200'000);
  drawn.retention = node.log_retention_ms >= 0 || node.log_retention_bytes >= 0;
  return node;
}

} // namespace

std::int64_t between(random_source& random, std::int64_t from, std::int64_t to) {
  return from + static_cast<std::int64_t>(random.below(static_cast<std::uint64_t>(to - from) + 1));
}

plan draw_standalone_plan(std::uint64_t seed, std::int64_t fault_time_ms) {
  random_source random{seed};
  plan drawn;
  drawn.seed = seed;
  drawn.standalone = true;
  drawn.moves_journals = moves_journals(seed);
  drawn.fault_time_ms = fault_time_ms / 2 + between(random, 0, fault_time_ms);
  drawn.nodes = {draw_standalone_node(drawn, random)};
  draw_topics(drawn, random);
  drawn.direct_disk = !random.one_in(5);
  drawn.producers = static_cast<int>(between(random, 1, 4));
  drawn.consumers = static_cast<int>(between(random, 1, 3));
  drawn.padding_max_bytes = random.one_in(3) ? 1'500 : 150;
  for (auto fault :
       {&plan::crashes, &plan::power_cuts, &plan::orderly_stops, &plan::lost_connections, &plan::topic_changes,
        &plan::slow_nodes, &plan::partition_deaths, &plan::deletions, &plan::journal_rot})
    drawn.*fault = random.one_in(2);
  drawn.torn_writes = drawn.crashes || drawn.power_cuts;
  drawn.full_disks = random.one_in(4);
  drawn.failing_disks = random.one_in(4);
  drawn.features.set(feature::compaction, random.one_in(4));
  draw_compaction(drawn, random);
  drawn.nodes.front().auto_create_topics_enable = !drawn.has(feature::compaction) && random.one_in(2);
  for (auto& topic : drawn.topics)
    add_configs(drawn, topic);
  return drawn;
}

std::string rack_name(int number) { return "rack-" + std::to_string(number); }

plan draw_plan(std::uint64_t seed, std::int64_t fault_time_ms, const cluster_shape& shape, feature_set features) {
  random_source random{seed};
  plan drawn;
  drawn.seed = seed;
  drawn.features = features;
  drawn.moves_journals = moves_journals(seed);
  drawn.fault_time_ms = fault_time_ms / 2 + between(random, 0, fault_time_ms);
  draw_nodes(drawn, random, shape);
  (shape.is_redundant ? draw_redundant_topics : draw_topics)(drawn, random);
  drawn.slow_links = random.one_in(2);
  drawn.slow_nodes = random.one_in(2);
  drawn.producers = static_cast<int>(between(random, 1, 4));
  drawn.consumers = static_cast<int>(between(random, 1, 2));
  drawn.think_max_ms = static_cast<std::uint64_t>(random.one_in(2) ? 300 : 60);
  drawn.padding_max_bytes = random.one_in(3) ? 1'500 : 150;
  draw_faults(drawn, random);
  draw_racks(drawn, random);
  draw_removal(drawn, random);
  draw_compaction(drawn, random);
  draw_disks(drawn, random);
  drawn.abandons = random.one_in(2);
  return drawn;
}

void complete_plan(plan& drawn) {
  spare_last_copies(drawn);
  for (auto& topic : drawn.topics)
    add_configs(drawn, topic);
  for (auto& node : drawn.nodes) {
    if (drawn.rot || drawn.damages_segments) // a compacted segment cannot be repaired, so internal topics must not roll
      node.log_roll_ms = config::node_options{}.log_roll_ms;
    if (drawn.has(feature::directories) && node.is_broker())
      node.extra_data_directories = second_directory;
    if (drawn.has(feature::registry))
      node.schema_registry_listener = "127.0.0.1:8081"; // never opened
  }
}

const topic_wish& plan::topic_of(workload user) const {
  auto found = std::ranges::find(topics, user, &topic_wish::used_by);
  CHECK(found != topics.end(), "a workload has a topic");
  return *found;
}

const topic_wish& plan::wish_for(const topic_facts& topic) const {
  auto found = std::ranges::find(topics, topic.name, &topic_wish::name);
  return found == topics.end() ? topic_of(topic.used_by) : *found;
}

topic_wish& plan::add_topic(std::string topic, std::int32_t partitions, workload user) {
  return topics.emplace_back(
      topic_wish{std::move(topic), partitions, topics.front().replicas, topics.front().min_insync, user});
}

int plan::brokers() const { return static_cast<int>(std::ranges::count_if(nodes, &config::node_options::is_broker)); }

int add_spare(plan& drawn, const std::string& roles) {
  auto place = static_cast<int>(drawn.nodes.size());
  auto node = drawn.nodes.front(); // its `peers` stand in for the seeds: the simulated network dials by id
  node.join = node.peer_listener;
  node.voters.clear();
  add_node(drawn, std::move(node), place + 1, roles);
  drawn.spares.insert(place);
  return place;
}

void move_nodes(plan& drawn, int distance) {

  for (auto node : std::exchange(drawn.nodes, {})) {
    for (auto* endpoints : {&node.peers, &node.voters})
      for (auto& one : *endpoints) {
        one.node_id += distance;
        one.port = static_cast<std::uint16_t>(one.port + distance);
      }
    add_node(drawn, node, node.node_id + distance, node.roles);
  }
}

std::string tiering_plan::to_string() const {
  auto text = ", tiering with " + std::to_string(local_ms) + " ms of local retention";
  for (auto [on, what] : {std::pair{is_slow, ", slow store"},
                          {fails, ", failing store"},
                          {has_outages, ", store outages"},
                          {is_late, ", late puts"},
                          {only_backs_up, ", only backups"},
                          {starts_late, ", enabled late"},
                          {stops_copying, ", copying stopped"},
                          {disables, ", disabled"},
                          {runs_short, ", short of space"}})
    text += on ? what : "";
  return text;
}

std::string plan::to_string() const {
  std::string text = "seed " + std::to_string(seed) + ": " + std::to_string(nodes.size()) + " nodes, "
                     + std::to_string(nodes.front().voters.size()) + " controllers"
                     + (nodes.front().is_controller() ? "" : " apart") + ", " + std::to_string(producers)
                     + " producers, " + std::to_string(consumers) + " consumers";
  for (auto& topic : topics)
    text += ", " + topic.name + " " + std::to_string(topic.partitions) + "x" + std::to_string(topic.replicas) + "/"
            + std::to_string(topic.min_insync);
  auto add = [&text](bool on, const char* what) {
    if (on)
      text += std::string{", "} + what;
  };
  for (std::size_t i = 0; i < feature_names.size(); ++i)
    add(has(static_cast<feature>(i)), feature_names.at(i));
  for (const auto& fault : lasting_faults)
    add(true, fault.c_str());
  add(is_operated, "operator steps");
  if (caching)
    text += ", write caching for " + std::to_string(caching->flush_ms) + " ms and "
            + std::to_string(caching->flush_bytes) + " bytes, disks take " + std::to_string(caching->disk_ms) + " ms";
  add(tests(caching_plan::test::minority), "one cache lost at a time");
  add(caching && caching->toggles, "toggled");
  text += tiering ? tiering->to_string() : "";
  add(producer_pool_bytes > 0, "small producer pools");
  add(removes_markers, "markers expire");
  add(!direct_disk, "no direct I/O");
  add(topic_changes, "topic changes");
  add(journal_rot, "journal corruption");
  add(racks, "racks");
  add(slow_links, "slow links");
  add(slow_nodes, "slow nodes");
  add(crashes, "crashes");
  add(power_cuts, "power cuts");
  add(blackouts, "blackouts");
  add(torn_writes, "torn writes");
  add(orderly_stops, "orderly stops");
  add(pauses, "pauses");
  add(partitions, "partitions");
  add(one_way, "one-way");
  add(hold_ups, "hold-ups");
  add(abandons, "abandoned changes");
  add(partition_deaths, "deaths of actors");
  add(lost_connections, "lost connections");
  add(clock_jumps, "clock jumps");
  add(wrong_clock.has_value(), "one wrong clock");
  add(wipes, "wipes");
  add(wipes && rollbacks, "rollbacks");
  add(deletions, "deletions");
  add(retention, "retention");

  add(reassignments, "reassignments");
  add(elections, "elections");
  add(membership, "membership");
  add(clock_drift, "clock drift");
  add(rot, "rot");
  add(full_disks, "full disks");
  add(failing_disks, "failing disks");
  return text;
}

} // namespace troupe::simulation::cluster
