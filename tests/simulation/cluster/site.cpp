#include "tests/simulation/cluster/site.hpp"

#include "tests/simulation/cluster/peer_words.hpp"
#include "tests/simulation/cluster/stage.hpp"
#include "tests/simulation/write_caching/caching_workload.hpp"

#include <algorithm>

namespace troupe::simulation::cluster {

namespace {

simulated::simulated_network::settings network_of(const plan& drawn) {
  simulated::simulated_network::settings settings;
  if (drawn.slow_links) {
    settings.delay_min = std::chrono::microseconds{200};
    settings.delay_max = std::chrono::microseconds{40'000};
  }
  return settings;
}

} // namespace

site::site(stage& on, plan wanted)
    : stage_(on), drawn(std::move(wanted)), network(on.system, drawn.seed ^ 0x4e7, network_of(drawn)),
      checks(known, on.report),
      cluster_checks(drawn.standalone ? judge{} : judge{on.report, disks, checkers_omitted_in(drawn)}),
      faults(drawn, nodes, network, on.clock, checks, on.report, drawn.seed ^ 0xfa17) {
  on.report.note(drawn.to_string());
  disks.expect_rot(drawn.rot);
  disks.expect_compaction(drawn.compaction || drawn.transactions || drawn.queues);
  known.is_compacted = drawn.compaction;
  disks.on_cut([this](node_id node, const place& where, std::int64_t at) {
    cluster_checks.on(log_cut{node, where, at});
  });
  member_parts shared{on.system, on.jobs, on.blocking, network, on.store, on.clock, drawn, on.report, open_link_source};
  for (int i = 0; i < static_cast<int>(drawn.nodes.size()); ++i)
    nodes.push_back(std::make_unique<member>(shared, i, watch(i)));
  network.on_send([this](node_id from, const peer_send& what, bool is_lost) { overhear(from, what, is_lost); });
}

observations site::watch(int node) {
  node_id id{drawn.nodes[static_cast<std::size_t>(node)].node_id};
  observations watched;
  watched.metadata = [this, node, id](int observer, const metadata::image_ptr& image) {
    if (faults.learn(image)) {
      if (stage_.shows_messages)
        stage_.report.note(describe(*image));
      told.learn(*image);
      disks.learn(*image);
      on_image(image);
    }
    cluster_checks.on(metadata_seen{node, observer, image, id, stage_.clock.ms()});
  };
  watched.leader = [this, node](int observer, const quorum_leader& leader) {
    if (leader.leader != raft::no_node && leader.term > controller.term)
      controller = leader;
    cluster_checks.on(quorum_leader_seen{node, observer, leader});
  };
  watched.journal_written = [this, id](std::string_view group) {
    if (!drawn.standalone)
      disks.wrote(id, group);
  };
  watched.wiped = [this, id] {
    disks.wiped(id);
    on_wiped(id);
    cluster_checks.on(node_wiped{id});
  };
  watched.failed = [this, node, id] {
    faults.failed(node);
    if (drawn.tests(caching_plan::test::minority)) // its log may end below the high watermark that it knew
      cluster_checks.on(node_wiped{id});
    on_node_failed();
  };
  return watched;
}

void site::overhear(node_id from, const peer_send& what, bool is_lost) {
  if (stage_.shows_messages)
    stage_.report.note(describe(from, what) + (is_lost ? " LOST" : ""));
  auto said = high_watermark_in(what);
  auto where = said ? disks.place_of(said->partition) : std::nullopt;
  if (where)
    cluster_checks.on(
        high_watermark_known{from, *where, said->high_watermark, said->from_leader, said->epoch, stage_.clock.ms()});
}

world_parts site::parts() {
  return {nodes, stage_.clock, known, told, checks, cluster_checks, disks, stage_.report, drawn};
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

void site::look_at_disk(int node) {
  auto gone = disks.look_again(nodes[static_cast<std::size_t>(node)]->id());
  if (!gone.empty() && !drawn.reassignments) // which take away what was there
    stage_.report.fail(outcome::correctness, "disks: " + gone);
}

} // namespace troupe::simulation::cluster
