#define CAF_SUITE features
#include "caf/test/unit_test.hpp"

#include "tests/unit/runtime/metadata/helpers.hpp"

using namespace troupe;
using namespace troupe::metadata;

namespace {

struct feature_fixture : controller_fixture {
  /// The reason for the refusal; empty if the update is accepted.
  std::string finalize(std::int16_t level = 8, upgrade_kind kind = upgrade_kind::upgrade) {
    return run<update_features_reply>(update_features{{{"metadata.version", level, kind}}}).what.detail;
  }
  bool is_refused_for(std::string_view reason) { return finalize().find(reason) != std::string::npos && last.empty(); }
  void runs_old(int node) { core.features().connected(node_id{node}, initial_features()); }
  void runs_new(int node) { core.features().connected(node_id{node}, supported_features()); }
  metadata_level form() {
    run<form_cluster_reply>(form_cluster{});
    return image().level();
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(feature_tests, feature_fixture)

CAF_TEST(a new cluster starts at the newest level and a snapshot keeps it) {
  core.features().set_voters(nodes({2}));
  runs_new(2);
  CAF_CHECK(form() == metadata_level::latest);
  CAF_CHECK(decode_snapshot(encode_snapshot(image()).view()).value()->level() == metadata_level::latest);
}

CAF_TEST(a voter that is offline does not hold back a new cluster) {
  core.features().set_voters(nodes({2, 3}));
  runs_new(2);
  CAF_CHECK(form() == metadata_level::latest);
}

CAF_TEST(a new single node starts at the newest level) {
  run<register_broker_reply>(register_broker{node_id{1}, {}, {{"kafka", "127.0.0.1", 9092}}, {}, false, "own"});
  CAF_CHECK(image().level() == metadata_level::latest);
}

CAF_TEST(a cluster formed with an old node stays at its level until it is finalized) {
  runs_old(2);
  CAF_CHECK(form() == metadata_level::initial);
  runs_new(2);
  add_broker(2);
  CAF_CHECK(form() == metadata_level::initial);
  CAF_CHECK_EQUAL(finalize(), "");
  CAF_CHECK(image().level() == metadata_level::large_batches);
}

CAF_TEST(every voter and broker and connected node must support the level) {
  core.features().set_voters(nodes({1}));
  add_broker(2, std::nullopt, true);
  runs_old(3);
  for (int node : {1, 2}) {
    CAF_CHECK(is_refused_for("node " + std::to_string(node) + " is offline"));
    runs_new(node);
    runs_old(node); // rolled back
    core.features().disconnected(node_id{node});
    CAF_CHECK(is_refused_for("node " + std::to_string(node) + " does not support metadata.version 8 (only 7)"));
    runs_new(node);
    core.features().disconnected(node_id{node});
  }
  CAF_CHECK(is_refused_for("node 3 does not support"));
  core.features().disconnected(node_id{3});
  CAF_CHECK_EQUAL(finalize(), "");
}

CAF_TEST(a level only rises and only within the supported range) {
  CAF_CHECK(finalize(999).find("does not support metadata.version 999") != std::string::npos);
  CAF_CHECK(finalize(8, upgrade_kind{0}).ends_with("unknown upgrade type 0"));
  CAF_CHECK(finalize(8, upgrade_kind::safe_downgrade).ends_with("cannot raise the level, which is 7"));
  CAF_CHECK(finalize().empty() && last.size() == 1);
  CAF_CHECK(finalize().empty() && last.empty());
  for (auto kind : {upgrade_kind::upgrade, upgrade_kind::safe_downgrade, upgrade_kind::unsafe_downgrade})
    CAF_CHECK(finalize(7, kind).ends_with("cannot be downgraded"));
}

CAF_TEST(a topic with a config value of the new level waits for that level) {
  runs_new(1);
  add_broker(1);
  std::vector<config_entry> large{{"max.message.bytes", "50000000"}};
  CAF_CHECK(spread("t", {1}, large).what.detail.find(finalize_upgrade_hint) != std::string::npos && last.empty());
  finalize();
  CAF_CHECK(spread("t", {1}, large).what == errc::none);
}

CAF_TEST(broker configs that an older broker would ignore wait for the new level) {
  CAF_CHECK(check_config_level({{"max.connections", "9"}}, metadata_level{7}).has_value());
  CAF_CHECK(!check_config_level({{"num.io.threads", "9"}}, metadata_level{7}).has_value());
  CAF_CHECK(check_config_level({{"num.io.threads", "9"}}, metadata_level::large_batches).has_value());
}

CAF_TEST(the consumer protocol and group configs wait for the new level) {
  const update_features enable{{{"group.version", 1}}};
  alter_configs configure;
  auto& group = configure.resources.emplace_back();
  group.kind = resource_kind::group;
  group.name = "g";
  group.changes.emplace_back().key = "consumer.session.timeout.ms";
  group.changes.back().value = "50000";
  CAF_CHECK(run<update_features_reply>(enable).what.detail.ends_with(finalize_upgrade_hint) && last.empty());
  CAF_CHECK(run<alter_configs_reply>(configure).resources.at(0).what.detail.ends_with(finalize_upgrade_hint));
  finalize();
  CAF_CHECK(run<update_features_reply>(enable).what == errc::none);
  CAF_CHECK(run<alter_configs_reply>(configure).resources.at(0).what == errc::none);
  CAF_CHECK_EQUAL(image().group_configs().size(), 1u);
  CAF_CHECK(*decode_snapshot(encode_snapshot(image()).view()).value() == image());
}

CAF_TEST(a snapshot keeps client metrics subscriptions) {
  finalize();
  alter_configs subscribe;
  auto& subscription = subscribe.resources.emplace_back();
  subscription.kind = resource_kind::client_metrics;
  subscription.name = "all";
  subscription.changes.push_back({"metrics", config_operation::set, "*"});
  CAF_CHECK(run<alter_configs_reply>(subscribe).resources.at(0).what == errc::none);
  const auto restored = decode_snapshot(encode_snapshot(image()).view()).value();
  CAF_CHECK(*restored == image() && restored->client_metrics().size() == 1);
}

CAF_TEST_FIXTURE_SCOPE_END()
