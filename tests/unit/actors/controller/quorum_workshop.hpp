// Nodes of a metadata quorum on simulated links and disks, each with a state machine that keeps texts. To be included
// behind "caf/test/dsl.hpp".
#pragma once

#include "actors/controller/raft_driver.hpp"
#include "actors/simulated/simulated_peers.hpp"
#include "runtime/simulated/simulated_file_system.hpp"

#include <array>
#include <chrono>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace troupe {

/// A state machine that keeps the texts of its entries, and takes a snapshot when told to.
struct text_machine {
  std::vector<std::string> texts;
  std::vector<std::string> taken_as_leader; ///< of these
  raft::position applied;
  bool leads = false;
  std::uint64_t turn = 0;
  int words = 0; ///< about leadership
  int snapshots = 0;

  bytes save() const {
    std::string all;
    for (auto& text : texts)
      all += text + "\n";
    return bytes::copy_of(all);
  }
  void restore(const raft::snapshot& from) {
    texts.clear();
    std::string line;
    for (auto c : from.state.view()) {
      if (c == '\n')
        texts.push_back(std::exchange(line, {}));
      else
        line += c;
    }
    applied = from.at;
    ++snapshots;
  }
};

inline controller_internal::behavior_type machine_actor(controller_internal::pointer, text_machine* machine) {
  return {
      [](const controller_request&) {},
      [machine](const raft_snapshot& m) { machine->restore(m.snapshot); },
      [machine](const raft_committed& m) {
        for (auto& entry : m.entries) {
          if (!entry.payload.empty()) {
            machine->texts.emplace_back(entry.payload.view());
            if (machine->leads)
              machine->taken_as_leader.push_back(machine->texts.back());
          }
          machine->applied = entry.at;
        }
      },
      [machine](const raft_leadership& m) {
        machine->leads = m.leading;
        machine->turn = m.turn;
        ++machine->words;
      },
      [](const process_ended&) {},
      [](const node_heard&) {},
      [](leader_election_due) {},
  };
}

struct inbox {
  quorum_leader leader;
  std::vector<quorum_view> views;
  std::vector<quorum_change_reply> changes;
};

using listener_actor = quorum_subscriber::extend<caf::reacts_to<quorum_view>, caf::reacts_to<quorum_change_reply>>;

inline listener_actor::behavior_type listener(listener_actor::pointer, inbox* box) {
  return {
      [box](const quorum_leader& m) { box->leader = m; },
      [box](const quorum_view& m) { box->views.push_back(m); },
      [box](const quorum_change_reply& m) { box->changes.push_back(m); },
  };
}

struct quorum_workshop : test_coordinator_fixture<> {
  struct node {
    std::unique_ptr<test::simulated_file_system> disk;
    text_machine machine;
    inbox box;
    controller_internal controller;
    listener_actor ears;
    raft_driver_actor driver;
  };

  static constexpr int nodes_max = 5;

  explicit quorum_workshop(simulated::simulated_network::settings links = {}) : network(sys, 7, links) {}

  ~quorum_workshop() {
    for (int id = 1; id <= nodes_max; ++id)
      if (at(id).driver)
        stop(id);
    pass(std::chrono::seconds{2});
  }

  node& at(int id) { return nodes[static_cast<std::size_t>(id)]; }

  /// `voters` found the quorum; whoever is not among them observes.
  void start(int id, int voters, bool with_gate = true) {
    auto& one = at(id);
    if (!one.disk)
      one.disk = std::make_unique<test::simulated_file_system>(static_cast<std::uint64_t>(id));
    raft::config config;
    config.self = node_id{id};
    config.seed = static_cast<std::uint64_t>(id) * 1000 + ++lives;
    for (int voter = 1; voter <= voters; ++voter)
      config.voters.push_back(node_id{voter});
    auto opened = open_raft(*one.disk, "metadata", config);
    CAF_REQUIRE(opened.has_value());
    one.machine = {};
    one.box = {};
    one.controller = sys.spawn(machine_actor, &one.machine);
    one.ears = sys.spawn(listener, &one.box);
    peer_gate_actor gate;
    if (with_gate) {
      gate = network.open(node_id{id});
      peers_wanted wanted;
      for (int other = 1; other <= nodes_max; ++other)
        wanted.peers.push_back({node_id{other}, "", 0});
      caf::anon_send(gate, wanted);
    }
    one.driver = sys.spawn(raft_driver, std::make_shared<raft_start>(std::move(*opened)), gate);
    caf::anon_send(one.driver, quorum_subscription{one.ears});
    caf::anon_send(one.driver, raft_listener{one.controller});
  }

  /// The process is gone; what it had not synced is not lost by that.
  void stop(int id) {
    auto& one = at(id);
    one.disk->halt();
    network.close(node_id{id});
    caf::anon_send_exit(one.driver, caf::exit_reason::kill);
    caf::anon_send_exit(one.controller, caf::exit_reason::kill);
    caf::anon_send_exit(one.ears, caf::exit_reason::kill);
    one.driver = nullptr;
    one.controller = nullptr;
    one.ears = nullptr;
    sched.run();
    one.disk->restart();
  }

  void pass(std::chrono::microseconds time) {
    for (std::chrono::microseconds step{1'000}; time.count() > 0; time -= step) {
      sched.run();
      sched.advance_time(step);
    }
    sched.run();
  }

  int leader() {
    int found = 0;
    for (int id = 1; id <= nodes_max; ++id)
      if (at(id).driver && at(id).machine.leads)
        found = id;
    return found;
  }

  /// How long it takes until somebody leads, in ms; 10,000 if nobody does.
  int wait_for_leader() {
    int waited = 0;
    for (; leader() == 0 && waited < 10'000; ++waited)
      pass(std::chrono::milliseconds{1});
    return waited;
  }

  void propose(int id, const std::string& text) {
    caf::anon_send(at(id).driver, raft_proposal{bytes::copy_of(text), at(id).machine.turn});
    pass(std::chrono::milliseconds{10});
  }

  void three() {
    for (int id = 1; id <= 3; ++id)
      start(id, 3);
    CAF_CHECK(wait_for_leader() < 1'000);
    propose(leader(), "a");
    pass(std::chrono::milliseconds{200});
  }

  simulated::simulated_network network;
  std::array<node, nodes_max + 1> nodes;
  std::uint64_t lives = 0;
};

using texts = std::vector<std::string>;

} // namespace troupe
