// Nodes that run but cannot do their work: their disk is full, slow or hung, their network is broken in part, or they
// get too little CPU.
#include "tests/simulation/cluster/healing/lasting_fault.hpp"

#include <algorithm>
#include <map>
#include <utility>

namespace troupe::simulation::cluster {

namespace {

/// Another program takes all free space, and all that the node frees. On a copy-on-write file system, overwriting
/// allocated blocks fails too.
class full_disk final : public lasting_fault {
public:
  using lasting_fault::lasting_fault;

  fault_began begin() override {
    note(victim_, copy_on_write_ ? "its copy-on-write disk is full" : "its disk is full");
    if (copy_on_write_)
      node(victim_).disk().fail_always("write", "", errc::no_space);
    after_turn(victim_);
    return {{node(victim_).id()}};
  }

  void after_turn(std::optional<int>) override {
    auto& disk = node(victim_).disk();
    capacity_ = std::min(capacity_, disk.used_bytes());
    disk.set_capacity(capacity_);
  }

  std::string missing() override { return still_leads(victim_); }

  void end() override {
    node(victim_).disk().clear_failures();
    node(victim_).disk().set_capacity(UINT64_MAX);
  }

private:
  int victim_ = draw_victim(false);
  bool copy_on_write_ = parts_.random.one_in(3);
  std::uint64_t capacity_ = UINT64_MAX;
};

bool waits_for_device(std::string_view operation) { return operation == "write" || operation.starts_with("sync"); }

/// Each write and sync takes one to three seconds.
class slow_disk final : public lasting_fault {
public:
  using lasting_fault::lasting_fault;

  fault_began begin() override {
    note(victim_, "its disk is slow");
    parts_.blocking.slow_down(node(victim_).process(), [this](std::string_view operation, const std::string&) {
      return waits_for_device(operation) ? between(1'000, 3'000) : 0;
    });
    return {{node(victim_).id()}};
  }

  std::string missing() override { return still_leads(victim_); }
  void end() override { parts_.blocking.restore(node(victim_).process()); }

private:
  int victim_ = draw_victim(false);
};

/// Writes and syncs never return; in half of the runs no operation does.
class hung_disk final : public lasting_fault {
public:
  using lasting_fault::lasting_fault;

  fault_began begin() override {
    auto is_total = parts_.random.one_in(2);
    note(victim_, is_total ? "all disk operations hang" : "disk writes hang");
    parts_.blocking.slow_down(node(victim_).process(), [is_total](std::string_view operation, const std::string&) {
      return is_total || waits_for_device(operation) ? blocking_jobs::forever_ms : 0;
    });
    return {{node(victim_).id()}};
  }

  std::string missing() override { return still_leads(victim_); }
  void end() override { parts_.blocking.restore(node(victim_).process()); }

private:
  int victim_ = draw_victim(false);
};

/// Links between one node and some others drop packets, until the connections time out and cannot be made again.
/// Clients reach every node.
class broken_links : public lasting_fault {
public:
  using lasting_fault::lasting_fault;

  void end() override {
    for (auto other : others_)
      parts_.network.heal(node(victim_).id(), node(other).id());
  }

  void after_turn(std::optional<int>) override {
    if (now_ms() < timeout_at_ms_)
      return;
    timeout_at_ms_ = INT64_MAX;
    for (auto other : others_)
      parts_.network.end_of_silence(node(victim_).id(), node(other).id());
  }

protected:
  fault_began cut(std::vector<int> others, bool outbound, bool inbound) {
    others_ = std::move(others);
    std::erase(others_, victim_);
    std::string text = !inbound ? "cannot send to" : !outbound ? "cannot receive from" : "is cut off from";
    for (auto other : others_) {
      text += " " + std::to_string(node(other).id().value());
      if (outbound)
        parts_.network.cut_one_way(node(victim_).id(), node(other).id());
      if (inbound)
        parts_.network.cut_one_way(node(other).id(), node(victim_).id());
    }
    note(victim_, text);
    timeout_at_ms_ = now_ms() + simulated::simulated_network::settings{}.silence.count();
    // A node that is cut off cannot tell that from a lost quorum, during which it must keep serving its metadata.
    return {.affected = {node(victim_).id()}, .stale_max_ms = std::nullopt};
  }

