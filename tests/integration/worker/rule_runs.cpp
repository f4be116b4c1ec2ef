// One program as a struct, an entity, an entity with prepare() and a CAF actor. Being late changes none of its results,
// and trouble stays with its key.
#define CAF_SUITE rule_runs
#include "caf/test/unit_test.hpp"

#include "actors/operations/actor/actor_moves.hpp"
#include "runtime/base/random.hpp"
#include "tests/integration/worker/shop.hpp"
#include "tests/support/check_contains.hpp"
#include "tests/support/seeds.hpp"

#include <troupe/actor_handler.hpp>

#include <set>

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

struct outside_world {
  bool is_blocked = false;
  int prepared_pings = 0;
  std::map<std::string, std::set<std::string>> call_ids{};
};
outside_world outside;

struct booking {
  std::string operator()(const message& input, context& in) const {
    const auto word = input.value();
    if (input.header(call_header)) {
      in.send("out", input.key(), word);
    } else if (word == "reserve") {
      in.schedule_named("timeout", 20s);
    } else if (word == "pay") {
      in.unschedule_named("timeout");
      in.call("charge", input.key());
    } else if (word == "view") {
      windows<int>{"views", tumbling{1min}}.update(input, in, [](int& count) { ++count; });
    } else if (word == "slow") {
      in.reply_later();
      in.call("charge", "never");
    } else if (word == "huge") {
      in.store<std::string, std::string>("rows").put(input.key(), std::string(1'100'000, 'x'));
    } else if (word == "boom") {
      throw std::runtime_error{"exploded"};
    } else if (word == "block" && outside.is_blocked) {
      throw retry_later{"503"};
    }
    return word == "ping" ? encoded(in.store<std::string, int>("pings").update(input.key(), [](int& n) { ++n; })) : "";
  }
  static void expired(const timer& due, context& in) { in.send("out", due.key(), "expired"); }
  static void closed(const window& done, context& in) { in.send("out", done.key(), done.value()); }
};

struct prepared_booking : booking {
  static constexpr int concurrency = 4;
  static void prepare(const message& input) { outside.prepared_pings += input.value() == "ping" ? 1 : 0; }
};

caf::behavior caf_booking(caf::event_based_actor* /*self*/) {
  return {[](const message& input, context& in) { return booking{}(input, in); },
          [](const timer& due, context& in) { booking::expired(due, in); },
          [](const window& done, context& in) { booking::closed(done, in); }};
}

std::string charge_booking(const std::string& key, const attempt& current) {
  outside.call_ids[key].insert(current.id());
  if (key == "never" || current.number() < 3)
    throw retry_later{"503", 2s};
  return "paid";
}

constexpr std::array booking_kinds{"struct", "entity", "prepare", "caf"};

handler_type booking_as(const char* kind) {
  outside = {};
  return application{}
      .add<booking>("struct")
      .add_entity<booking>("entity")
      .add_entity<prepared_booking>("prepare")
      .add("caf", actor_handler(caf_booking))
      .add_task("charge", charge_booking)
      .types()
      .at(kind);
}

/// Every key reserves and views, and most pay in time, while the actor falls 25 s behind.
class late_run {
public:
  late_run(const char* kind, std::uint64_t seed)
      : name_("seed " + encoded(seed) + ": " + kind), type_(booking_as(kind)), random_(seed),
        cluster_({type_, "{count = 3}", 2, seed}), scatters_(type_.traits().is_entity && seed % 4 < 2) {
    cluster_.place([seed](auto& actor) {
      actor.guarantee = {}; // the default
      if (seed % 3 == 0)    // the state moves to disk
        actor.store_max_bytes = 4'000;
    });
    CAF_REQUIRE(cluster_.reaches(instance_state::running, 2));
    cluster_.write("dead", {{"", ""}});
    time_ms_ = cluster_.records("dead").at(0).timestamp() - 3'000'000;
    view();
    for (int key = 0; key < keys; ++key)
      send(key, "reserve");
    cluster_.advance(2s);
    outside.is_blocked = seed % 2 == 0;
    if (!outside.is_blocked)
      pause(true);
    write_backlog();
    cluster_.advance(25s);
    if (type_.traits().is_entity)
      CAF_REQUIRE(operations::rescale_actor(cluster_.admin, "a", {5}));
    outside.is_blocked = false;
    pause(false);
    restart_a_node();
    check();
  }

private:
  static constexpr int keys = 12;

