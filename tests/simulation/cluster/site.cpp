#include "tests/simulation/cluster/site.hpp"

#include "runtime/raft/codec.hpp"
#include "runtime/storage/journal/journal.hpp"
#include "tests/simulation/applications/applications.hpp"
#include "tests/simulation/cluster/peer_words.hpp"
#include "tests/simulation/cluster/stage.hpp"
#include "tests/simulation/write_caching/caching_workload.hpp"

#include <algorithm>

namespace troupe::simulation::cluster {

namespace {

void note_features(const metadata::metadata_image& before, const metadata::metadata_image& image, const plan& drawn,
                   exercised& features) {
  auto is_drained = false;
  image.for_each_broker([&](const metadata::broker& one) { is_drained |= one.drained; });
  image.for_each_topic([&](const metadata::topic& topic) {
    for (partition_id id{0}; const auto* now = topic.find_partition(id); ++id) {
      const auto* was = before.find_partition({topic.id, id});
      if (was && now->tier->has_records() && now->tier->end > was->tier->end && !topic.name.starts_with('_'))
        features.saw(feature::tiering);
      if (was && now->is_reassigned() && !was->is_reassigned() && drawn.has(feature::balancing)
          && (is_drained || !drawn.reassignments))
        features.saw(feature::balancing);
    }
  });
}

simulated::simulated_network::settings network_of(const plan& drawn) {
  simulated::simulated_network::settings settings;
  if (drawn.slow_links) {
    settings.delay_min = std::chrono::microseconds{200};
    settings.delay_max = std::chrono::microseconds{40'000};
  }
  settings.has_channels = drawn.seed % 3 == 0;
  return settings;
}

} // namespace

site::site(stage& on, plan wanted)
    : stage_(on), drawn(std::move(wanted)), network(on.system, drawn.seed ^ 0x4e7, network_of(drawn)),
      checks(known, on.report),

