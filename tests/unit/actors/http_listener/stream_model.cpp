// The rule for streams on three nodes, under hangs, cuts, retention, and clients that are slow, stall and reconnect.
// TROUPE_SEEDS sets the number of runs.
#define CAF_SUITE stream_model

#include "caf/test/unit_test.hpp"

#include "runtime/base/random.hpp"
#include "tests/support/seeds.hpp"
#include "tests/unit/actors/http_listener/stream_world.hpp"

using namespace troupe;
using namespace troupe::test;

namespace {

constexpr int rounds_per_tick = 10;
/// A node that is cut off notices it after this long.
constexpr int isolation_rounds = 5 * rounds_per_tick;
/// Below what a reader takes to believe a leader.
constexpr int fault_rounds_max = 10 * rounds_per_tick;
constexpr int faulty_rounds = 500;
constexpr int recovery_rounds = 300;
constexpr int prompt_pieces = 50;
constexpr std::size_t clients_max = 12;

class model_run {
public:
  explicit model_run(std::uint64_t seed) : random_(seed), limit_bytes_((1 + random_.below(8)) * limits::mib) {
    constexpr std::array<std::size_t, 3> value_sizes{100, 6'000, 40'000};
    topic_.value_bytes = value_sizes[seed % value_sizes.size()];
    topic_.batch_records = seed % value_sizes.size() == 0 ? 20 : 6;
    topic_.ends = {below(60), below(60)};
    for (int i = 0; i < 3; ++i)
      nodes_.push_back({std::make_unique<model_node>(topic_, limit_bytes_)});
  }

  void run() {
    for (int round = 0; round < faulty_rounds; ++round) {
      change_topic();
      for (auto& node : nodes_)
        change_faults(node, true);
      change_clients();
      step();
    }
    // Slow and stalled clients stay so, and must not keep the others from getting everything.
    recover([](const visitor& one) { return one.pieces_per_round == prompt_pieces; });
    for (auto& one : visitors_)
      one.pieces_per_round = prompt_pieces;
    recover([](const visitor&) { return true; });
    finish();
  }

private:
  struct faulty_node {
    std::unique_ptr<model_node> node;
    int fault_rounds_left = 0;
    int calm_rounds_left = 0;
    std::optional<int> rounds_cut_off{};
  };

  struct visitor {
    model_client client;
    int pieces_per_round = 0;
  };

  std::int64_t below(std::int64_t bound) {
    return static_cast<std::int64_t>(random_.below(static_cast<std::uint64_t>(bound)));
  }

  void change_topic() {
    const auto partition = random_.below(model_partitions);
    if (random_.one_in(12))
      topic_.ends[partition] += 1 + below(random_.one_in(10) ? 40 : 4);
    if (random_.one_in(300))
      topic_.starts[partition] += below(1 + (topic_.ends[partition] - topic_.starts[partition]) / 2);
  }

  void change_faults(faulty_node& one, bool may_begin) {
    auto& node = *one.node;
    if (one.rounds_cut_off && ++*one.rounds_cut_off == isolation_rounds)
      node.is_ready = false;
    if (may_begin && one.fault_rounds_left == 0 && random_.one_in(100))
      node.hub.replace_consumers(1 + random_.below(2));
    if (one.fault_rounds_left > 0 && --one.fault_rounds_left == 0) {
      node.leaders = {};
      node.is_ready = true;
      one.rounds_cut_off.reset();
      one.calm_rounds_left = 7 * rounds_per_tick;
    }
    if (one.fault_rounds_left > 0 || --one.calm_rounds_left > 0 || !may_begin || !random_.one_in(40))
      return;
    one.fault_rounds_left = 1 + static_cast<int>(below(fault_rounds_max));
    const auto partition = random_.below(model_partitions);
    const auto stale_end = std::max(topic_.starts[partition], topic_.ends[partition] - below(20));
    switch (random_.below(3)) {
    case 0:
      node.leaders[partition].hangs = true;
      break;
    case 1:
      node.leaders[partition].stale_end = stale_end;
      break;
    default: // It goes on leading one partition, and for longer than a reader doubts a leader.
      node.leaders.fill({.hangs = true});
      node.leaders[partition] = {.stale_end = stale_end};
      one.rounds_cut_off = 0;
      one.fault_rounds_left *= 3;
    }
  }

