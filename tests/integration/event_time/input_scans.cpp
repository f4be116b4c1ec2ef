// What a scan of the timestamps waits for, and how it fails.
#define CAF_SUITE input_scans
#include "caf/test/unit_test.hpp"

#include "runtime/worker/time/input_order.hpp"
#include "tests/integration/event_time/backlog_cluster.hpp"

#include <troupe/blocking.hpp>
#include <troupe/transactional_producer.hpp>

#include <caf/scheduler/test_coordinator.hpp>

using namespace std::string_view_literals;
using namespace troupe;
using namespace troupe::test::backlog;

namespace {

/// Two keys are silent at the same time, so the order of the outputs shows whether a scan has fired their timers.
void add_two_silences(backlog_cluster& cluster, const lines& keys) {
  cluster.add(keys[0], 31 * minute_ms);
  cluster.add(keys[1], 30 * minute_ms);
  cluster.add(keys[0], 2 * minute_ms);
  cluster.add(keys[1], minute_ms);
  cluster.flush();
}

lines key_by_key(const lines& keys) {
  return {keys[0] + " silent", keys[0] + " back", keys[1] + " silent", keys[1] + " back"};
}

/// Runs the cluster until a scan is about to run.
caf::actor_addr next_scan(backlog_cluster& cluster) {
  const auto& access = cluster.client().access();
  const auto& jobs = dynamic_cast<caf::scheduler::test_coordinator&>(access.system().scheduler()).jobs;
  caf::actor_addr scan;
  auto is_found = [&] {
    for (auto* job : jobs)
      if (auto* actor = dynamic_cast<caf::scheduled_actor*>(job); actor != nullptr && actor->name() == "actor_scan"sv)
        scan = actor->address();
    return scan != nullptr;
  };
  access.run_until(is_found, 10s);
  CAF_REQUIRE(scan != nullptr);
  return scan;
}

/// Each record leaves a timer that is due a millisecond later.
actor_definition actor_with_live_timers(std::int64_t commit_interval_ms) {
  auto actor = script_actor("a", {"in"}, {}, R"(
function handle(record, state) assert(record.value ~= "bad") troupe.schedule_at("t", record.timestamp + 1) end
function expired(timer, state) end)");
  actor.wait_for_upstream = true;
  actor.commit_interval_ms = commit_interval_ms;
  actor.restart = metadata::actor_restart::never;
  return actor;
}

/// Writes two records to each partition every 20 ms, the second one just after the timer of the first.
/// Returns the most records that instance 0 was behind.
std::int64_t greatest_lag(backlog_cluster& cluster, const lines& keys) {
  auto handled = [&] { return static_cast<std::int64_t>(cluster.instances("a").at(0).handled); };
  std::int64_t greatest = 0;
  auto written = handled();
  const auto first_age_ms = cluster.start_ms - cluster.wall_ms();
  const auto began = cluster.now();
  for (int round = 0; round < 150; ++round) {
    const auto age_ms = first_age_ms - (cluster.now() - began).count();
    for (const std::int32_t partition : {0, 1})
      for (const std::int64_t earlier_ms : {2, 0})
        cluster.add(keys.at(static_cast<std::size_t>(partition)), age_ms + earlier_ms, partition);
    written += 2;
    cluster.flush();
    cluster.advance(20ms);
    greatest = std::max(greatest, written - handled());
  }
  return greatest;
}

/// The records of one second, which covers the 250 ms between the reports of the status.
constexpr std::int64_t live_lag_max = 100;

} // namespace

CAF_TEST(timers wait for the end of a backlog that cannot be scanned) {
  backlog_cluster cluster;
  cluster.add("a", 14 * minute_ms);
  cluster.add("b", minute_ms);
  cluster.flush();
  const auto& access = cluster.client().access();
  const auto other =
      client::spawn_transactional_producer(access.system(), access, {.topic = "in"}, {"other", 5 * minute_ms}).value();
  auto answer = client::make_record("a", "{}");
  answer.timestamp = timestamp_ms{cluster.start_ms - 5 * minute_ms};
  caf::anon_send(other, client::send_records{0, {answer}});
  CAF_REQUIRE(client::ask<client::producer_flushed>(access, other, client::flush_producer{}));
  cluster.define(script_actor("silence", {"in"}, {"out"}, silence_script));
  cluster.advance(2s);
  CAF_CHECK_EQUAL(cluster.instances("silence").at(0).handled, 2U);
  CAF_REQUIRE(client::ask<client::transaction_result>(access, other, client::commit_transaction{}));
  cluster.settle();
  CAF_CHECK_EQUAL(cluster.instances("silence").at(0).handled, 3U);
  CAF_CHECK_EQUAL(cluster.values("out"), lines{});
  caf::anon_send_exit(other, caf::exit_reason::user_shutdown);
}

