#define CAF_SUITE balancer

#include "runtime/base/limits.hpp"
#include "runtime/base/random.hpp"
#include "tests/unit/runtime/metadata/balanced_cluster.hpp"

#include <set>

#include <caf/test/unit_test.hpp>

using namespace troupe;
using namespace troupe::metadata;

namespace {

constexpr std::int64_t gib = limits::gib;

bool says(const std::string& text, const char* part) { return text.find(part) != std::string::npos; }

void set_sizes(balanced_cluster& cluster, std::int64_t size_bytes) {
  cluster.each_partition([&](const topic& t, partition_id id, auto&) { cluster.sizes[{t.name, id}] = size_bytes; });
}

} // namespace

CAF_TEST(it writes nothing and asks for no reports while it is off) {
  balanced_cluster cluster{3, false};
  cluster.create("t", 12, 2);
  cluster.join(4);
  cluster.fence(1);
  cluster.pass(1'000);
  CAF_CHECK_EQUAL(cluster.records, 0U);
  CAF_CHECK(cluster.status().state == balancer_state::off);
}

CAF_TEST(a new broker gets its share and nothing else moves) {
  balanced_cluster cluster{3};
  cluster.set("balance.moves.max", "4");
  cluster.create("a", 12, 3);
  cluster.create("b", 12, 3);
  cluster.join(4);
  CAF_REQUIRE(cluster.settle());
  for (int node = 1; node <= 4; ++node) {
    CAF_CHECK_EQUAL(cluster.replicas_on(node), 18);
    CAF_CHECK_EQUAL(cluster.preferred_on(node), 6);
  }
  CAF_CHECK_EQUAL(cluster.sum_on(4, [](auto& t, auto, auto&) { return t.name == "a" ? 1 : 0; }), 9);
  CAF_CHECK_EQUAL(cluster.copied, 18U);
  CAF_CHECK_EQUAL(cluster.most_moving, 4);
}

CAF_TEST(assignments made by hand stay until they are unpinned) {
  balanced_cluster cluster{3};
  for (auto name : {"a", "b", "c"})
    cluster.spread(name, {1});
  cluster.create("d", 1, 1);
  cluster.run<alter_reassignments_reply>(alter_reassignments{{{{"d", partition_id{0}}, nodes({1})}}});
  cluster.fail_over();
  CAF_REQUIRE(cluster.settle());
  CAF_CHECK_EQUAL(cluster.replicas_on(1), 4);
  cluster.run<alter_placement_reply>(alter_placement{.unpin = {{"a", alter_placement::every_partition}}});
  CAF_REQUIRE(cluster.settle());
  CAF_CHECK(cluster.first("a").replicas != nodes({1}));
  CAF_CHECK_EQUAL(cluster.replicas_on(1), 3);
  auto unknown = cluster.run<alter_placement_reply>(alter_placement{.pin = {{"a", partition_id{1}}}});
  CAF_CHECK(unknown.what == errc::unknown_topic_or_partition);
}

CAF_TEST(a lost broker is replaced on time across changes of controller) {
  balanced_cluster cluster{4};
  cluster.create("t", 8, 3);
  cluster.spread("pinned", {1, 2, 3});
  cluster.fence(3);
  auto before = cluster.replicas_on(3);
  for (int i = 0; i < 4; ++i) {
    cluster.pass(190);
    CAF_CHECK(says(cluster.status().reason, "broker 3 is away"));
    cluster.fail_over();
  }
  cluster.pass(130);
  CAF_CHECK_EQUAL(cluster.replicas_on(3), before);
  CAF_CHECK_EQUAL(cluster.copied, 0U);
  cluster.pass(60);
  CAF_CHECK_EQUAL(cluster.replicas_on(3), 0);
  CAF_CHECK(cluster.first("pinned").replicas == nodes({1, 2, 4}));
  CAF_CHECK(cluster.first("pinned").pinned);
}

CAF_TEST(a broker that returns starts from zero the next time) {
  balanced_cluster cluster{4};
  cluster.create("t", 4, 3);
  for (int i = 0; i < 2; ++i) {
    cluster.fence(3);
    cluster.pass(800);
    cluster.unfence(3);
    cluster.pass(2);
    cluster.fail_over();
  }
  CAF_CHECK_EQUAL(cluster.copied, 0U);
}

CAF_TEST(it pauses while many brokers are away and their time does not run) {
  balanced_cluster cluster{6};
  cluster.set("broker.replace.after.ms", "60000");
  cluster.create("t", 12, 3);
  cluster.fence(1);
  cluster.fence(2);
  cluster.pass(300);
  CAF_CHECK(cluster.status().state == balancer_state::paused);
  CAF_CHECK(says(cluster.status().reason, "brokers 1, 2"));
  cluster.unfence(1);
  cluster.pass(50);
  CAF_CHECK_EQUAL(cluster.copied, 0U);
  CAF_REQUIRE(cluster.settle());
  CAF_CHECK_EQUAL(cluster.replicas_on(2), 0);
}

CAF_TEST(it says why a lost broker cannot be replaced and goes on once it can) {
  balanced_cluster cluster{3};
  cluster.set("broker.replace.after.ms", "5000");
  cluster.create("t", 3, 3);
  cluster.fence(3);
  CAF_REQUIRE(cluster.settle());
  CAF_CHECK(cluster.status().state == balancer_state::blocked);
  CAF_CHECK(says(cluster.status().reason, "3 replicas cannot move off broker 3"));
  cluster.join(4);
  CAF_REQUIRE(cluster.settle());
  CAF_CHECK_EQUAL(cluster.replicas_on(4), 3);
}

CAF_TEST(it offers a broker that is drained and empty in place of a new one) {
  balanced_cluster cluster{4};
  cluster.set("broker.replace.after.ms", "5000");
  CAF_REQUIRE(cluster.drain(4) == errc::none);
  cluster.create("t", 3, 3);
  cluster.fence(3);
  CAF_REQUIRE(cluster.settle());
  CAF_CHECK(says(cluster.status().reason,
                 "lacks disk space; run `troupe cluster undrain 4` to use that empty broker, or add a broker"));
  cluster.fence(4);
  CAF_REQUIRE(cluster.settle());
  CAF_CHECK(says(cluster.status().reason, "lacks disk space; add a broker"));
}

CAF_TEST(a partition without a leader is named and does not pause the next repair) {
  balanced_cluster cluster{5};
  cluster.set("broker.replace.after.ms", "5000");
  cluster.spread("single", {1});
  cluster.spread("t", {2, 3, 4});
  cluster.fence(1);
  cluster.pass(10);
  CAF_CHECK(says(cluster.status().reason, "single-0 cannot move off broker 1"));
  cluster.fence(2);
  cluster.pass(10);
  CAF_CHECK(cluster.first("t").replicas == nodes({5, 3, 4}));
}

CAF_TEST(a move whose target dies gets another target) {
  balanced_cluster cluster{5, false};
  cluster.spread("t", {1, 2, 3});
  cluster.copies = false;
  cluster.drain(3);
  cluster.pass(2);
  CAF_REQUIRE(cluster.first("t").adding == nodes({4}));
  cluster.fence(4);
  cluster.pass(30);
  CAF_CHECK(says(cluster.status().moves.at(0).obstacle, "broker 4 is offline"));
  cluster.copies = true;
  cluster.pass(40);
  CAF_CHECK(cluster.first("t").replicas == nodes({1, 2, 5}));
}

CAF_TEST(sick and full brokers get nothing) {
  balanced_cluster cluster{2};
  cluster.create("t", 12, 1);
  for (int node : {3, 4, 5})
    cluster.join(node);
  cluster.run<fencing_reply>(report_sickness{node_id{3}, cluster.epoch_of(3), {sickness_cause::hung_disk}});
  cluster.run<fencing_reply>(report_room{node_id{4}, cluster.epoch_of(4), false});
  CAF_REQUIRE(cluster.settle());
  CAF_CHECK_EQUAL(cluster.replicas_on(3) + cluster.replicas_on(4), 0);
  CAF_CHECK_EQUAL(cluster.replicas_on(5), 4);
}

CAF_TEST(data moves off a disk that is filling and does not come back) {
  balanced_cluster cluster{3};
  cluster.create("t", 12, 1);
  set_sizes(cluster, 5 * gib);
  cluster.disks = {{1, {100 * gib, 72 * gib}}, {2, {100 * gib}}, {3, {100 * gib}}};
  CAF_REQUIRE(cluster.settle());
  cluster.pass(4'000);
  CAF_CHECK_EQUAL(cluster.bytes_on(1), 10 * gib);
  CAF_CHECK_EQUAL(cluster.copied, 2U);
  cluster.disks[1].other_bytes = 90 * gib;
  cluster.disks[2].other_bytes = cluster.disks[3].other_bytes = 55 * gib;
  cluster.pass(20);
  CAF_CHECK(says(cluster.status().reason, "the disks of broker 1 are more than 85% full, and no other broker"));
  cluster.disks[2].other_bytes = 0;
  cluster.pass(20);
  CAF_CHECK(says(cluster.status().reason, "full even without its replicas"));
}

CAF_TEST(brokers that share a rather full file system are still evened out) {
  balanced_cluster cluster{2};
  cluster.create("t", 12, 1);
  set_sizes(cluster, 1'000'000);
  cluster.join(3);
  for (int node : {1, 2, 3})
    cluster.disks[node] = {100 * gib, 80 * gib};
  CAF_REQUIRE(cluster.settle());
  CAF_CHECK_EQUAL(cluster.replicas_on(3), 4);
}

CAF_TEST(bytes are evened out by exchanges even if one move is allowed at a time) {
  balanced_cluster cluster{2};
  cluster.set("balance.moves.max", "1");
  cluster.create("t", 8, 1);
  cluster.each_partition([&](const topic& t, partition_id id, const partition& p) {
    cluster.sizes[{t.name, id}] = p.leader == node_id{1} ? gib : 0;
  });
  CAF_REQUIRE(cluster.settle());
  CAF_CHECK_EQUAL(cluster.bytes_on(1), 2 * gib);
  CAF_CHECK_EQUAL(cluster.replicas_on(1), 4);
  CAF_CHECK_EQUAL(cluster.copied, 4U);
}

CAF_TEST(a drained broker is emptied and gets nothing new after restarts) {
  balanced_cluster cluster{4, false};
  cluster.create("t", 8, 3);
  CAF_REQUIRE(cluster.drain(2) == errc::none);
  CAF_REQUIRE(cluster.settle());
  cluster.add_broker(2, std::nullopt, false, 7);
  cluster.fail_over();
  cluster.create("u", 8, 3);
  cluster.run<create_partitions_reply>(create_partitions{{{"t", 16, std::nullopt}}});
  CAF_CHECK(says(cluster.create("wide", 1, 4).what.detail, "drained"));
  CAF_CHECK(says(cluster.spread("named", {2}).what.detail, "broker 2 is drained"));
  auto moved = cluster.run<alter_reassignments_reply>(alter_reassignments{{{{"t", partition_id{0}}, nodes({2})}}});
  CAF_CHECK(moved.partitions.at(0).what == errc::invalid_replica_assignment);
  cluster.pass(30);
  CAF_CHECK_EQUAL(cluster.replicas_on(2), 0);
  CAF_CHECK_EQUAL(cluster.image().move_settings().report_interval_ms, 0);
  cluster.undrain(2);
  CAF_CHECK(cluster.create("wide", 1, 4).what == errc::none);
}

CAF_TEST(a drained broker leads only if no other can) {
  balanced_cluster cluster{4, false};
  cluster.spread("t", {1, 2, 3});
  cluster.drain(2);
  cluster.fence(1);
  CAF_CHECK(cluster.first("t").leader == node_id{3});
  cluster.fence(3);
  CAF_CHECK(cluster.first("t").leader == node_id{2});
}

CAF_TEST(a drain is refused if too few brokers remain and undrain cancels its moves) {
  balanced_cluster cluster{3, false};
  cluster.spread("t", {1, 2, 3});
  CAF_CHECK(says(cluster.drain(3).detail, "topic t has replication factor 3, but only 2 broker(s) would remain"));
  CAF_CHECK(says(cluster.drain(9).detail, "there is no broker 9"));
  CAF_CHECK(!cluster.image().find_broker(node_id{3})->drained);
  cluster.join(4);
  cluster.copies = false;
  CAF_CHECK(cluster.drain(3) == errc::none);
  cluster.pass(2);
  CAF_CHECK(cluster.first("t").cause == move_cause::drain);
  cluster.undrain(3);
  cluster.pass(1);
  CAF_CHECK(cluster.first("t").replicas == nodes({1, 2, 3}));
}

CAF_TEST(progress and time left follow the reports) {
  balanced_cluster cluster{2, false};
  cluster.spread("t", {1});
  set_sizes(cluster, gib);
  cluster.copies = false;
  cluster.drain(1);
  cluster.pass(2);
  CAF_CHECK_EQUAL(cluster.status().time_left_ms / 100, 320); // at the throttle's rate
  for (; cluster.copied_percent < 20; cluster.pass(1))
    ++cluster.copied_percent;
  auto move = cluster.status().moves.at(0);
  CAF_CHECK_EQUAL(move.copied_bytes, gib / 5);
  CAF_CHECK_EQUAL((move.time_left_ms + 500) / 1000, 80); // at the measured rate
  cluster.set("balance.bytes.per.second", std::to_string(gib / 1'000));
  CAF_CHECK_EQUAL((cluster.status().time_left_ms + 500) / 1000, 800); // never faster than the throttle
}

CAF_TEST(a move without progress is stalled until it advances again) {
  balanced_cluster cluster{2, false};
  cluster.spread("t", {1});
  set_sizes(cluster, gib);
  cluster.copies = false;
  cluster.drain(1);
  cluster.pass(10);
  cluster.copied_percent = 40;
  cluster.pass(25);
  CAF_CHECK_EQUAL(cluster.status().moves.at(0).obstacle, "");
  cluster.pass(40);
  CAF_CHECK(says(cluster.status().moves.at(0).obstacle, "no progress"));
  CAF_CHECK_EQUAL(cluster.status().time_left_ms, -1);
  cluster.copied_percent = 50;
  cluster.pass(1);
  CAF_CHECK_EQUAL(cluster.status().moves.at(0).obstacle, "");
}

CAF_TEST(disk figures from before a restart move nothing) {
  balanced_cluster cluster{2};
  cluster.create("t", 4, 1);
  set_sizes(cluster, gib);
  cluster.disks = {{1, {100 * gib, 90 * gib}}, {2, {100 * gib, 90 * gib}}};
  cluster.pass(20);
  cluster.fence(1);
  cluster.disks[2].other_bytes = 0;
  cluster.pass(2);
  cluster.unfence(1);
  CAF_CHECK(cluster.core.balance(cluster.now_ms + 1).news.empty()); // before its first report
}

CAF_TEST(its advice fits the brokers that there are) {
  balanced_cluster cluster{4};
  cluster.set("broker.replace.after.ms", "5000");
  cluster.create("t", 4, 3);
  cluster.drain(4);
  CAF_REQUIRE(cluster.settle());
  cluster.fence(2);
  cluster.fence(3);
  cluster.pass(1);
  CAF_CHECK(says(cluster.status().reason, "add brokers and then drain"));
  cluster.unfence(2);
  cluster.pass(10);
  CAF_CHECK(says(cluster.status().reason, "`troupe cluster undrain 4`"));
}

CAF_TEST(its options are for the whole cluster) {
  balanced_cluster cluster{1};
  CAF_CHECK(cluster.set("auto.balance", "false", "1") == errc::invalid_config);
  CAF_CHECK(cluster.set("balance.moves.max", "0") == errc::invalid_config);
}

CAF_TEST(after random changes the cluster settles with even counts and stays so) {
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    CAF_MESSAGE("seed " << seed);
    random_source random{seed};
    int brokers = 4;
    balanced_cluster cluster{brokers};
    cluster.set("broker.replace.after.ms", "20000");
    cluster.set("balance.moves.max", "3");
    cluster.create("t", 10, 3);
    cluster.create("u", 7, 2);
    cluster.each_partition([&](const topic& t, partition_id id, auto&) {
      cluster.sizes[{t.name, id}] = static_cast<std::int64_t>(random.below(4)) * gib;
    });
    for (int step = 0; step < 12; ++step) {
      auto node = 1 + static_cast<int>(random.below(static_cast<std::uint64_t>(brokers)));
      switch (random.below(6)) {
      case 0:
        cluster.join(++brokers);
        break;
      case 1:
        cluster.fence(node);
        break;
      case 2:
        cluster.unfence(node);
        break;
      case 3:
        cluster.drain(node);
        break;
      case 4:
        cluster.fail_over();
        break;
      default:
        cluster.copies = !cluster.copies;
      }
      cluster.pass(static_cast<std::int64_t>(random.below(30)));
    }
    cluster.copies = true;
    std::set<std::int64_t> counts;
    for (int node = 1; node <= brokers; ++node) {
      cluster.unfence(node);
      cluster.undrain(node);
    }
    CAF_REQUIRE(cluster.settle());
    for (int node = 1; node <= brokers; ++node)
      counts.insert(cluster.replicas_on(node));
    CAF_CHECK_LESS_OR_EQUAL(*counts.rbegin() - *counts.begin(), 1);
    cluster.each_partition(
        [](const topic& t, auto, const partition& p) { CAF_CHECK_EQUAL(p.isr.size(), t.name == "t" ? 3U : 2U); });
    cluster.pass(2);
    auto written = cluster.records;
    cluster.pass(60);
    CAF_CHECK_EQUAL(cluster.records, written);
  }
}
