#define CAF_SUITE topic_owner
#include "caf/test/unit_test.hpp"

#include "runtime/metadata/topic_owner.hpp"
#include "tests/unit/runtime/metadata/helpers.hpp"

using namespace troupe;
using namespace troupe::metadata;

namespace {

struct owner_fixture : controller_fixture {
  owner_fixture() {
    commit({cluster_record{"here"}, feature_level_record{std::string{metadata_version_feature},
                                                         static_cast<std::int16_t>(metadata_level::recorded_owners)}});
    add_broker(1);
  }

  error change(const std::string& name, std::vector<config_change> changes, bool replaces = false) {
    altered_resource wanted{resource_kind::topic, name, std::move(changes)};
    wanted.replace = replaces;
    return run<alter_configs_reply>(alter_configs{{wanted}}).resources.front().what;
  }
  error set_owner(const std::string& name, const std::string& value) {
    return change(name, {{"actor.owner", config_operation::set, value}});
  }
  bool has_owner(std::string_view name) const { return is_owned(*image().find_topic(name)); }
};

} // namespace

CAF_TEST(a topic can have only the owner that its name allows) {
  CAF_CHECK_EQUAL(owned_topic("eu-orders", topic_role::changelog), changelog_topic("eu-orders"));
  CAF_CHECK_EQUAL(owned_topic("a", topic_role::repartition), repartition_topic("a"));
  CAF_CHECK(is_owner_of("eu-orders/replay", "eu-orders-replay"));
  for (const auto* value : {"", "eu/replay", "eu-orders/changelog", "eu-orders", "eu-orders/replay/"})
    CAF_CHECK(!is_owner_of(value, "eu-orders-replay"));
  CAF_CHECK(!is_owner_of("/replay", "-replay"));
  CAF_CHECK(!is_owner_of("a/b", "a-b"));
}

CAF_TEST(another actor or file can claim an empty topic) {
  topic_users users{.actors = {{.name = "b", .inputs = {"a-changelog", "a-replay"}}}, .files_of_topic = {"file two"}};
  CAF_CHECK(!find_claimant("a", topic_role::changelog, users));
  CAF_CHECK(find_claimant("a", topic_role::replay, users) == "actor b");
  users.files_of_actor = {"file one"};
  CAF_CHECK(find_claimant("a", topic_role::changelog, users) == "file two");
  users.files_of_topic.insert("file one");
  CAF_CHECK(!find_claimant("a", topic_role::changelog, users));
}

CAF_TEST(an owner needs the level that records it) {
  const config_overrides owned{{"actor.owner", "a/changelog"}};
  CAF_CHECK(!check_config_level(owned, metadata_level::copied_restores));
  CAF_CHECK(check_config_level(owned, metadata_level::recorded_owners));
}

CAF_TEST_FIXTURE_SCOPE(topic_owner_tests, owner_fixture)

CAF_TEST(no change of configs drops the owner) {
  spread("a-changelog", {1}, {{"actor.owner", "a/changelog"}, {"segment.ms", "60000"}});
  CAF_CHECK(change("a-changelog", {}, true) == errc::none);
  CAF_CHECK(!image().find_topic("a-changelog")->configs.contains("segment.ms"));
  CAF_CHECK(change("a-changelog", {{"actor.owner", config_operation::remove, {}}}) == errc::invalid_config);
  CAF_CHECK(set_owner("a-changelog", "") == errc::none);
  CAF_CHECK(set_owner("a-changelog", "b/changelog") == errc::invalid_config);
  CAF_CHECK_EQUAL(image().find_topic("a-changelog")->configs.at("actor.owner"), "a/changelog");
}

CAF_TEST(a copy of the configs under another name has no owner) {
  spread("copy", {1}, {{"actor.owner", "a/changelog"}});
  CAF_CHECK(!has_owner("copy"));
  CAF_CHECK(set_owner("copy", "a/changelog") == errc::invalid_config);
}

CAF_TEST(an existing topic gets an owner only by naming one) {
  spread("a-changelog", {1});
  CAF_CHECK(set_owner("a-changelog", "") == errc::none);
  CAF_CHECK(!has_owner("a-changelog"));
  CAF_CHECK(set_owner("a-changelog", "a/changelog") == errc::none);
  CAF_CHECK(has_owner("a-changelog"));
}

CAF_TEST(a retired topic belongs to no actor until one adopts it) {
  spread("a-changelog", {1}, {{"actor.owner", "a/changelog"}});
  CAF_CHECK(set_owner("a-changelog", "a/changelog/retired") == errc::none);
  CAF_CHECK(change("a-changelog", {}, true) == errc::none);
  CAF_CHECK(!has_owner("a-changelog"));
  CAF_CHECK_EQUAL(image().find_topic("a-changelog")->configs.at("actor.owner"), "a/changelog/retired");
  CAF_CHECK(set_owner("a-changelog", "a/changelog") == errc::none);
  CAF_CHECK(has_owner("a-changelog"));
}

CAF_TEST(an actor keeps its incarnation until it is deleted) {
  auto define = [this](const config_overrides& configs) {
    altered_resource wanted{resource_kind::actor, "a", {}};
    wanted.replace = true;
    for (const auto& [key, value] : configs)
      wanted.changes.push_back({key, config_operation::set, value});
    CAF_REQUIRE(run<alter_configs_reply>(alter_configs{{wanted}}).resources.front().what == errc::none);
    return configs.empty() ? 0 : parse_actor("a", *image().actors().find("a"))->incarnation;
  };
  CAF_CHECK_EQUAL(define({{"type", "copy"}}), 0);
  const auto first = define({{"type", "copy"}, {"dead.letter.topic", "dead"}});
  CAF_CHECK(first > 0);
  CAF_CHECK_EQUAL(define({{"type", "lua"}, {"incarnation", "5"}}), first);
  define({});
  const auto second = define({{"type", "copy"}, {"dead.letter.topic", "dead"}});
  CAF_CHECK(second > 0 && second != first);
  define({});
  CAF_CHECK_EQUAL(define({{"type", "copy"}, {"dead.letter.topic", "dead"}, {"incarnation", "5"}}), 5);
}

CAF_TEST_FIXTURE_SCOPE_END()
