#define CAF_SUITE homes
#include "caf/test/unit_test.hpp"

#include "actors/operations/actor/actor_moves.hpp"
#include "actors/operations/actor/actor_replay.hpp"
#include "actors/operations/actor/actor_reset.hpp"
#include "runtime/worker/placement/homes.hpp"
#include "tests/integration/worker/account.hpp"
#include "tests/integration/worker/entity_types.hpp"
#include "tests/integration/worker/shop.hpp"
#include "tests/support/check_contains.hpp"

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

constexpr int entity_count = 12;

template <class T>
handler_type entity_of() {
  return application{}.add_entity<T>("t").types().at("t");
}

struct divided : shop {
  explicit divided(const handler_type& type = entity_of<account>()) : shop({type, "{count = 3}", 3}) {}

  void put(const std::string& key, const std::string& value, std::int32_t partition, std::int64_t time_ms = -1) {
    writer.send("in", {.key = key, .value = value, .timestamp = time_ms, .partition = partition});
  }

  /// Adds 1 to every entity through every partition.
  void scatter(int partitions) {
    for (int key = 0; key < entity_count; ++key)
      for (int partition = 0; partition < partitions; ++partition)
        put(encoded(key), "1", partition);
    CAF_REQUIRE(writer.flush());
  }

  std::string ask(const std::string& key, const std::string& value, const std::string& name = "a") {
    const auto reply = client().ask(name, key, value, {20s});
    return reply ? *reply : reply.error().detail;
  }

  bool all_have(int balance, const std::string& name = "a") {
    return run_until([&] {
      const auto all = client().scan<int, int>(name).value_or(std::vector<std::pair<int, int>>{});
      return std::ssize(all) == entity_count && std::ranges::all_of(all, [&](const auto& one) {
               return one.second == balance && client().get<int>(name, one.first).value() == balance;
             });
    });
  }

  std::string rescale(const worker::rescale_choices& choices) {
    const auto done = operations::rescale_actor(admin, "a", choices);
    return done ? "" : done.error().detail;
  }

  /// As an entity that an earlier release has run.
  void place_without_forwarding() {
    CAF_REQUIRE(admin.create_topic({"a-changelog", 3, -1, {{"cleanup.policy", "compact"}}}));
    place();
  }

  producer writer{client()};
};

struct per_second {
  windows<int> seconds{"seconds", tumbling{1s}};

  static new_key key_of(const message& input) { return {std::string{input.value()}}; }
  void operator()(const message& input, context& in) const {
    seconds.update(input, in, [](int& count) { ++count; });
  }
  static void closed(const window& done, context& in) { in.send("out", done.key(), done.value()); }
};

/// Its windows close when the input is idle. It cannot forward a record with the key "stuck" while `is_stuck` is set.
struct idling_per_second : per_second {
  static inline bool is_stuck = false;

  idling_per_second() : per_second{{"seconds", tumbling{1s}, {.idle = 2s}}} {}

  static new_key key_of(const message& input) {
    if (is_stuck && input.key() == "stuck")
      throw retry_later{"stuck"};
    return per_second::key_of(input);
  }
};

/// Sends the topic of each record and the names of its headers, unless it is broken.
struct header_echo {
  static inline bool is_broken = false;

  static new_key key_of(const message& input) { return {std::string{input.value()}}; }
  void operator()(const message& input, context& in) const {
    if (is_broken)
      throw std::runtime_error{"broken"};
    std::string seen{input.topic()};
    for (const auto& header : input.headers())
      seen.append(" ").append(header.key);
    in.send("out", input.key(), seen);
  }
};

} // namespace

