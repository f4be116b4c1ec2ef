#define CAF_SUITE progress
#include "caf/test/unit_test.hpp"

#include "actors/operations/actor/actor_moves.hpp"
#include "runtime/worker/placement/homes.hpp"
#include "tests/integration/worker/meter.hpp"

#include <troupe/blocking.hpp>
#include <troupe/test_handler.hpp>
#include <troupe/transactional_producer.hpp>

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

int windowed(shop& cluster) {
  int sum = 0;
  for (const auto& one : cluster.records("out"))
    sum += one.value<int>();
  return sum;
}

/// A key with these homes among two and among three instances.
std::string key_at(int of_two, int of_three) {
  std::string key = "k";
  while (worker::home_of(key, 2) != of_two || worker::home_of(key, 3) != of_three)
    key += "k";
  return key;
}

/// Runs `meanwhile` while a transaction is open in partition 0 of "in".
void behind_transaction(shop& cluster, const std::function<void()>& meanwhile) {
  const auto& access = cluster.client().access();
  const auto other =
      client::spawn_transactional_producer(access.system(), access, {.topic = "in"}, {"other", 300'000}).value();
  auto record = client::make_record("other", "window");
  record.partition = partition_id{0};
  caf::anon_send(other, client::send_records{0, {record}});
  CAF_REQUIRE(client::ask<client::producer_flushed>(access, other, client::flush_producer{}));
  meanwhile();
  CAF_REQUIRE(client::ask<client::producer_closed>(access, other, client::close_producer{}));
}

} // namespace

CAF_TEST(records behind an open transaction count in their windows) {
  for (const std::string_view layout : {"one partition", "forwarding", "singleton"}) {
    metering cluster{layout == "one partition" ? 1 : 2};
    if (layout == "singleton")
      cluster.actor.placement = metadata::actor_placement::singleton;
    cluster.place();
    producer writer{cluster.client()};
    auto use = [&](int times) {
      for (; times > 0; --times, cluster.advance(2s))
        for (const auto partition : {0, layout == "one partition" ? 0 : 1})
          writer.send("in", {.key = "ada", .value = "window", .partition = partition});
    };
    use(1);
    behind_transaction(cluster, [&] { use(9); });
    cluster.advance(20s);
    CAF_CHECK_EQUAL(windowed(cluster), 20);
  }
}

CAF_TEST(a timer waits for a transaction of more than a minute) {
  metering cluster;
  cluster.place();
  CAF_REQUIRE(cluster.client().ask("a", "ada", "timer"));
  behind_transaction(cluster, [&] {
    cluster.write("in", {{"ada", "delete"}, {"bob", "timer"}});
    cluster.advance(65s);
  });
  cluster.advance(5s);
  CAF_CHECK_EQUAL(cluster.contents("out"), lines{"bob=timer"});
}

CAF_TEST(neither restarts nor asks keep an idle window open) {
  metering cluster;
  cluster.advance(std::chrono::milliseconds{10'000 - cluster.wall_ms() % 10'000});
  cluster.write("in", {{"ada", "window"}});
  for (int seconds = 3; seconds <= 15; seconds += 3) {
    cluster.place([](auto& actor) { ++actor.restart_epoch; });
    cluster.advance(3s);
    if (seconds != 12)
      CAF_CHECK_EQUAL(cluster.deliveries("ada"), seconds / 12);
  }
}

CAF_TEST(a stop that waits for a hanging call does not halt the other instances) {
  metering cluster{2};
  cluster.write("in", {{key_at(0, 0), "hang"}, {key_at(1, 1), "window"}});
  for (int restarts = 0; restarts < 6; ++restarts) {
    cluster.place([](auto& actor) { ++actor.restart_epoch; });
    cluster.advance(restarts == 0 ? 1s : 3s);
  }
  CAF_CHECK_EQUAL(windowed(cluster), 1);
}

CAF_TEST(such a stop does not halt the instances of other nodes either) {
  for (int hanging = 0; hanging < 3; ++hanging) {
    metering cluster{3, "{count = 1}, {roles = 'worker'}"};
    cluster.place();
    cluster.write("in", {{key_at(0, hanging), "hang"}});
    cluster.advance(5s);
    for (int restarts = 0; restarts < 3; ++restarts) {
      cluster.place([](auto& actor) { ++actor.restart_epoch; });
      cluster.advance(1s);
      CAF_CHECK_EQUAL(std::ranges::count(cluster.instances("a"), instance_state::running,
                                         [](const auto& one) { return one.state; }),
                      3);
      cluster.advance(4s);
    }
  }
}

CAF_TEST(a stopping instance fires no timer that an added partition may cancel) {
  for (const std::string timer : {"timer", "event"}) {
    metering cluster;
    cluster.place();
    CAF_REQUIRE(cluster.client().ask("a", key_at(0, 0), "hang"));
    cluster.write("in", {{key_at(1, 1), timer}});
    cluster.advance(100ms);
    CAF_REQUIRE(cluster.admin.create_partitions({{"in", 2}}));
    cluster.advance(100ms);
    producer writer{cluster.client()};
    writer.send("in", {.key = key_at(1, 1), .value = "delete", .partition = 1});
    cluster.advance(1'500ms);
    cluster.write("in", {{key_at(0, 0), "record"}});
    CAF_REQUIRE(operations::rescale_actor(cluster.admin, "a", {2}));
    cluster.advance(5s);
    CAF_CHECK_EQUAL(cluster.contents("out"), lines{key_at(0, 0) + "=record"});
  }
}

CAF_TEST(the watermark waits for the backlog of a rescale that holds the first window) {
  metering cluster{2};
  cluster.place();
  CAF_REQUIRE(cluster.reaches(instance_state::running, 2));
  cluster.place([](auto& actor) { actor.paused = true; });
  cluster.advance(1s);
  cluster.write("in", {{key_at(0, 1), "window"}});
  cluster.advance(13s);
  cluster.write("in", {{key_at(1, 1), "window"}});
  CAF_REQUIRE(operations::rescale_actor(cluster.admin, "a", {3}));
  cluster.place([](auto& actor) { actor.paused = false; });
  cluster.advance(20s);
  CAF_CHECK_EQUAL(windowed(cluster), 2);
}

CAF_TEST(an ask moves the watermark only if it is an event) {
  auto meters = testing::test_handler::entity<meter>();
  for (const auto time_ms : {1'000, 2'000}) {
    meters.handle("tested", {.key = "ada", .value = "window", .timestamp = time_ms});
    CAF_CHECK(meters.ask("ada", "read") == "0");
  }
  meters.ask("bob", "window");
  CAF_CHECK(meters.ask("ada", "read") == "1" && meters.sent("out").at(0).value() == "2");
  meters.advance(12s);
  CAF_CHECK(meters.sent("out").at(0).key() == "bob");
}

CAF_TEST(an idempotency key outlasts a pause and a blocked record) {
  for (const auto is_paused : {true, false}) {
    metering cluster;
    cluster.set_trouble("throws");
    CAF_REQUIRE(cluster.client().ask("a", "ada", "record", {.idempotency_key = "once"}));
    cluster.place([&](auto& actor) { actor.paused = is_paused; });
    cluster.write("in", {{"bad", "record"}});
    CAF_REQUIRE(cluster.client().tell("a", "ada", "record", {.idempotency_key = "once"}));
    cluster.advance(90s);
    cluster.actor.paused = false;
    cluster.set_trouble("none");
    CAF_CHECK_EQUAL(cluster.deliveries("ada"), 1);
    cluster.advance(2s);
    CAF_CHECK_EQUAL(cluster.client().ask("a", "ada", "record", {.idempotency_key = "once"}).value(), "2");
  }
}

CAF_TEST(a record that waits for room among the idempotency keys does not keep them from expiring) {
  metering cluster;
  cluster.place([](auto& actor) { actor.store = actor_store::memory, actor.store_max_bytes = 1'024; });
  producer writer{cluster.client()};
  for (int i = 0; i < 25; ++i)
    writer.send("in", {"ada", "record", {{idempotency_header, std::string(700, 'k') + std::to_string(i)}}});
  CAF_REQUIRE(cluster.reports("16 times store_max_bytes"));
  CAF_CHECK(cluster.commits(25));
}