  int victim_ = draw_victim(false);

private:
  std::vector<int> others_;
  std::int64_t timeout_at_ms_ = INT64_MAX;
};

/// A node cannot send to any other, or cannot receive from any.
class one_way_network final : public broken_links {
public:
  using broken_links::broken_links;

  fault_began begin() override {
    auto outbound = parts_.random.one_in(2);
    return cut(running(false), outbound, !outbound);
  }

  std::string missing() override { return still_leads(victim_); }
};

/// A node loses its link to one other node, or to all but one. The one left is the active controller if possible, so
/// that heartbeats still arrive.
class partial_network final : public broken_links {
public:
  using broken_links::broken_links;

  fault_began begin() override {
    auto others = running(false);
    std::erase(others, victim_);
    auto one = others[parts_.random.below(others.size())];
    if (parts_.random.one_in(2)) {
      auto limits = cut({one}, true, parts_.random.one_in(2));
      limits.affected.push_back(node(one).id());
      return limits;
    }
    std::erase(others, victim_ == active_controller() ? one : active_controller());
    auto limits = cut(others, true, parts_.random.one_in(2));
    if (victim_ == active_controller()) // it still has a majority, and misses the heartbeats of the rest
      for (auto other : others)
        limits.affected.push_back(node(other).id());
    return limits;
  }
};

/// A CPU quota: after a short time slice the process stalls, again and again. Either all nodes stall for less than a
/// second each time, or one node stalls for up to twice its session timeout.
class starved_cpu final : public lasting_fault {
public:
  using lasting_fault::lasting_fault;

  fault_began begin() override {
    auto is_everywhere = parts_.random.one_in(2);
    stall_max_ms_ = is_everywhere ? between(200, 700) : 2 * node(0).options().broker_session_timeout_ms;
    fault_began limits{.affected = {}, .write_max_ms = 15'000, .fencings_max = 4, .elections_max = 8};
    for (auto victim : is_everywhere ? running(false) : std::vector{draw_victim(false)}) {
      note(victim, "stalls for up to " + std::to_string(stall_max_ms_) + " ms at a time");
      quotas_[victim] = {};
      limits.affected.push_back(node(victim).id());
    }
    return limits;
  }

  void after_turn(std::optional<int> ran) override {
    for (auto& [victim, quota] : quotas_) {
      if (node(victim).is_paused() && now_ms() >= quota.resumes_at_ms)
        parts_.nodes.tick();
      if (ran != victim || (--quota.jobs_left > 0 && now_ms() < quota.resumes_at_ms + slice_ms))
        continue;
      quota = {now_ms() + between(stall_max_ms_ / 4, stall_max_ms_), slice_jobs};
      parts_.nodes.pause_until(victim, quota.resumes_at_ms);
    }
  }

private:
  static constexpr std::int64_t slice_ms = 100;
  static constexpr int slice_jobs = 1'000;

  struct cpu_quota {
    std::int64_t resumes_at_ms = 0;
    int jobs_left = 0;
  };

  std::map<int, cpu_quota> quotas_;
  std::int64_t stall_max_ms_ = 0;
};

} // namespace

std::vector<lasting_fault_kind> sick_node_faults() {
  return {{"full-disk", 3, make_fault<full_disk>},
          {"slow-disk", 3, make_fault<slow_disk>},
          {"hung-disk", 3, make_fault<hung_disk>},
          {"one-way-network", 3, make_fault<one_way_network>},
          {"partial-network", 3, make_fault<partial_network>},
          {"starved-cpu", 3, make_fault<starved_cpu>}};
}

} // namespace troupe::simulation::cluster