CAF_TEST(the round of one import does not let a timeout overtake an answer of the next) {
  for (const std::int32_t partitions : {1, 2})
    for (const auto waits_for_upstream : {false, true}) {
      backlog_cluster cluster{{.in = ", partitions = " + encoded(partitions)}};
      auto silence = script_actor("silence", {"in"}, {"out"}, silence_script);
      silence.wait_for_upstream = waits_for_upstream;
      cluster.define(silence);
      const auto keys = keys_of_instance(0, 5);
      cluster.add(keys[0], hour_ms); // its timer needs a round
      cluster.settle();
      auto import = [&](const std::string& key) {
        cluster.add(key, 14 * minute_ms);
        cluster.add(keys[1], minute_ms);
        cluster.add(key, 5 * minute_ms);
        cluster.flush();
        cluster.advance(1s);
      };
      // The first import is written between two open transactions, so its scan and its round wait for the later one.
      const auto& access = cluster.client().access();
      auto begin_transaction = [&](const std::string& id) {
        const auto other =
            client::spawn_transactional_producer(access.system(), access, {.topic = "in"}, {id, 5 * minute_ms}).value();
        auto record = client::make_record(keys[2], "{}");
        record.timestamp = timestamp_ms{cluster.start_ms - 6 * minute_ms};
        caf::anon_send(other, client::send_records{0, {record}});
        CAF_REQUIRE(client::ask<client::producer_flushed>(access, other, client::flush_producer{}));
        return other;
      };
      auto commit = [&](const auto& other) {
        CAF_REQUIRE(client::ask<client::transaction_result>(access, other, client::commit_transaction{}));
        caf::anon_send_exit(other, caf::exit_reason::user_shutdown);
        cluster.advance(1s);
      };
      const auto earlier = begin_transaction("earlier");
      import(keys[3]);
      const auto later = begin_transaction("later");
      commit(earlier);
      import(keys[4]);
      commit(later);
      cluster.settle();
      CAF_CHECK_EQUAL(cluster.values("out"), lines{keys[0] + " silent"});
    }
}

