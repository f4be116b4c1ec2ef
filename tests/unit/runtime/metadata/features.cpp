#define CAF_SUITE features
#include "caf/test/unit_test.hpp"

#include "tests/unit/runtime/metadata/helpers.hpp"

using namespace troupe;
using namespace troupe::metadata;

namespace {

constexpr auto latest = static_cast<std::int16_t>(metadata_level::latest);

struct feature_fixture : controller_fixture {
  using controller_fixture::controller_fixture;

  /// The reason for the refusal; empty if the update is accepted.
  std::string finalize(std::int16_t level = latest, upgrade_kind kind = upgrade_kind::upgrade) {
    return run<update_features_reply>(update_features{{{"metadata.version", level, kind}}}).what.detail;
  }
  bool is_refused_for(std::string_view reason) { return finalize().find(reason) != std::string::npos && last.empty(); }
  void runs_old(int node) {
    core.features().connected(node_id{node}, {{"metadata.version", {7, static_cast<std::int16_t>(latest - 1)}}});
  }
  void runs_new(int node) { core.features().connected(node_id{node}, supported_features()); }
  metadata_level form() {
    run<form_cluster_reply>(form_cluster{});
    return image().level();
  }
  /// The log of a cluster that an older release has formed. The first release wrote no level.
  void replay_cluster_at(std::int16_t level) {
    core.restore(metadata_image::empty());
    commit({cluster_record{"old"}});
    if (metadata_level{level} != metadata_level::initial)
      commit({feature_level_record{"metadata.version", level}});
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
  CAF_CHECK(form() == metadata_level{latest - 1});
  runs_new(2);
  add_broker(2);
  CAF_CHECK(form() == metadata_level{latest - 1});
  CAF_CHECK_EQUAL(finalize(), "");
  CAF_CHECK(image().level() == metadata_level::latest);
}

CAF_TEST(a controller that becomes active raises every older level to the lowest served one and nothing else) {
  for (std::int16_t level = 7; level <= latest; ++level) {
    feature_fixture old;
    old.replay_cluster_at(level);
    auto expected = old.image().features();
    expected["metadata.version"] = std::max(level, lowest_served_level);
    auto records = old.core.lead(0);
    CAF_CHECK_EQUAL(records.size(), level < lowest_served_level ? 1u : 0u);
    if (!records.empty())
      old.commit(records);
    CAF_CHECK(old.image().features() == expected);
    CAF_CHECK(old.core.lead(0).empty());
  }
}

CAF_TEST(a lost broker and a lost voter do not hold back the migration) {
  replay_cluster_at(9);
  commit({register_broker_record{node_id{3}, broker_incarnation{1}, broker_epoch{1}, {}, {}, false}});
  core.features().set_voters(nodes({2, 3}));
  commit(core.lead(0));
  CAF_CHECK(image().level() == metadata_level::lowest_served);
  CAF_CHECK(is_refused_for("is offline and its release is unknown")); // they do hold back the next level
}

CAF_TEST(the next leader repeats a migration that was not committed) {
  replay_cluster_at(10);
  CAF_CHECK_EQUAL(core.lead(0).size(), 1u);
  core.abandon();
  CAF_CHECK(awaits_migration(image()));
  commit(core.lead(0));
  CAF_CHECK(image().level() == metadata_level::lowest_served);
}

CAF_TEST(a migration does not shorten the wait before removals from the store) {
  const timestamp_ms long_ago{1'000};
  controller_config options;
  options.started_at = timestamp_ms{9'000'000};
  for (std::int16_t level : {11, 12, 13}) {
    feature_fixture old{options};
    old.replay_cluster_at(level);
    store_ownership own;
    own.generation = 1;
    own.owned_since = long_ago;
    old.commit({store_ownership_record{own}});
    old.commit(old.core.lead(0));
    CAF_CHECK(old.image().store_ownership().owned_since == (level < 13 ? options.started_at : long_ago));
  }
}

CAF_TEST(a cluster that is not formed yet has nothing to migrate) {
  core.restore(metadata_image::empty());
  CAF_CHECK(core.lead(0).empty());
  CAF_CHECK(form() == metadata_level::latest);
}

CAF_TEST(a cluster that has lost its metadata starts again at the lowest served level) {
  core.restore(metadata_image::empty());
  register_broker known{node_id{1}, {}, {{"kafka", "127.0.0.1", 9092}}, {}, false, "own"};
  known.last_epoch = broker_epoch{4};
  CAF_CHECK(run<register_broker_reply>(known).what == errc::none);
  CAF_CHECK(image().level() == metadata_level::lowest_served);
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
    CAF_CHECK(is_refused_for("node " + std::to_string(node) + " does not support metadata.version "
                             + std::to_string(latest) + " (only 7-"));
    runs_new(node);
    core.features().disconnected(node_id{node});
  }
  CAF_CHECK(is_refused_for("node 3 does not support"));
  core.features().disconnected(node_id{3});
  CAF_CHECK_EQUAL(finalize(), "");
}

CAF_TEST(a level only rises and only within the supported range) {
  replay_cluster_at(14);
  CAF_CHECK(finalize(999).find("does not support metadata.version 999") != std::string::npos);
  CAF_CHECK(finalize(latest, upgrade_kind{0}).ends_with("unknown upgrade type 0"));
  CAF_CHECK(finalize(latest, upgrade_kind::safe_downgrade).ends_with("cannot raise the level, which is 14"));
  CAF_CHECK(finalize().empty() && last.size() == 1);
  CAF_CHECK(finalize().empty() && last.empty());
  for (auto kind : {upgrade_kind::upgrade, upgrade_kind::safe_downgrade, upgrade_kind::unsafe_downgrade})
    CAF_CHECK(finalize(14, kind).ends_with("cannot be downgraded"));
}

CAF_TEST(a snapshot keeps the consumer protocol and group configs) {
  const update_features enable{{{"group.version", 1}}};
  alter_configs configure;
  auto& group = configure.resources.emplace_back();
  group.kind = resource_kind::group;
  group.name = "g";
  group.changes.emplace_back().key = "consumer.session.timeout.ms";
  group.changes.back().value = "50000";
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
