#define CAF_SUITE invariants
#include "caf/test/unit_test.hpp"

#include "tests/integration/worker/shop.hpp"

#include "runtime/base/random.hpp"
#include "tests/support/seeds.hpp"

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

constexpr int rounds = 6;
constexpr int keys = 7;

/// The seed also picks the guarantee, the placement, and whether the actor is the stateless built-in copy.
class faulty_run {
public:
  explicit faulty_run(std::uint64_t seed)
      : random_(seed), cluster_({flaky(), "{count = 3}, {roles = 'worker'}", 4, seed}), is_exact_(seed % 2 == 1),
        is_copy_(seed % 5 == 4) {
    cluster_.place([&](auto& actor) {
      actor.type = is_copy_ ? "copy" : "tested";
      if (is_exact_)
        actor.guarantee = {}; // the default
      actor.placement = static_cast<actor_placement>(seed % 3);
    });
    producer writer{cluster_.client()};
    for (int round = 0; round < rounds; ++round) {
      load(writer);
      inject_fault();
      load(writer);
      cluster_.heal();
      for (const auto& node : cluster_.nodes())
        cluster_.start(node);
      check_commits_advance();
    }
    CAF_REQUIRE(writer.flush());
    CAF_REQUIRE(cluster_.commits(written_));
    cluster_.advance(1s);
    check_commits_advance();
    check_outputs();
    if (!is_copy_)
      check_state();
  }

  auto trace() { return std::pair{cluster_.now(), cluster_.contents("out")}; }

private:
  handler_type flaky() {
    return [this](const message& input, context& context) {
      counting{}(input, context);
      if (random_.one_in(40))
        throw std::runtime_error{"a passing failure"};
    };
  }

  void load(producer& writer) {
    for (auto bursts = random_.below(16); bursts > 0; --bursts) {
      cluster_.advance(std::chrono::milliseconds{random_.below(400)});
      for (int i = 0; i < keys; ++i, ++written_)
        writer.send("in", i, written_);
    }
    cluster_.advance(std::chrono::milliseconds{random_.below(130)}); // so that faults hit every phase of a commit
  }

  void inject_fault() {
    auto nodes = cluster_.nodes();
    auto first = random_.below(nodes.size());
    const std::array faults{&shop::kill, &shop::power_cut, &shop::stop, &shop::isolate, &shop::freeze};
    if (auto kind = random_.below(faults.size() + 2); kind < faults.size())
      (cluster_.*faults[kind])(nodes[first]);
    else if (kind == faults.size())
      cluster_.cut(nodes[first], nodes[(first + 1) % nodes.size()]);
    else
      cluster_.place([](auto& actor) { ++actor.restart_epoch; });
  }

  void check_commits_advance() {
    auto now = cluster_.admin.committed_offsets("a").value()["in"];
    for (auto [partition, before] : std::exchange(committed_, now))
      CAF_REQUIRE_GREATER_OR_EQUAL(now[partition].value(), before.value());
  }

  /// Every input has an output, with exactly-once only one. Even a duplicate has the right count.
  void check_outputs() {
    std::set<int> handled;
    for (const auto& output : cluster_.records("out")) {
      auto input = codec<int>::decode(output.header("input").value_or(output.value()));
      CAF_REQUIRE(handled.insert(input).second || !is_exact_);
      CAF_REQUIRE(is_copy_ || output.value<int>() == input / keys + 1);
    }
    CAF_REQUIRE_EQUAL(std::ssize(handled), written_);
  }

  /// A commit by a fenced instance would take a count back.
  void check_state() {
    std::map<std::string, int> counts;
    for (const auto& change : cluster_.records("a-changelog"))
      CAF_REQUIRE(std::exchange(counts[change.key<std::string>()], change.value<int>()) <= change.value<int>());
    for (int key = 0; key < keys; ++key)
      CAF_REQUIRE_EQUAL(counts["counts/" + encoded(key)], written_ / keys);
  }

  random_source random_;
  shop cluster_;
  bool is_exact_;
  bool is_copy_;
  int written_ = 0;
  admin_client::partition_offsets committed_;
};

} // namespace

CAF_TEST(under faults every input is handled and nothing goes back) {
  seed_watch watch;
  for (auto seed = first_seed(); seed <= seeds_wanted(15); ++seed) {
    watch.begins(seed);
    const faulty_run run{seed};
  }
}

CAF_TEST(the same seed gives the same run) { CAF_CHECK(faulty_run{2}.trace() == faulty_run{2}.trace()); }