CAF_TEST(the summary of a scan is exact for few records and never too late for many) {
  using worker::input_order;
  using worker::wall_instant;
  const input_order::lane_key lane{{"in", partition_id{0}}};
  for (const std::size_t count : {std::size_t{1'000}, 3 * input_order::minima_max}) {
    std::vector<std::int64_t> times;
    input_order order;
    for (std::int64_t at = 0; times.size() < count; ++at) {
      times.push_back(10 * at - (at % 97 == 96 ? 55 : 0));
      order.add(lane, offset{at}, wall_instant{times.back()});
    }
    CAF_CHECK_LESS_OR_EQUAL(order.size(), input_order::minima_max);
    CAF_CHECK(!order.earliest_from(lane, offset{0}, wall_instant{0}));
    order.extent_of(lane.input).covered = offset{std::ssize(times)};
    auto minima = times;
    for (auto index = count - 1; index > 0; --index)
      minima[index - 1] = std::min(minima[index - 1], minima[index]);
    std::set<std::int64_t> errors_ms;
    for (std::size_t index = 0; index < count; ++index) {
      const auto found =
          order.earliest_from(lane, offset{static_cast<std::int64_t>(index)}, wall_instant{times[index]});
      errors_ms.insert(minima[index] - found.value().value());
    }
    CAF_CHECK_EQUAL(*errors_ms.begin(), 0);
    CAF_CHECK_LESS_OR_EQUAL(*errors_ms.rbegin(), count < input_order::minima_max ? 0 : 200);
  }
}

CAF_TEST(no record waits for a scan that finds an input unavailable) {
  backlog_cluster cluster{{.node = "node = [{count = 3}]", .in = ", partitions = 2, replication_factor = 1"}};
  const auto partitions = cluster.admin.describe_topic("in").value().partitions;
  const auto running = "n" + encoded(partitions.at(0).leader);
  const auto lost = "n" + encoded(partitions.at(1).leader);
  CAF_REQUIRE_NOT_EQUAL(running, lost);
  auto silence = script_actor("silence", {"in"}, {"out"}, silence_script);
  silence.nodes = {running};
  cluster.define(silence);
  const auto keys = keys_of_instance(0, 3);
  cluster.add(keys[2], 0); // only the first record waits for the other instance
  cluster.settle();
  cluster.stop(lost);
  cluster.advance(15s);
  add_two_silences(cluster, keys);
  cluster.advance(5s);
  CAF_CHECK_EQUAL(cluster.values("out"), key_by_key(keys));
}

CAF_TEST(an instance goes on if its scan is killed) {
  backlog_cluster cluster;
  cluster.define(script_actor("silence", {"in"}, {"out"}, silence_script));
  cluster.advance(5s);
  add_two_silences(cluster, {"a", "b"});
  caf::anon_send_exit(next_scan(cluster), caf::exit_reason::kill);
  cluster.settle();
  CAF_CHECK_EQUAL(cluster.values("out"), key_by_key({"a", "b"}));
}

CAF_TEST(a scan behind an open transaction holds no record and ends with its instance) {
  backlog_cluster cluster;
  auto silence = script_actor("silence", {"in"}, {"out"}, silence_script);
  add_two_silences(cluster, {"a", "b"});
  const auto& access = cluster.client().access();
  const auto other =
      client::spawn_transactional_producer(access.system(), access, {.topic = "in"}, {"other", 5 * minute_ms}).value();
  caf::anon_send(other, client::send_records{0, {client::make_record("c", "{}")}}); // it stays open
  CAF_REQUIRE(client::ask<client::producer_flushed>(access, other, client::flush_producer{}));
  cluster.define(silence);
  const auto scan = next_scan(cluster);
  const auto has_ended = std::make_shared<bool>(false);
  caf::actor_cast<caf::actor>(scan)->attach_functor([has_ended] { *has_ended = true; });
  cluster.advance(1s);
  CAF_CHECK(!*has_ended);
  CAF_CHECK_EQUAL(cluster.values("out"), key_by_key({"a", "b"}));
  ++silence.restart_epoch;
  cluster.define(silence);
  cluster.advance(2s);
  CAF_CHECK(*has_ended);
  caf::anon_send_exit(other, caf::exit_reason::user_shutdown);
}

CAF_TEST(live timers do not wait for an instance that has failed) {
  backlog_cluster cluster{{.in = ", partitions = 2"}};
  cluster.define(actor_with_live_timers(100));
  const lines keys{keys_of_instance(0, 1)[0], keys_of_instance(1, 1)[0]};
  cluster.add(keys[0], 0);
  cluster.writer.send("in", {.key = keys[1], .value = "bad", .partition = 1});
  cluster.flush();
  cluster.advance(5s);
  CAF_REQUIRE(cluster.instances("a").at(1).state == instance_state::failed);
  CAF_CHECK_LESS_OR_EQUAL(greatest_lag(cluster, keys), live_lag_max);
}

CAF_TEST(live timers do not wait for the commit interval) {
  for (const auto forwards : {false, true}) {
    backlog_cluster cluster{{.in = ", partitions = 2"}};
    cluster.define(actor_with_live_timers(30'000));
    const lines keys{keys_of_instance(0, 1)[0], keys_of_instance(1, 1)[0]};
    if (forwards) { // each instance then waits for the commits of the other
      cluster.add(keys[0], 0, 1);
      cluster.add(keys[1], 0, 0);
      cluster.flush();
    }
    cluster.advance(70s);
    CAF_CHECK_LESS_OR_EQUAL(greatest_lag(cluster, keys), live_lag_max);
  }
}
