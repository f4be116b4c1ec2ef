#define CAF_SUITE write_caching
#include "caf/test/unit_test.hpp"

#include "tests/unit/runtime/metadata/helpers.hpp"

using namespace troupe;
using namespace troupe::metadata;

namespace {

struct caching : controller_fixture {
  caching() {
    for (int n : {1, 2, 3})
      add_broker(n);
    spread("t", {1, 2, 3}, {{"write.caching", "true"}});
    spread("synced", {1, 2, 3});
  }

  register_broker next_process(int node, bool storage_kept = true) {
    return {node_id{node}, broker_incarnation{++processes}, {{"kafka", "127.0.0.1", 9092}}, {}, true, {}, storage_kept};
  }
  void restart_unclean(int node) {
    run<register_broker_reply>(register_unsynced_broker{next_process(node), {image().find_topic("t")->id}});
    unfence(node);
  }
  /// Broker 3 is the last in the ISR, and broker 2 is eligible.
  void lose_all() {
    for (int n : {1, 2, 3})
      fence(n);
  }

  void report(int node, int last_epoch, std::int64_t end, std::int64_t at_ms = 0) {
    now_ms = at_ms;
    CAF_CHECK(report_log("t", node, last_epoch, end) == errc::none);
  }

  std::uint64_t processes = 1;
};

/// Brokers 2 and 3 were the last in the ISR, and are back without their caches.
struct comparing : caching {
  comparing() {
    lose_all();
    restart_unclean(2);
    restart_unclean(3);
  }
};

topic_defaults caching_by_default() { return topic_defaults::make({{{"write.caching", "true"}}, {}}).value(); }

} // namespace