CAF_TEST(the dead letter of a forwarded record is replayed) {
  divided cluster{application{}.add<header_echo>("t").types().at("t")};
  header_echo::is_broken = true;
  cluster.place([](auto& actor) { actor.dead_letter_topic = "dead"; });
  cluster.put("any", "ada", 0);
  CAF_REQUIRE(cluster.writer.flush());
  CAF_REQUIRE(cluster.run_until([&] { return !cluster.records("dead").empty(); }));
  header_echo::is_broken = false;
  CAF_REQUIRE(operations::replay_dead_letters(cluster.admin, "a", false));
  CAF_REQUIRE(cluster.run_until([&] { return !cluster.records("out").empty(); }));
  CAF_CHECK_EQUAL(std::string{cluster.records("out").at(0).value()}, "in troupe.cause troupe.replay");
}

CAF_TEST(an entity gets its records from every partition once) {
  divided cluster;
  cluster.place();
  for (const auto& node : cluster.nodes()) {
    cluster.scatter(3);
    cluster.advance(30ms);
    cluster.kill(node);
    cluster.advance(5s);
    cluster.start(node);
  }
  CAF_CHECK(cluster.all_have(9));
  CAF_CHECK(cluster.run_until([&] { return cluster.contents("a-repartition").empty(); }));
}

CAF_TEST(a record above the default size limit is forwarded) {
  divided cluster;
  CAF_REQUIRE(cluster.admin.alter_configs({.name = "in"}, {{"max.message.bytes", "3000000"}}));
  cluster.place();
  producer large{cluster.client(), {.max_request_size_bytes = 3'000'000}};
  for (int partition = 0; partition < 3; ++partition)
    large.send("in", {.key = "ada", .value = std::string(2'000'000, '0') + '1', .partition = partition});
  CAF_REQUIRE(large.flush());
  CAF_CHECK(cluster.run_until([&] { return cluster.ask("ada", "0") == "3"; }));
}

CAF_TEST(records in the right place are not forwarded) {
  divided cluster;
  cluster.place();
  for (int key = 0; key < entity_count; ++key)
    CAF_CHECK_EQUAL(cluster.ask(encoded(key), "1"), "1");
  const auto ends = cluster.admin.list_offsets("a-repartition", admin_client::latest).value();
  CAF_CHECK(std::ranges::all_of(ends, [](const auto& one) { return one.second == offset{0}; }));
}

CAF_TEST(added partitions stop an entity until it is rescaled) {
  divided cluster;
  cluster.place();
  cluster.scatter(3);
  CAF_REQUIRE(cluster.all_have(3));
  CAF_CHECK_EQUAL(cluster.ask("closing", "5"), "5");
  CAF_CHECK_EQUAL(cluster.ask("closing", "close later"), "");
  CAF_REQUIRE(cluster.admin.create_partitions({{"in", 7}}));
  CAF_REQUIRE(cluster.reports("run `troupe actor rescale a`"));
  cluster.advance(1s); // the writer learns of the new partitions with its next metadata
  cluster.scatter(7);
  CHECK_CONTAINS(cluster.rescale({.instances = 5}), "has 7 partitions");
  CAF_CHECK_EQUAL(cluster.rescale({}), "");
  CAF_CHECK(cluster.all_have(10));
  CAF_CHECK(cluster.reaches(instance_state::running, 7));
  CAF_CHECK(std::ranges::all_of(cluster.instances("a"), [](const auto& one) { return one.last_error.empty(); }));
}

CAF_TEST(older state stays where it is until a rescale repairs it) {
  divided cluster;
  cluster.place_without_forwarding();
  const auto home = worker::home_of("ada", 3);
  const auto other = (home + 1) % 3;
  cluster.put("ada", "5", home);
  cluster.put("ada", "7", other);
  cluster.put("bob", "2", (worker::home_of("bob", 3) + 1) % 3);
  CAF_REQUIRE(cluster.commits(3) && cluster.reaches(instance_state::running, 3));
  CAF_CHECK(cluster.run_until(
      [&] { return cluster.instances("a").at(other).last_error.find("rescale") != std::string::npos; }));
  CHECK_CONTAINS(cluster.instances("a").at(other).problem, "troupe actor rescale a");
  CAF_CHECK(!cluster.admin.describe_topic("a-repartition"));
  const auto refusal = cluster.rescale({});
  CHECK_CONTAINS(refusal, "1 key has a state in several instances");
  CHECK_CONTAINS(refusal, "instance " + encoded(other) + " has '7'");
  CAF_CHECK_EQUAL(cluster.ask("ada", "0"), "5");
  CAF_CHECK_EQUAL(cluster.rescale({.kept = {{"ada", other}}}), "");
  cluster.put("bob", "1", (worker::home_of("bob", 3) + 2) % 3);
  CAF_CHECK(cluster.run_until([&] { return cluster.ask("bob", "0") == "3"; }));
  CAF_CHECK_EQUAL(cluster.ask("ada", "0"), "7");
}

