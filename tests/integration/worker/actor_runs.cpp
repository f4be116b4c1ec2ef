#define CAF_SUITE actor_runs
#include "caf/test/unit_test.hpp"

#include "runtime/base/random.hpp"
#include "tests/integration/worker/ledger.hpp"
#include "tests/integration/worker/shop.hpp"
#include "tests/support/seeds.hpp"

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

/// Three nodes run a ledger through random faults. The model knows only what was sent.
class ledger_run {
public:
  explicit ledger_run(std::uint64_t seed)
      : seed_(seed), random_(seed), cluster_({.handler = ledger{}, .nodes = "{count = 3}", .seed = seed}) {
    require(cluster_.admin.create_topic({.name = "names", .partitions = 2}).has_value(), "cannot create a topic");
    cluster_.write("names", {{"0", "ada"}, {"1", "bob"}, {"2", "cy"}});
    cluster_.place([seed](auto& actor) {
      actor.guarantee = {}; // the default
      actor.outputs = {"out", "dead"};
      actor.tables = {"names"};
      if (seed % 2 == 1)
        actor.store = actor_store::disk;
      else if (seed / 4 % 2 == 1) // the state moves to disk
        actor.store_max_bytes = 2'000;
      actor.standbys = static_cast<std::int64_t>(seed / 2 % 2);
      actor.commit_interval_ms = 1'000;
    });
  }

  void round() {
    require(cluster_.reaches(instance_state::running), "the instance does not run");
    const auto victim = random_.one_in(4) ? cluster_.nodes().at(random_.below(3)) : cluster_.places().at(0);
    send_events();
    if (random_.one_in(2))
      read_while_uncommitted();
    for (auto left = random_.below(12); left > 0; --left) {
      ask();
      cluster_.advance(std::chrono::milliseconds{random_.below(3)});
    }
    cluster_.advance(std::chrono::milliseconds{random_.one_in(2) ? 0 : random_.below(1'500)});
    strike(victim);
    require(cluster_.run_until([&] { return *unanswered_ == 0; }), "an ask has no answer");
    require(wrong_reply_->empty(), *wrong_reply_);
    cluster_.start(victim);
    cluster_.advance(2s);
  }

  void finish() {
    cluster_.write("in", {{"0", "100000"}});
    expected_.push_back("join 100000=ada");
    for (const auto& [name, count] : windows_)
      expected_.push_back("window " + name + "=" + std::to_string(count));
    require(cluster_.run_until([&] { return cluster_.advance(500ms), cluster_.committed() == sent_ + 1; }),
            "the input is not committed");
    cluster_.advance(2s);
    auto outputs = cluster_.contents("out");
    std::ranges::sort(outputs);
    std::ranges::sort(expected_);
    lines different;
    std::ranges::set_symmetric_difference(outputs, expected_, std::back_inserter(different));
    require(different.empty(), "missing or extra outputs: " + caf::deep_to_string(different));
    require(cluster_.contents("dead") == late_, "the late records differ");
  }

private:
  void require(bool holds, const std::string& otherwise) const {
    if (!holds)
      CAF_FAIL("seed " << seed_ << ": " << otherwise);
    CAF_CHECK(holds);
  }

  void send_events() {
    std::vector<std::pair<std::string, std::string>> records;
    for (int i = 0; i < 15; ++i) {
      const auto time = (clock_ms_ += 10) + static_cast<std::int64_t>(random_.below(90));
      const auto person = random_.below(3);
      const auto& [key, value] = records.emplace_back(std::to_string(person), std::to_string(time));
      const auto start = time / ledger::window_ms * ledger::window_ms;
      latest_ms_ = std::max(latest_ms_, time);
      if (latest_ms_ >= start + ledger::window_ms + ledger::grace_ms) {
        late_.push_back(key + "=" + value);
      } else {
        ++windows_[key + "@" + std::to_string(start)];
        expected_.push_back("join " + value + "=" + std::array{"ada", "bob", "cy"}[person]);
      }
    }
    cluster_.write("in", records);
    sent_ += std::ssize(records);
  }

  std::string next_addition() {
    const auto id = "add" + std::to_string(++sent_);
    expected_.push_back("timer=" + id);
    return id;
  }

  void ask() {
    const auto key = std::to_string(random_.below(3));
    ++*unanswered_;
    auto check = [unanswered = unanswered_, wrong = wrong_reply_, sum = ++sums_[key]](const result<int>& reply) {
      --*unanswered;
      if (reply != sum)
        *wrong =
            "the reply is " + (reply ? std::to_string(*reply) : reply.error().detail) + ", not " + std::to_string(sum);
    };
    cluster_.client().ask<int>("a", key, next_addition(), check, {55s});
  }

  /// A plain record is committed only by the interval, or by the read.
  void read_while_uncommitted() {
    cluster_.write("in", {{"0", next_addition()}});
    const auto sum = ++sums_["0"];
    cluster_.advance(50ms);
    const auto found = cluster_.client().get<int>("a", "0", {.store = "sums"});
    require(found.has_value(), found ? "" : found.error().detail);
    cluster_.advance(30ms); // for the transaction's markers
    require(found->value_or(0) == sum - 1 || (*found == sum && cluster_.committed() == sent_),
            "a read shows " + std::to_string(found->value_or(0)) + ", which is not the committed sum");
  }

  void strike(const std::string& node) {
    switch (random_.below(5)) {
    case 0:
      return cluster_.power_cut(node);
    case 1:
      return cluster_.stop(node);
    case 2:
      return cluster_.damage_state(node);
    default:
      return cluster_.kill(node);
    }
  }

  std::uint64_t seed_;
  random_source random_;
  // Callbacks outlive a run that fails.
  std::shared_ptr<int> unanswered_ = std::make_shared<int>(0);
  std::shared_ptr<std::string> wrong_reply_ = std::make_shared<std::string>();
  shop cluster_;
  std::int64_t sent_ = 0;
  std::int64_t clock_ms_ = 0;
  std::int64_t latest_ms_ = 0;
  std::map<std::string, int> sums_;
  std::map<std::string, int> windows_;
  lines expected_;
  lines late_;
};

} // namespace

CAF_TEST(every window and timer and join and ask takes effect once through random faults) {
  for (auto seed = first_seed(); seed <= seeds_wanted(4); ++seed) {
    ledger_run run{seed};
    for (int round = 0; round < 5; ++round)
      run.round();
    run.finish();
  }
}