CAF_TEST(flush options alone do not turn caching on) {
  auto options = topic_defaults{}.resolve({{"flush.ms", "5000"}, {"flush.bytes", "100"}});
  CAF_CHECK(!options.write_caching);
  CAF_CHECK_EQUAL(topic_defaults{}.resolve({{"write.caching", "TRUE"}}).flush_ms, 1'000);
  CAF_CHECK_EQUAL(caching_by_default().resolve({{"flush.ms", "70"}}).flush_ms, 70);
}

CAF_TEST(the node default leaves internal topics and changelogs synced) {
  auto defaults = caching_by_default();
  CAF_CHECK(defaults.resolve({}, no_broker_overrides(), "orders").write_caching);
  for (const auto* name : {"__consumer_offsets", "__transaction_state", "_schemas", "a-changelog", "a-repartition"}) {
    CAF_CHECK(!defaults.resolve({}, no_broker_overrides(), name).write_caching);
    auto shown = defaults.describe({}, 3, no_broker_overrides(), name).back();
    CAF_CHECK(shown.option->name == "write.caching" && shown.value == "false");
  }
}

CAF_TEST_FIXTURE_SCOPE(caching_tests, caching)

CAF_TEST(a changelog cannot be made to cache) {
  CAF_CHECK(spread("a-changelog", {1}, {{"write.caching", "true"}}).what == errc::invalid_config);
  CAF_CHECK(spread("a-changelog", {1}, {{"write.caching", "false"}}).what == errc::none);
}

CAF_TEST(an unclean replica waits for one that has everything) {
  lose_all();
  restart_unclean(3);
  CAF_CHECK(first("t").leader == no_leader && first("t").elr == nodes({2}) && first("t").unsynced == nodes({3}));
  CAF_CHECK(first("synced").leader == node_id{3});
  CAF_CHECK(*decode_snapshot(encode_snapshot(image()).view()).value() == image());
  unfence(2);
  CAF_CHECK(first("t").leader == node_id{2});
  CAF_CHECK(alter("t", {2, 3}).what.code == errc::none);
  CAF_CHECK(first("t").unsynced.empty());
}

CAF_TEST(when all are unclean and their logs are equal the last one in the ISR leads in a new epoch) {
  for (auto order : {std::pair{2, 3}, {3, 2}}) {
    lose_all();
    auto epoch = first("t").leader_epoch;
    restart_unclean(1);
    restart_unclean(order.first);
    restart_unclean(order.second);
    CAF_CHECK(first("t").leader == no_leader);
    for (int n : {1, 2, 3})
      report(n, 0, 10);
    CAF_CHECK(first("t").leader == node_id{3} && first("t").leader_epoch > epoch);
    CAF_CHECK(alter("t", {1, 2, 3}).what.code == errc::none);
  }
}

CAF_TEST(a replica with an empty disk never beats one that lost only its cache) {
  lose_all();
  restart_unclean(3);
  fence(3);
  run<register_broker_reply>(next_process(3, false));
  unfence(3);
  restart_unclean(2);
  restart_unclean(1);
  report(3, -1, 0);
  report(1, -1, 0);
  report(2, -1, 0);
  CAF_CHECK(first("t").leader == node_id{2});
}

CAF_TEST(without reports an unclean election prefers a replica that lost only its cache) {
  lose_all();
  restart_unclean(1);
  restart_unclean(2);
  const elect_leaders all{election_kind::unclean, std::nullopt};
  run<elect_leaders_reply>(all);
  CAF_CHECK(first("t").leader == no_leader);
  now_ms += 30'000;
  run<elect_leaders_reply>(all);
  CAF_CHECK(first("t").leader == node_id{2});
}

CAF_TEST(a registration without topics stands for all) {
  lose_all();
  run<register_broker_reply>(register_unsynced_broker{next_process(3), {}});
  CAF_CHECK(first("t").unsynced == nodes({3}) && first("synced").unsynced == nodes({3}));
}

CAF_TEST_FIXTURE_SCOPE_END()

CAF_TEST_FIXTURE_SCOPE(longest_log_tests, comparing)

CAF_TEST(the longest log leads as soon as all replicas have reported) {
  restart_unclean(1);
  report(3, 0, 10);
  report(2, 0, 20);
  CAF_CHECK(first("t").leader == no_leader);
  report(1, 0, 15);
  CAF_CHECK(first("t").leader == node_id{2} && first("t").isr == nodes({2}));
}

CAF_TEST(a replica outside the ISR leads if its log continues the longest one) {
  restart_unclean(1);
  report(3, 0, 10);
  report(2, 0, 20);
  report(1, 0, 30);
  CAF_CHECK(first("t").leader == node_id{1});
}

CAF_TEST(a replica outside the ISR with another history does not lead) {
  restart_unclean(1);
  report(3, 0, 20);
  report(2, 0, 10);
  CAF_REQUIRE_GREATER(first("t").leader_epoch.value(), 2);
  report(1, 1, 30);
  CAF_CHECK(first("t").leader == node_id{3});
}

CAF_TEST(a replica outside the ISR leads if only it has records of the last leader) {
  restart_unclean(1);
  report(3, 0, 20);
  report(2, 0, 10);
  report(1, first("t").leader_epoch.value() - 1, 30);
  CAF_CHECK(first("t").leader == node_id{1});
}

CAF_TEST(any log is longer than an empty one) {
  restart_unclean(1);
  report(3, -1, 0);
  report(2, -1, 0);
  report(1, 0, 2);
  CAF_CHECK(first("t").leader == node_id{1});
}

CAF_TEST(a replica that does not return is not waited for beyond the timeout) {
  report(3, 0, 10);
  report(2, 0, 20, 29'999);
  CAF_CHECK(first("t").leader == no_leader);
  report(3, 0, 10, 30'000);
  CAF_CHECK(first("t").leader == node_id{2});
}

CAF_TEST(a report of an earlier process does not count) {
  restart_unclean(1);
  report(2, 0, 20);
  fence(2);
  restart_unclean(2);
  report(1, 0, 5);
  report(3, 0, 10);
  CAF_CHECK(first("t").leader == no_leader);
  report(2, 0, 8);
  CAF_CHECK(first("t").leader == node_id{3});
}

CAF_TEST_FIXTURE_SCOPE_END()