CAF_TEST(a topic of the user that has the reserved name keeps its records) {
  for (const auto is_input : {true, false}) {
    divided cluster;
    CAF_REQUIRE(cluster.admin.create_topic({"a-repartition", 3}));
    cluster.write("a-repartition", {{"ada", "5"}});
    cluster.place([&](auto& actor) { actor.inputs = is_input ? lines{"in", "a-repartition"} : lines{"in"}; });
    cluster.advance(2min);
    CAF_CHECK_EQUAL(cluster.contents("a-repartition"), lines{"ada=5"});
    if (is_input)
      CAF_CHECK_EQUAL(cluster.ask("ada", "1"), "6");
    else
      CAF_CHECK(cluster.reports("troupe actor adopt a a-repartition"));
  }
}

CAF_TEST(added partitions stop an actor with stores until a rescale moves them) {
  divided cluster{counting{}};
  cluster.place();
  auto write_each_key = [&cluster](int partitions) { // as a producer with another partitioner than Java's
    for (int key = 0; key < entity_count; ++key)
      cluster.put(encoded(key), "", key % partitions);
    CAF_REQUIRE(cluster.writer.flush());
  };
  write_each_key(3);
  CAF_REQUIRE(cluster.commits(entity_count));
  CAF_REQUIRE(cluster.admin.create_partitions({{"in", 5}}));
  CAF_REQUIRE(cluster.reports("run `troupe actor rescale a`"));
  write_each_key(3);
  cluster.advance(2s);
  write_each_key(5);
  cluster.advance(5s);
  CAF_CHECK_EQUAL(cluster.committed(), entity_count);
  CHECK_CONTAINS(cluster.rescale({}), "counts; name each with --move");
  CAF_CHECK_EQUAL(cluster.rescale({.moved_stores = {"counts"}}), "");
  CAF_REQUIRE(cluster.run_until([&] { return std::ssize(cluster.records("out")) == 3 * entity_count; }));
  const auto counts = cluster.contents("out");
  for (int key = 0; key < entity_count; ++key)
    CAF_CHECK_EQUAL(std::ranges::count(counts, encoded(key) + "=3"), 1);
  CHECK_CONTAINS(cluster.rescale({.instances = 6, .is_in_place = true}), "cannot stay in place");
}

CAF_TEST(a rescale in place adds instances and moves nothing) {
  divided cluster{counting{}};
  cluster.place();
  cluster.scatter(3);
  CAF_REQUIRE(cluster.commits(3 * entity_count));
  CAF_REQUIRE(cluster.admin.create_partitions({{"in", 4}}));
  CAF_REQUIRE(cluster.reports("--in-place"));
  CAF_CHECK_EQUAL(cluster.rescale({.is_in_place = true}), "");
  CAF_CHECK(cluster.reaches(instance_state::running, 4));
  CAF_CHECK(!cluster.admin.describe_topic("a-repartition"));
}

CAF_TEST(an actor that has stored nothing follows added partitions) {
  divided cluster{[](const message&, context&) {}};
  cluster.place();
  cluster.scatter(3);
  CAF_REQUIRE(cluster.commits(3 * entity_count));
  CAF_REQUIRE(cluster.admin.create_partitions({{"in", 4}}));
  CAF_CHECK(cluster.reaches(instance_state::running, 4));
}

