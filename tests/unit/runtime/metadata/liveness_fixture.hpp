// A controller on node 1 whose brokers send heartbeats while time passes.
#pragma once

#include "tests/unit/runtime/metadata/helpers.hpp"

namespace troupe::metadata {

class liveness_fixture : public controller_fixture {
public:
  /// Brokers 1 to `brokers`, all connected. Without `has_own_broker` the controller is node 100.
  explicit liveness_fixture(int brokers = 3, bool has_own_broker = true)
      : controller_fixture(config_of(has_own_broker)), self_(has_own_broker ? 1 : 100) {
    run<form_cluster_reply>(form_cluster{"here"});
    core.lead(now_ms);
    for (int node = 1; node <= brokers; ++node) {
      add_broker(node, std::nullopt, true);
      heartbeat(node);
      all.push_back(node);
    }
    report_all();
  }

  /// Does what the controller's actor does, while the `living` brokers send a heartbeat every 100 ms.
  void pass(std::int64_t time_ms, const std::vector<int>& living) {
    for (auto end_ms = now_ms + time_ms; now_ms < end_ms;) {
      now_ms += 100;
      for (auto node : living)
        heartbeat(node);
      for (const auto& what : core.due(now_ms)) {
        run<fencing_reply>(what);
        ++fencings;
      }
      for (const auto& what : core.network_faults_due(now_ms))
        run<fencing_reply>(what);
      if (auto voter = core.network().successor_due(image(), now_ms))
        successors.push_back(*voter);
    }
  }

  /// How long it takes until the broker is fenced; at most 20 s.
  std::int64_t time_to_fence(int node, const std::vector<int>& living) {
    auto began_ms = now_ms;
    while (!is_fenced(node) && now_ms - began_ms < 20'000)
      pass(100, living);
    return now_ms - began_ms;
  }

  void set_link(int one, int other, bool is_up) {
    for (auto ends : {std::pair{one, other}, std::pair{other, one}})
      if (is_up)
        cuts_.erase(ends);
      else
        cuts_.insert(ends);
    report_all();
  }

  void isolate(int node) {
    set_link(node, self_, false);
    for (auto other : all)
      set_link(node, other, false);
  }

  void report_all() {
    for (auto node : all) {
      report_connections report{node_id{node}, {}};
      for (auto other : all)
        if (other != node && !cuts_.contains({node, other}))
          report.connected.push_back(node_id{other});
      if (node == self_)
        continue;
      core.network().set_connected(node_id{node}, !cuts_.contains({node, self_}));
      run<fencing_reply>(report);
    }
  }

  bool is_fenced(int node) const { return image().find_broker(node_id{node})->fenced; }
  const sickness& sickness_of(int node) const { return image().find_broker(node_id{node})->sickness; }
  std::int64_t timeout_of(int node) const { return core.session_timeout_ms(node_id{node}, now_ms); }

  std::vector<int> all;
  int fencings = 0;
  std::vector<node_id> successors;

private:
  static controller_config config_of(bool has_own_broker) {
    controller_config config;
    config.self = node_id{has_own_broker ? 1 : 100};
    config.session_timeout_max_ms = 9'000;
    config.own_incarnation = broker_incarnation{1};
    return config;
  }

  int self_;
  std::set<std::pair<int, int>> cuts_;
};

} // namespace troupe::metadata