      faults(drawn, nodes, network, on.clock, checks, on.report, drawn.seed ^ 0xfa17) {
  on.report.note(drawn.name + drawn.to_string());
  disks.expect_rot(drawn.rot || drawn.damages_segments);
  // All of these write to compacted internal topics.
  disks.expect_compaction(drawn.is_operated
                          || drawn.features.meets({feature::compaction, feature::transactions, feature::queues,
                                                   feature::registry, feature::links, feature::actor}));
  known.is_compacted = drawn.has(feature::compaction);
  disks.on_cut([this](node_id node, const place& where, std::int64_t at) {
    cluster_checks.on(log_cut{node, where, at});
  });
  member_parts shared{on.system,
                      on.jobs,
                      on.blocking,
                      network,
                      on.store,
                      on.clock,
                      drawn,
                      on.report,
                      on.open_link_source,
                      make_actor_types(drawn, on.features)};
  for (int i = 0; i < static_cast<int>(drawn.nodes.size()); ++i)
    nodes.push_back(std::make_unique<member>(shared, i, watch(i)));
  network.on_send([this](node_id from, const peer_send& what, bool is_lost) { overhear(from, what, is_lost); });
}

void site::start_checks() {
  is_checked_ = true;
  cluster_checks = judge{stage_.report, disks, exemptions_in(drawn)};
  if (drawn.incarnation > 0)
    for (auto* node : present_nodes()) {
      disks.look_at(node->id());
      cluster_checks.on(metadata_seen{node->number(), 0, faults.newest(), node->id(), stage_.clock.ms()});
    }
  start_store_checks();
}

void site::start_store_checks() {
  if (!drawn.tiering)
    return;
  store_checks.emplace(parts(), stage_.store);
  store_checks->learn(faults.newest());
  store_checks->objects().inherit();
}

std::uint64_t site::draw_seed() { return stage_.random.next(); }

std::vector<member*> site::present_nodes() const {
  std::vector<member*> present;
  for (const auto& node : nodes)
    if (!faults.is_away(node->number()))
      present.push_back(node.get());
  return present;
}

void site::learn(const metadata::image_ptr& image) {
  if (stage_.shows_messages)
    stage_.report.note(describe(*image));
  told.learn(*image);
  disks.learn(*image);
  stage_.on_image(*this, *image);
  if (store_checks)
    store_checks->learn(image);
  on_image(image);
}

observations site::watch(int node) {
  node_id id{drawn.nodes[static_cast<std::size_t>(node)].node_id};
  observations watched;
  watched.metadata = [this, node, id](int observer, const metadata::image_ptr& image) {
    auto& known_version = nodes.at(static_cast<std::size_t>(node))->known_version;
    known_version = std::max(known_version, image->version());
    if (auto before = faults.newest(); faults.learn(image)) {
      note_features(*before, *image, drawn, stage_.features);
      learn(image);
    }
    cluster_checks.on(metadata_seen{node, observer, image, id, stage_.clock.ms()});
  };
  watched.leader = [this, node](int observer, const quorum_leader& leader) {
    if (leader.leader != raft::no_node && leader.term > controller.term)
      controller = leader;
    cluster_checks.on(quorum_leader_seen{node, observer, leader});
  };
  watched.journal_write_failed = [this, id](const std::string& path, std::string_view group) {
    if (!drawn.standalone)
      disks.wrote(id, path, group, true);
  };
  watched.journal_written = [this, id](const std::string& path, std::string_view group) {
    if (!drawn.standalone)
      disks.wrote(id, path, group);
    if (auto header = storage::decode_journal_group_header(group);
        header && header->entry_count > 0 && path.starts_with(second_directory))
      stage_.features.saw(feature::directories);
  };
  watched.wiped = [this, id](bool is_empty) {
    disks.wiped(id);
    stage_.records.disk_wiped(drawn.name);
    if (store_checks)
      store_checks->wiped(id, is_empty);
    cluster_checks.on(node_wiped{id, is_empty});
  };
  watched.failed = [this, node, id](bool loses_cache) {
    faults.failed(node);
    on_node_failed(loses_cache);
    // After these disk faults the spool may keep records, and the checkers do not read it.
    if (drawn.caching && !drawn.failing_disks && !drawn.full_disks)
      cluster_checks.on(node_failed{id, loses_cache});
    if (!loses_cache)
      return;
    if (drawn.tests(caching_plan::test::minority)) // its log may end below the high watermark that it knew
      cluster_checks.on(node_wiped{id});
    if (drawn.tests(caching_plan::test::all_replicas))
      stage_.records.caches_lost(drawn.name);
  };
  return watched;
}

void site::overhear(node_id from, const peer_send& what, bool is_lost) {
  if (stage_.shows_messages)
    stage_.report.note(describe(from, what) + (is_lost ? " LOST" : ""));
  if ((drawn.wipes || drawn.abandons) && what.service == peer_service::raft)
    if (auto message = raft::decode(what.head)) {
      if (drawn.wipes)
        cluster_checks.on(raft_disk_heard{from, message->from_disk});
      if (!message->entries.empty())
        faults.saw_proposal((*std::ranges::find(nodes, from, &member::id))->number());
    }
  auto said = high_watermark_in(what);
  auto where = said ? disks.place_of(said->partition) : std::nullopt;
  if (where)
    cluster_checks.on(
        high_watermark_known{from, *where, said->high_watermark, said->from_leader, said->epoch, stage_.clock.ms()});
}

world_parts site::parts() {
  return {nodes, stage_.clock,  known, told,           checks,         cluster_checks,
          disks, stage_.report, drawn, stage_.records, stage_.features};
}

bool site::is_at_rest() const {
  return std::ranges::all_of(clients, [](auto& one) { return one->is_done(); }) && faults.is_whole();
}

std::string site::unfinished() const {
  std::string text;
  for (const auto& one : clients)
    if (!one->is_done())
      text += " [" + one->name() + ": " + one->status() + "]";
  return text + faults.what_is_missing();
}

std::string site::first_stray_log() {
  std::string found;
  for (auto* node : present_nodes()) {
    disks.look_at(node->id());
    image().for_each_topic([&](const metadata::topic& topic) {
      for (std::int32_t i = 0; const auto& one : topic.partitions)
        if (const place where{topic.name, i++}; std::ranges::count(one.replicas, node->id()) == 0)
          disks.for_each(node->id(), where, 0, [&](const synced_batch&) {
            found = "node " + std::to_string(node->id().value()) + " still has records of " + where.to_string();
            return false;
          });
    });
  }
  return found;
}

void site::look_at_disk(int node) {
  if (!is_checked_)
    return;
  auto gone = disks.look_again(nodes[static_cast<std::size_t>(node)]->id());
  if (!gone.empty() && !drawn.reassignments) // which take away what was there
    stage_.report.fail(outcome::correctness, "disks: " + gone);
}

} // namespace troupe::simulation::cluster