  void pause(bool is_paused) {
    cluster_.place([&](auto& actor) { actor.paused = is_paused; });
    cluster_.advance(1s);
  }

  void send(int key, std::string_view word) {
    writer_.send("in",
                 {.key = encoded(key), .value = word, .timestamp = time_ms_, .partition = scatters_ ? key % 2 : -1});
    CAF_REQUIRE(writer_.flush());
  }

  void view() {
    time_ms_ += 60'000;
    for (int key = 0; key < keys; ++key) {
      const auto count = 1 + random_.below(2);
      for (auto left = count; left > 0; --left)
        send(key, "view");
      expected_.push_back(encoded(key) + "=" + encoded(count));
    }
  }

  void write_backlog() {
    send(0, "block");
    view();
    view();
    for (int key = 0; key < keys; ++key) {
      const auto pays = !random_.one_in(4);
      if (pays)
        send(key, "pay");
      expected_.push_back(encoded(key) + (pays ? "=paid" : "=expired"));
    }
  }

  void restart_a_node() {
    cluster_.advance(std::chrono::milliseconds{random_.below(5'000)});
    const auto node = cluster_.nodes().at(random_.below(3));
    if (random_.one_in(2))
      cluster_.kill(node);
    cluster_.upgrade(node, application{}.add("tested", type_));
  }

  void check() {
    time_ms_ += 120'000;
    for (int key = 0; key < keys; ++key)
      send(key, "");
    cluster_.run_until([&] { return cluster_.advance(1s), cluster_.contents("out").size() >= expected_.size(); });
    cluster_.advance(5s);
    auto found = cluster_.contents("out");
    std::ranges::sort(found);
    std::ranges::sort(expected_);
    if (found != expected_)
      CAF_FAIL(name_ << " has sent " << caf::deep_to_string(found) << " instead of " << caf::deep_to_string(expected_));
    std::set<std::string> distinct;
    for (const auto& [key, ids] : outside.call_ids)
      CAF_CHECK(ids.size() == 1 && distinct.insert(*ids.begin()).second);
  }

  std::string name_;
  handler_type type_;
  random_source random_;
  shop cluster_;
  bool scatters_; ///< as a client with another partitioner
  producer writer_{cluster_.client()};
  std::int64_t time_ms_ = 0;
  lines expected_;
};

} // namespace

CAF_TEST(being late changes no result) {
  seed_watch watch;
  for (auto seed = first_seed(); seed <= seeds_wanted(3); ++seed)
    for (const auto* kind : booking_kinds) {
      watch.begins(seed);
      const late_run run{kind, seed};
    }
}

CAF_TEST(trouble stays with its key) {
  for (const auto* kind : booking_kinds) {
    shop cluster{{booking_as(kind)}};
    cluster.place([](auto& actor) { actor.guarantee = actor_guarantee::exactly_once; });
    CAF_REQUIRE(cluster.reaches(instance_state::running));
    const auto errors = std::make_shared<std::string>();
    int pings = 0;
    for (const std::string trouble : {"slow", "boom", "huge"}) {
      for (auto left = trouble == "slow" ? 50 : 1; left > 0; --left)
        cluster.client().ask(
            "a", trouble + encoded(left), trouble,
            [errors](const result<std::string>& reply) { *errors += reply ? "" : reply.error().detail; },
            {.timeout = 1h});
      cluster.advance(1s);
      const auto expected = encoded(++pings);
      for (int repeat = 0; repeat < 2; ++repeat)
        if (const auto reply = cluster.client().ask("a", "ada", "ping", {150ms, trouble}); reply != expected)
          CAF_FAIL("seed 1: " << kind << " beside " << trouble << ": " << (reply ? *reply : reply.error().detail));
    }
    CHECK_CONTAINS(*errors, "exploded");
    CHECK_CONTAINS(*errors, "exceeds the limit of 1000000");
    CAF_CHECK_EQUAL(outside.prepared_pings, std::string_view{kind} == "prepare" ? pings : 0);
  }
}
