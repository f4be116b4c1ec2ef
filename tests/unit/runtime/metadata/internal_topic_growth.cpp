#define CAF_SUITE internal_topic_growth
#include "caf/test/unit_test.hpp"

#include "tests/unit/runtime/metadata/helpers.hpp"

using namespace troupe;
using namespace troupe::metadata;

namespace {

/// The offsets topic and a user topic, both created when broker 1 was alone.
struct early_topics : controller_fixture {
  static constexpr auto offsets = "__consumer_offsets";

  static controller_config factor_of_three() {
    controller_config config;
    config.internal_topics[offsets] = 3;
    return config;
  }

  early_topics() : controller_fixture(factor_of_three()) {
    run<form_cluster_reply>(form_cluster{});
    add_broker(1, "a");
    create(offsets, 6, 1);
    create("user", 1, 1);
  }

  std::vector<node_id> grow() {
    run<alter_reassignments_reply>(core.growth_due());
    return first(offsets).replicas;
  }

  void drain_broker_3() {
    add_broker(2);
    add_broker(3);
    grow();
    alter(offsets, {1, 2, 3});
    move_to({1, 2});
  }

  void move_to(std::vector<int> replicas) {
    run<alter_reassignments_reply>(alter_reassignments{{{{offsets, partition_id{0}}, nodes(std::move(replicas))}}});
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(internal_topic_growth_tests, early_topics)

CAF_TEST(the offsets topic grows with each unfenced broker up to its factor) {
  add_broker(2, "a", true);
  CAF_CHECK(core.growth_due().partitions.empty());
  unfence(2);
  CAF_CHECK(grow() == nodes({1, 2}));
  add_broker(3);
  CAF_CHECK(grow() == nodes({1, 2, 3}));
  CAF_CHECK_EQUAL(alter(offsets, {1}).min_insync_replicas, 1); // commits go on while the followers catch up
  CAF_CHECK_EQUAL(alter(offsets, {1, 2, 3}).min_insync_replicas, 2);
  add_broker(4);
  CAF_CHECK(core.growth_due().partitions.empty());
  CAF_CHECK(first("user").replicas == nodes({1}));
}

CAF_TEST(added replicas are placed on other racks) {
  add_broker(2, "a");
  add_broker(3, "b");
  add_broker(4, "c");
  grow();
  for (const auto& p : image().find_topic(offsets)->partitions)
    CAF_CHECK(p.replicas == nodes({1, 3, 4}) || p.replicas == nodes({1, 4, 3}));
}

CAF_TEST(growth leaves a move in progress alone) {
  add_broker(2);
  add_broker(3);
  move_to({2});
  CAF_CHECK(grow() == nodes({2, 1}));
}

CAF_TEST(a drained broker stays empty and its replacement gets the replicas) {
  drain_broker_3();
  CAF_CHECK(grow() == nodes({1, 2}));
  add_broker(4);
  CAF_CHECK(grow() == nodes({1, 2, 4}));
}

CAF_TEST(a drained broker stays empty when it and the controller restart) {
  drain_broker_3();
  core.restore(decode_snapshot(encode_snapshot(image()).view()).value());
  auto epoch = epoch_of(3);
  fence(3);
  CAF_REQUIRE(add_broker(3, std::nullopt, false, 2) > epoch);
  CAF_CHECK(grow() == nodes({1, 2}));
}

CAF_TEST(a broker that was unregistered counts as new) {
  drain_broker_3();
  fence(3);
  now_ms += 60'000;
  CAF_REQUIRE(run<unregister_broker_reply>(unregister_broker{node_id{3}}).what.code == errc::none);
  add_broker(3, std::nullopt, false, 2);
  CAF_CHECK(grow() == nodes({1, 2, 3}));
}

CAF_TEST(a snapshot for older releases omits the excluded brokers) {
  drain_broker_3();
  commit({feature_level_record{std::string{metadata_version_feature}, 8}});
  CAF_CHECK(image().find_topic(offsets)->excluded_brokers == nodes({1, 2, 3}));
  auto restored = decode_snapshot(encode_snapshot(image()).view()).value();
  CAF_CHECK(restored->find_topic(offsets)->excluded_brokers.empty());
}

CAF_TEST_FIXTURE_SCOPE_END()