  void change_clients() {
    if (visitors_.size() < clients_max && random_.one_in(15)) {
      auto start = topic_.ends;
      for (auto& next : start)
        next = random_.one_in(2) ? next : below(next + 1);
      auto& client = visitors_.emplace_back(visitor{{topic_, start}, prompt_pieces}).client;
      client.source = 1 + random_.below(2);
      client.style = random_.one_in(2) ? http_listener::event_style::plain : http_listener::event_style::event_source;
      if (random_.one_in(3))
        client.key = model_topic::key_at(below(2));
    }
    for (auto& [client, pieces_per_round] : visitors_) {
      constexpr std::array speeds{0, 1, 3, prompt_pieces, prompt_pieces};
      if (random_.one_in(60))
        pieces_per_round = speeds[random_.below(speeds.size())];
      if (random_.one_in(80))
        client.disconnect();
    }
  }

  /// A tenth of a second.
  void step() {
    for (auto& [client, pieces_per_round] : visitors_)
      if (auto& node = *nodes_[random_.below(nodes_.size())].node;
          (client.node() == nullptr || client.has_ended) && node.is_ready)
        client.connect(node);
    for (int turn = 0; turn < 3; ++turn) {
      for (auto& one : nodes_)
        one.node->fetch(random_.below(model_partitions));
      for (auto& [client, pieces_per_round] : visitors_)
        if (turn == 0 || pieces_per_round == prompt_pieces)
          client.read(pieces_per_round);
        else if (client.piece_bytes == 0) // a connection fetches one piece even if its client takes nothing
          client.read();
    }
    ++round_;
    for (auto& one : nodes_) {
      one.node->hub.balance();
      if (round_ % rounds_per_tick == 0)
        one.node->hub.tick();
      // Besides the limit: the readers that have just started, and the last batch of each.
      require_rule(one.node->hub.used_bytes() <= limit_bytes_ + 8 * limits::mib, "the hub exceeds its memory");
      if (round_ % rounds_per_tick == 0 && !one.node->is_ready)
        require_rule(has_only_ending_streams(*one.node), "a stream waits at a node that is not ready");
    }
  }

  bool has_only_ending_streams(const model_node& node) const {
    return std::ranges::none_of(visitors_, [&](const visitor& one) {
      return one.client.node() == &node && !one.client.is_woken && !one.client.has_ended;
    });
  }

  void recover(const std::function<bool(const visitor&)>& must_have_all) {
    for (auto& one : nodes_)
      one.fault_rounds_left = std::min(one.fault_rounds_left, 1);
    auto is_done = [&](const visitor& one) { return !must_have_all(one) || one.client.has_all(); };
    for (int round = 0; round == 0 || !std::ranges::all_of(visitors_, is_done); ++round) {
      require_rule(round < recovery_rounds, "a client that reads does not get all records");
      for (auto& node : nodes_)
        change_faults(node, false);
      step();
    }
  }

  void finish() {
    for (int round = 0; round < recovery_rounds / 3; ++round)
      step();
    for (const auto& one : nodes_)
      require_rule(one.node->consumers.size() <= 2, "streams at the same position do not share a consumer");
    for (auto& one : visitors_) {
      require_rule(one.client.rewinds == 0, "a stream has moved backwards");
      one.client.disconnect();
    }
    for (auto& one : nodes_) {
      one.node->hub.balance();
      require_rule(one.node->consumers.empty() && one.node->hub.used_bytes() == 0, "the hub keeps something");
    }
  }

  random_source random_;
  std::size_t limit_bytes_;
  model_topic topic_;
  std::vector<faulty_node> nodes_;
  std::deque<visitor> visitors_;
  int round_ = 0;
};

/// Empty if the rule has held.
std::string violation_in(std::uint64_t seed) try {
  model_run{seed}.run();
  return {};
} catch (const std::logic_error& violation) {
  return "seed " + std::to_string(seed) + ": " + violation.what();
}

} // namespace

CAF_TEST(every client gets every record once and in order) {
  for (std::uint64_t seed = 1; seed <= seeds_wanted(15); ++seed)
    CAF_CHECK_EQUAL(violation_in(seed), "");
}