CAF_TEST(an entity still forwards after a reset) {
  divided cluster;
  cluster.place();
  cluster.scatter(3);
  CAF_REQUIRE(cluster.all_have(3));
  CAF_REQUIRE(operations::reset_actor(
      cluster.admin, operations::plan_actor_reset(
                         cluster.admin, "a", admin_requests::start_point{admin_requests::start_point::kind::beginning})
                         .value()));
  cluster.scatter(3);
  CAF_CHECK(cluster.all_have(6));
}

CAF_TEST(a rename keeps state and offsets) {
  divided cluster;
  cluster.place();
  cluster.define({.name = "taken", .type = "tested", .inputs = {"dead"}});
  cluster.scatter(3);
  CAF_REQUIRE(cluster.all_have(3));
  CHECK_CONTAINS(operations::rename_actor(cluster.admin, "a", "taken").error().detail, "already exists");
  cluster.scatter(3);
  CAF_CHECK(operations::rename_actor(cluster.admin, "a", "b") == false);
  CAF_CHECK(cluster.all_have(6, "b"));
  CHECK_CONTAINS(cluster.ask("0", "1"), "does not exist");
  CHECK_CONTAINS(operations::rename_actor(cluster.admin, "b", "a").error().detail, "already has data");
  CAF_CHECK(cluster.all_have(6, "b"));
}

CAF_TEST(an instance that no node runs is a problem) {
  divided cluster{counting{}};
  cluster.place();
  auto problems = [&] {
    return admin_requests::unassigned_instances(cluster.admin, {{"a", cluster.actor}},
                                                admin_requests::list_workers(cluster.admin).value());
  };
  CAF_REQUIRE(cluster.reaches(instance_state::running, 3));
  CAF_CHECK(problems().empty());
  cluster.place([](auto& actor) { actor.nodes = {"n1"}; });
  const auto outsider = cluster.client().run(cluster.actor, counting{}); // it takes an instance, and does not report
  cluster.advance(30s);
  const auto found = problems();
  CAF_REQUIRE_EQUAL(found.size(), 1U);
  CHECK_CONTAINS(found.front(), "runs on no node");
}

CAF_TEST(a timer for another entity fires at its home) {
  divided cluster{entity_of<waker>()};
  cluster.place();
  for (int key = 0; key < entity_count; ++key)
    cluster.ask("ada", encoded(key));
  CAF_CHECK(cluster.all_have(1));
  CHECK_CONTAINS(cluster.instances("a").at(worker::home_of("ada", 3)).last_error, "use context.schedule_named()");
}

CAF_TEST(no ordered record is late after a repartition) {
  divided cluster{per_second{}};
  constexpr int seconds = 200;
  for (int partition = 0; partition < 2; ++partition) // the third one stays empty
    for (int second = 0; second <= seconds; ++second)
      for (const auto* key : {"x", "y", "z"})
        cluster.put("", key, partition, 1'000'000 + second * 1'000);
  CAF_REQUIRE(cluster.writer.flush());
  cluster.place();
  CAF_REQUIRE(cluster.run_until([&] { return cluster.records("out").size() == 3 * seconds; }));
  CAF_CHECK(std::ranges::all_of(cluster.records("out"), [](const auto& one) { return one.value() == "2"; }));
}

CAF_TEST(idle windows close once every instance has read its input) {
  divided cluster{idling_per_second{}};
  const auto home = worker::home_of("x", 3);
  cluster.put("", "x", home, 1'000'000'000);
  cluster.put("", "x", (home + 1) % 3, 1'000'000'001);
  cluster.put("stuck", "x", (home + 1) % 3, 1'000'000'002);
  CAF_REQUIRE(cluster.writer.flush());
  idling_per_second::is_stuck = true;
  cluster.place();
  cluster.advance(20s);
  CAF_CHECK(cluster.contents("out").empty());
  idling_per_second::is_stuck = false;
  CAF_CHECK(cluster.run_until([&] { return !cluster.contents("out").empty(); }));
  CAF_CHECK_EQUAL(cluster.contents("out"), lines{"x=3"});
}
