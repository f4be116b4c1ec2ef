// Nothing is lost or corrupted quietly: state, input, and records that are not at fault.
#define CAF_SUITE losses
#include "caf/test/unit_test.hpp"

#include "tests/integration/worker/shop.hpp"

#include "actors/admin_client/actor_recovery.hpp"
#include "actors/admin_client/group_commits.hpp"
#include "actors/operations/actor/actor_moves.hpp"
#include "actors/operations/actor/actor_reset.hpp"
#include "runtime/topology/actor_status.hpp"

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

struct ignoring {
  static constexpr bool stateless = true;
  void operator()(const message& /*input*/, context& /*in*/) const {}
};

using pairs = std::vector<std::pair<std::string, std::string>>;

pairs numbered(int count) {
  pairs all;
  for (int i = 0; i < count; ++i)
    all.emplace_back(encoded(i), "");
  return all;
}

std::string problems(shop& cluster) {
  cluster.advance(500ms);
  auto all = topology::actor_problems(admin_requests::list_workers(cluster.admin).value());
  return all.empty() ? "" : all.at(0);
}

void reset(shop& cluster, std::optional<admin_requests::start_point> where) {
  CAF_REQUIRE(operations::reset_actor(cluster.admin, operations::plan_actor_reset(cluster.admin, "a", where).value()));
}

void pause(shop& cluster) {
  cluster.place([](auto& actor) { actor.paused = true; });
  CAF_REQUIRE(cluster.reaches(instance_state::paused));
  cluster.advance(500ms);
}

/// Entries expire after 30 s, and the timer is slower than the longest back-off.
struct expiring {
  void start(context& first) {
    first.every(20s, [](context& now) {
      auto& seen = now.store<std::string, std::int64_t>("seen");
      seen.for_each([&](const std::string& key, std::int64_t expires) {
        if (expires <= now.now())
          seen.erase(key);
      });
    });
  }
  void operator()(const message& input, context& context) {
    context.store<std::string, std::int64_t>("seen").put(input.key(), context.now() + 30'000);
  }
};

struct expiring_with_flush : expiring {
  void flush() {}
};

} // namespace

CAF_TEST(unreadable state and our own limits make no dead letter) {
  auto act = [](const message& input, context& context) {
    context.store<int, std::string>("s").put(0, input.value() == "entry" ? std::string(9'000, 'x') : "text");
    if (input.value() == "state")
      context.store<int, int>("s").get(0);
    if (input.value() == "option")
      context.option<int>("limit");
    if (input.value() == "output")
      context.send("dead", "", "");
    try {
      if (input.value() == "wrapped")
        context.store<int, int>("s").for_each([](int, int) {});
    } catch (const decode_error&) {
      throw std::runtime_error{"wrapped"};
    }
  };
  shop cluster{{.handler = act, .partitions = 5}};
  const pairs faults{{"state", "store 's' has an unreadable entry for key '0': cannot decode 'text'"},
                     {"wrapped", "has an unreadable entry"},
                     {"entry", "is full"},
                     {"option", "option 'limit': cannot decode"},
                     {"output", "is not among the actor's outputs"}};
  producer writer{cluster.client()};
  for (std::int32_t i = 0; i < 5; ++i)
    writer.send("in", {.value = faults[i].first, .partition = i});
  cluster.place([](auto& actor) {
    actor.dead_letter_topic = "dead", actor.options = {{"limit", "many"}}, actor.store_max_bytes = 8'000;
    actor.store = actor_store::memory;
  });
  cluster.advance(3s);
  CAF_CHECK(cluster.contents("dead").empty() && cluster.committed() == 0);
  for (const auto& one : cluster.instances("a"))
    CAF_CHECK(one.restarts > 3 && one.last_error.find(faults.at(one.instance).second) != std::string::npos);
  CAF_CHECK_EQUAL(cluster.instances("a").size(), 5u);
}

CAF_TEST(a queue keeps a record that fails for a mistake in the definition) {
  shop cluster{{[](const message& input, context& context) { context.send("late", input.forwarded()); }}};
  cluster.write("in", {{"x", "1"}});
  cluster.place([](auto& actor) { actor.mode = actor_mode::queue, actor.dead_letter_topic = "dead"; });
  CAF_REQUIRE(cluster.reports("is not among the actor's outputs"));
  cluster.advance(2s);
  cluster.place([](auto& actor) { actor.outputs.clear(); });
  CAF_REQUIRE(cluster.reports("cannot write to topic 'late'"));
  cluster.advance(2s);
  CAF_REQUIRE(cluster.admin.create_topic({.name = "late"}));
  CAF_CHECK(cluster.run_until([&] { return !cluster.contents("late").empty(); }));
  CAF_CHECK(cluster.contents("dead").empty());
}

CAF_TEST(a deleted changelog stops the actor until it is reset) {
  for (auto keeps_offsets : {false, true}) {
    shop cluster;
    cluster.place();
    cluster.write("in", {{"x", ""}, {"x", ""}});
    CAF_REQUIRE(cluster.commits(2));
    CAF_REQUIRE(cluster.admin.delete_topic("a-changelog"));
    CAF_REQUIRE(cluster.reaches(instance_state::failed));
    cluster.write("in", {{"x", ""}});
    cluster.power_cut("n1");
    cluster.start("n1");
    CAF_REQUIRE(cluster.reaches(instance_state::failed));
    CAF_CHECK(cluster.instances("a").at(0).is_state_lost);
    CAF_CHECK(problems(cluster).starts_with("actor a: instance 0 has failed: the state is lost"));
    CAF_REQUIRE(cluster.admin.alter_configs({.name = "a-changelog"}, {{"segment.ms", "777000"}}));
    reset(cluster, keeps_offsets
                       ? std::nullopt
                       : std::optional{admin_requests::start_point{admin_requests::start_point::kind::beginning}});
    CAF_REQUIRE(cluster.commits(3));
    CAF_CHECK_EQUAL(cluster.contents("out"),
                    (keeps_offsets ? lines{"x=1", "x=2", "x=1"} : lines{"x=1", "x=2", "x=1", "x=2", "x=3"}));
    CAF_CHECK_EQUAL(problems(cluster), "");
    CAF_CHECK(std::ranges::any_of(cluster.admin.describe_configs({.name = "a-changelog"}).value(),
                                  [](const auto& one) { return one.value == "777000"; }));
  }
}

CAF_TEST(state that is newer than the offsets stops the actor until they are chosen) {
  shop cluster;
  cluster.actor.guarantee = metadata::actor_guarantee::exactly_once;
  cluster.place();
  cluster.write("in", {{"x", ""}});
  CAF_REQUIRE(cluster.commits(1));
  auto older = fetch_group_commits(cluster.admin, "a", true).value();
  cluster.write("in", {{"x", ""}});
  CAF_REQUIRE(cluster.commits(2));
  for (auto has_lost_offsets : {false, true}) {
    pause(cluster);
    if (has_lost_offsets)
      CAF_REQUIRE(store_group_commits(cluster.admin, "a", older));
    cluster.place([](auto& actor) { actor.paused = false; });
    CAF_REQUIRE(cluster.reaches(has_lost_offsets ? instance_state::failed : instance_state::running));
    CAF_CHECK_EQUAL(cluster.instances("a").at(0).last_error.starts_with("its state is newer"), has_lost_offsets);
  }
  pause(cluster);
  CAF_REQUIRE(cluster.admin.commit_offsets("a", {{"in", {{partition_id{0}, offset{2}}}}}));
  cluster.place([](auto& actor) { actor.paused = false; });
  cluster.write("in", {{"x", ""}});
  CAF_REQUIRE(cluster.commits(3));
  CAF_CHECK_EQUAL(cluster.contents("out"), (lines{"x=1", "x=2", "x=3"}));
}

CAF_TEST(an actor keeps its state when it returns to an earlier input) {
  shop cluster;
  cluster.actor.guarantee = metadata::actor_guarantee::exactly_once;
  for (const auto* topic : {"in", "dead", "in"}) {
    cluster.write(topic, {{"x", ""}});
    cluster.place([&](auto& actor) { actor.inputs = {topic}; });
    cluster.advance(3s);
  }
  CAF_CHECK_EQUAL(cluster.contents("out"), (lines{"x=1", "x=2", "x=3"}));
  CAF_CHECK_EQUAL(problems(cluster), "");
}

CAF_TEST(an actor without inputs notices a deleted changelog too) {
  struct counting_starts {
    void start(context& context) {
      auto& starts = context.store<int, int>("starts");
      starts.put(0, starts.get(0).value_or(0) + 1);
    }
  };
  shop cluster{{counting_starts{}}};
  cluster.place([](auto& actor) { actor.inputs.clear(); });
  CAF_REQUIRE(cluster.reaches(instance_state::running));
  cluster.advance(500ms);
  CAF_REQUIRE(cluster.admin.delete_topic("a-changelog"));
  CAF_REQUIRE(cluster.reaches(instance_state::failed));
  cluster.place([](auto& actor) { ++actor.restart_epoch; });
  cluster.advance(2s);
  CAF_CHECK(cluster.instances("a").at(0).is_state_lost);
  reset(cluster, admin_requests::start_point{});
  CAF_REQUIRE(cluster.reaches(instance_state::running));
  cluster.advance(500ms);
  CAF_CHECK_EQUAL(cluster.contents("a-changelog"), lines{"starts/0=1"});
}

CAF_TEST(a job ends when its state is lost and can be reset by its name) {
  shop cluster;
  cluster.write("in", {{"x", ""}});
  auto first = cluster.client().run(cluster.actor, counting{});
  CAF_REQUIRE(cluster.commits(1) && first.stop());
  CAF_REQUIRE(cluster.admin.delete_topic("a-changelog"));
  auto outcome = cluster.client().run(cluster.actor, counting{}).wait(1min);
  CAF_CHECK(!outcome && outcome.error().detail.starts_with("the state is lost"));
  reset(cluster, admin_requests::start_point{admin_requests::start_point::kind::beginning});
  auto second = cluster.client().run(cluster.actor, counting{});
  CAF_CHECK(cluster.commits(1));
}

CAF_TEST(a job without offsets does not apply its input twice) {
  for (const std::string remedy : {"offsets", "empty stores", "retention"}) {
    shop cluster;
    cluster.write("in", {{"x", ""}});
    auto first = cluster.client().run(cluster.actor, counting{});
    CAF_REQUIRE(cluster.commits(1) && first.stop());
    cluster.advance(1s);
    CAF_REQUIRE(cluster.admin.delete_group("a"));
    cluster.write("in", {{"x", ""}});
    for (int attempt = 0; attempt < 2; ++attempt) {
      const auto outcome = cluster.client().run(cluster.actor, counting{}).wait(1min);
      CAF_REQUIRE(!outcome && outcome.error().detail.starts_with("its offsets have expired"));
    }
    if (remedy == "offsets")
      CAF_REQUIRE(cluster.admin.commit_offsets("a", {{"in", {{partition_id{0}, offset{1}}}}}));
    else if (remedy == "retention")
      CAF_REQUIRE(cluster.admin.delete_records("in", {{partition_id{0}, offset{1}}}));
    else
      CAF_REQUIRE(cluster.admin.delete_topic("a-changelog"));
    auto second = cluster.client().run(cluster.actor, counting{});
    CAF_REQUIRE(cluster.commits(2));
    CAF_CHECK_EQUAL(cluster.contents("out").back(), "x=2");
  }
}

CAF_TEST(each input of an actor with state needs an offset whatever its timestamps are) {
  shop cluster;
  cluster.actor.inputs = {"in", "dead"};
  producer writer{cluster.client()};
  const auto ahead_ms = cluster.client().access().clock->wall().value() + 600'000;
  for (const auto& topic : cluster.actor.inputs)
    writer.send(topic, {.key = "x", .value = "", .timestamp = ahead_ms});
  cluster.place();
  CAF_REQUIRE(cluster.run_until([&] { return cluster.contents("out").size() == 2; }));
  pause(cluster);
  CAF_REQUIRE(cluster.admin.delete_group("a"));
  for (const auto& topic : lines{"in", "dead"}) {
    cluster.place([](auto& actor) { actor.paused = false; });
    CAF_REQUIRE(cluster.reaches(instance_state::failed) && cluster.reports("-t " + topic));
    pause(cluster);
    CAF_REQUIRE(cluster.admin.commit_offsets("a", {{topic, {{partition_id{0}, offset{1}}}}}));
  }
  cluster.place([](auto& actor) { actor.paused = false; });
  cluster.write("in", {{"x", ""}});
  CAF_REQUIRE(cluster.commits(2));
  CAF_CHECK_EQUAL(cluster.contents("out"), (lines{"x=1", "x=2", "x=3"}));
}

CAF_TEST(an actor keeps its state when its input is created again) {
  shop cluster;
  cluster.place();
  cluster.write("in", {{"x", ""}, {"x", ""}});
  CAF_REQUIRE(cluster.commits(2));
  pause(cluster);
  CAF_REQUIRE(cluster.admin.delete_topic("in"));
  cluster.advance(1s);
  CAF_REQUIRE(cluster.admin.create_topic({.name = "in", .partitions = 1}));
  cluster.write("in", {{"x", ""}});
  cluster.place([](auto& actor) { actor.paused = false; });
  CAF_REQUIRE(cluster.commits(1));
  CAF_CHECK_EQUAL(cluster.contents("out").back(), "x=3");
}

CAF_TEST(a job keeps its state when it gets another input) {
  shop cluster;
  for (const auto* topic : {"in", "dead"})
    cluster.write(topic, {{"x", ""}});
  auto first = cluster.client().run(cluster.actor, counting{});
  CAF_REQUIRE(cluster.commits(1) && first.stop());
  cluster.actor.inputs = {"dead"};
  auto second = cluster.client().run(cluster.actor, counting{});
  cluster.advance(3s);
  CAF_CHECK_EQUAL(cluster.contents("out"), (lines{"x=1", "x=2"}));
}

CAF_TEST(input that is deleted unread is reported and older deletions are not ) {
  for (std::int64_t start : {0, 2}) {
    shop cluster;
    cluster.write("in", numbered(static_cast<int>(start)));
    CAF_REQUIRE(cluster.admin.delete_records("in", {{partition_id{0}, offset{start}}}));
    cluster.place([](auto& actor) { actor.on_gap = metadata::actor_on_gap::proceed; });
    CAF_REQUIRE(cluster.reaches(instance_state::running));
    CAF_CHECK_EQUAL(problems(cluster), "");
    pause(cluster);
    cluster.write("in", numbered(4));
    CAF_REQUIRE(cluster.admin.delete_records("in", {{partition_id{0}, offset{start + 3}}}));
    cluster.place([](auto& actor) { actor.paused = false; });
    CAF_CHECK(cluster.reports("offsets " + encoded(start) + " to " + encoded(start + 2) + " were deleted unread"));
    CAF_CHECK(cluster.commits(start + 4) && cluster.instances("a").at(0).input_gaps == 1);
    CAF_CHECK(problems(cluster).starts_with("actor a: instance 0 has missed input"));
    CAF_REQUIRE(cluster.admin.delete_topic("in"));
    CAF_CHECK(problems(cluster).starts_with("actor a: cannot continue: topic 'in' does not exist"));
  }
}

CAF_TEST(an actor stops at a gap until it is skipped) {
  for (const std::int64_t start : {0, 2}) {
    shop cluster;
    cluster.write("in", numbered(static_cast<int>(start)));
    CAF_REQUIRE(cluster.admin.delete_records("in", {{partition_id{0}, offset{start}}}));
    cluster.write("in", {{"first", "boom"}, {"lost", ""}, {"kept", ""}}); // it is stuck before it has handled anything
    cluster.place();
    CAF_REQUIRE(cluster.reports("exploded"));
    cluster.advance(5s);
    pause(cluster);
    CAF_REQUIRE(cluster.admin.delete_records("in", {{partition_id{0}, offset{start + 2}}}));
    cluster.place([](auto& actor) { actor.paused = false; });
    CAF_REQUIRE(cluster.reaches(instance_state::failed));
    CAF_CHECK(cluster.reports("offsets " + encoded(start) + " to " + encoded(start + 1)
                              + " were deleted unread; to continue without them, run `troupe actor skip a`"));
    CAF_CHECK_EQUAL(cluster.committed(), start);
    const auto gaps = admin_requests::records_to_skip(cluster.admin, "a", {}).value();
    CAF_REQUIRE(admin_requests::skip_records(cluster.admin, "a", gaps));
    CAF_CHECK(cluster.commits(start + 3));
    CAF_CHECK_EQUAL(cluster.contents("out").back(), "kept=1");
    CAF_CHECK_EQUAL(problems(cluster), "");
  }
}

CAF_TEST(an actor stops at a gap in a partition that was added during its pause) {
  shop cluster{{.handler = ignoring{}}};
  cluster.write("in", numbered(1));
  cluster.place();
  CAF_REQUIRE(cluster.commits(1));
  pause(cluster);
  CAF_REQUIRE(cluster.admin.create_partitions({{"in", 2}}));
  producer writer{cluster.client()};
  for (const auto* value : {"lost", "lost", "kept"})
    writer.send("in", {.key = "x", .value = value, .partition = 1});
  CAF_REQUIRE(writer.flush());
  CAF_REQUIRE(cluster.admin.delete_records("in", {{partition_id{1}, offset{2}}}));
  cluster.place([](auto& actor) { actor.paused = false; });
  CAF_REQUIRE(cluster.run_until([&] {
    const auto instances = cluster.instances("a");
    return instances.size() == 2 && instances[1].state == instance_state::failed;
  }));
  CAF_CHECK(cluster.instances("a")[1].last_error.contains("offsets 0 to 1 were deleted unread"));
}

CAF_TEST(a job ends at a gap and continues after a skip) {
  shop cluster;
  cluster.write("in", numbered(1));
  {
    const auto first = cluster.client().run(cluster.actor, counting{});
    CAF_REQUIRE(cluster.commits(1));
  }
  cluster.write("in", numbered(3));
  CAF_REQUIRE(cluster.admin.delete_records("in", {{partition_id{0}, offset{3}}}));
  const auto outcome = cluster.client().run(cluster.actor, counting{}).wait(1min);
  CAF_REQUIRE(!outcome && outcome.error() == errc::offset_out_of_range);
  const auto gaps = admin_requests::records_to_skip(cluster.admin, "a", {}).value();
  CAF_REQUIRE(admin_requests::skip_records(cluster.admin, "a", gaps));
  const auto again = cluster.client().run(cluster.actor, counting{});
  CAF_CHECK(cluster.commits(4));
}

CAF_TEST(deleting what was read is no gap even if it ends with a transaction marker) {
  shop cluster;
  cluster.define({.name = "before", .type = "tested", .inputs = {"in"}, .outputs = {"out"}});
  cluster.define({.name = "a", .type = "copy", .inputs = {"out"}, .outputs = {"dead"}});
  cluster.actor = admin_requests::find_actor(cluster.admin, "a").value();
  cluster.write("in", numbered(3));
  CAF_REQUIRE(cluster.run_until([&] { return cluster.contents("dead").size() == 3; }));
  cluster.advance(2s);
  pause(cluster);
  CAF_REQUIRE(cluster.admin.delete_records("out", cluster.admin.list_offsets("out", admin_client::latest).value()));
  cluster.place([](auto& actor) { actor.paused = false; });
  cluster.write("in", numbered(1));
  CAF_CHECK(cluster.run_until([&] { return cluster.contents("dead").size() == 4; }));
}

CAF_TEST(a full store recovers once its timer has expired entries) {
  for (const auto& type : {handler_type{expiring{}}, handler_type{expiring_with_flush{}}}) {
    shop cluster{{type}};
    cluster.write("in", numbered(15));
    cluster.place([](auto& actor) {
      actor.store = actor_store::memory, actor.store_max_bytes = 1'300, actor.dead_letter_topic = "dead";
    });
    CAF_CHECK(cluster.reports("store 'seen' is full"));
    cluster.advance(45s);
    CAF_CHECK(cluster.committed() == 15 && cluster.contents("dead").empty());
  }
}

CAF_TEST(start and flush need no context) {
  struct plain {
    std::string* calls;
    void start() { *calls += "s"; }
    void operator()(const message&) { *calls += "r"; }
    void flush() const { *calls += "f"; }
  };
  std::string calls;
  shop cluster;
  cluster.write("in", numbered(2));
  CAF_CHECK(cluster.client().consume({.group = "a", .topics = {"in"}, .until_end = true}, plain{&calls}).wait(1min));
  CAF_CHECK_EQUAL(std::exchange(calls, {}), "srrf");
  auto placed = cluster.client().run({.name = "b", .inputs = {"in"}}, plain{&calls});
  CAF_CHECK(cluster.run_until([&] { return calls == "srrf"; }));
}

CAF_TEST(backlogs are merged by timestamp) {
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    std::vector<std::int64_t> times;
    shop cluster{
        {.handler = [&](const message& input) { times.push_back(input.timestamp()); }, .partitions = 2, .seed = seed}};
    producer writer{cluster.client()};
    const std::string large(300'000, 'x'); // more than the consumer's credit lies ahead of the other input
    for (std::int64_t time = 1; time <= 60; ++time)
      writer.send(time > 40 || time % 3 == 0 ? "in" : "dead",
                  {.value = time > 40 ? large : "", .timestamp = time, .partition = time > 40});
    CAF_REQUIRE(writer.flush());
    cluster.place([](auto& actor) { actor.inputs = {"in", "dead"}, actor.placement = actor_placement::singleton; });
    CAF_REQUIRE(cluster.run_until([&] { return times.size() == 60; }, 5s));
    CAF_CHECK(std::ranges::is_sorted(times));
    CAF_CHECK(cluster.commits(33));
  }
}

CAF_TEST(a stream finds the rows of a table that was written before it) {
  auto join = [](const message& input, context& context) {
    auto& rows = context.store<std::string, bool>("rows");
    if (input.topic() == "dead")
      rows.put(input.key(), true);
    else
      context.send("out", "found", rows.get(input.key()).has_value());
  };
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    shop cluster{{join, "{count = 3}", 1, seed}};
    cluster.write("dead", numbered(100));
    cluster.advance(10ms);
    cluster.write("in", numbered(100));
    cluster.place([](auto& actor) { actor.inputs = {"in", "dead"}, actor.guarantee = actor_guarantee::exactly_once; });
    CAF_REQUIRE(cluster.commits(100));
    CAF_CHECK_EQUAL(cluster.contents("out"), lines(100, "found=true"));
  }
}

CAF_TEST(the instances that follow a singleton wait for a rescale) {
  shop cluster{{.partitions = 2}};
  cluster.place([](auto& actor) { actor.placement = actor_placement::singleton; });
  cluster.write("in", numbered(8));
  CAF_REQUIRE(cluster.commits(8));
  cluster.place([](auto& actor) { actor.placement = actor_placement::spread; });
  CAF_REQUIRE(cluster.reports("run `troupe actor rescale a`"));
  CAF_REQUIRE(operations::rescale_actor(cluster.admin, "a", {.moved_stores = {"counts"}}));
  cluster.write("in", numbered(8));
  CAF_CHECK(cluster.run_until([&] { return cluster.records("out").size() == 16; }));
  CAF_CHECK_EQUAL(std::ranges::count_if(cluster.records("out"), [](const auto& one) { return one.value() == "2"; }), 8);
  CAF_CHECK(cluster.reaches(instance_state::running, 2));
}
