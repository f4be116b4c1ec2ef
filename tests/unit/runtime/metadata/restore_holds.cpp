#define CAF_SUITE restore_holds
#include "caf/test/unit_test.hpp"

#include "runtime/metadata/declarations.hpp"
#include "runtime/metadata/restore_holds.hpp"
#include "runtime/metadata/topic_owner.hpp"
#include "tests/unit/runtime/metadata/helpers.hpp"

using namespace troupe;
using namespace troupe::metadata;

namespace {

controller_config without_deletions() {
  controller_config config;
  config.defaults =
      topic_defaults::make({{{"object.store", "file:///store"}, {"delete.topic.enable", "false"}}, {}}).value();
  return config;
}

struct held_topics : controller_fixture {
  held_topics() : controller_fixture(without_deletions()) {
    add_broker(1);
    commit({feature_level_record{std::string{metadata_version_feature}, 16}});
  }

  error hold(std::vector<std::string> held, std::vector<std::string> released = {}, std::string command = "finish") {
    return run<fencing_reply>(alter_restore_holds{std::move(command), std::move(held), std::move(released)}).what;
  }

  report_empty_partitions report_of(const std::string& name, std::int32_t number) const {
    const auto& held = *image().find_topic(name);
    const auto& state = *held.find_partition(partition_id{number});
    return {state.leader, held.id, find_topic_hold(image(), name)->token, {{partition_id{number}, state.leader_epoch}}};
  }
  error send(const report_empty_partitions& report) { return run<fencing_reply>(report).what; }

  error restore(const std::string& name, std::int16_t replicas = 1) {
    return run<create_topics_reply>(restore_topic{{name, 3, replicas, {}, {}}}).topics.front().what;
  }
};

} // namespace

CAF_TEST(a restore is not recorded before the upgrade is finalized) {
  controller_fixture older;
  const auto refusal = older.run<fencing_reply>(alter_restore_holds{"finish", {"cluster"}}).what;
  CAF_CHECK(refusal == errc::unsupported_version && older.image().restore_holds().empty());
}

CAF_TEST_FIXTURE_SCOPE(restore_hold_tests, held_topics)

CAF_TEST(a topic is replaced only once every leader has found it empty) {
  const auto unused = create("orders", 2, 1).id;
  CAF_CHECK(restore("orders") == errc::topic_already_exists);
  CAF_REQUIRE(hold({"topic orders"}) == errc::none);
  CAF_REQUIRE(send(report_of("orders", 0)) == errc::none);
  CAF_CHECK(restore("orders") == errc::topic_already_exists);
  CAF_REQUIRE(send(report_of("orders", 1)) == errc::none);
  CAF_CHECK(restore("orders", 2) == errc::invalid_replication_factor && image().find_topic(unused) != nullptr);
  CAF_CHECK(restore("orders") == errc::none && image().find_topic(unused) == nullptr);
  CAF_CHECK_EQUAL(image().find_topic("orders")->partitions.size(), 3u);
  // The reports were about the topic before it.
  CAF_CHECK(restore("orders") == errc::topic_already_exists && find_topic_hold(image(), "orders") != nullptr);
}

CAF_TEST(a report counts only for its hold and from the current leader) {
  const auto id = create("orders", 1, 1).id;
  hold({"topic orders"});
  const auto earlier = report_of("orders", 0);
  CAF_REQUIRE(send(earlier) == errc::none);
  hold({}, {"topic orders"}); // a producer can write now
  hold({"topic orders"});
  CAF_CHECK(send(earlier) == errc::invalid_request);
  auto deposed = report_of("orders", 0);
  ++deposed.partitions.front().second;
  CAF_CHECK(send(deposed) == errc::fenced_leader_epoch);
  commit({tier_record{id, partition_id{0}, {tier_kind::tiered, 1, offset{5}, offset{5}}}});
  CAF_CHECK(send(report_of("orders", 0)) == errc::policy_violation);
  CAF_CHECK(restore("orders") == errc::topic_already_exists);
}

CAF_TEST(a replaced topic passes on its files but not its actor and does not count as deleted) {
  spread("counter-changelog", {1}, {{std::string{owner_key}, "counter/changelog"}});
  commit({declaration_record{"topic counter-changelog", "file shop"}});
  hold({"topic counter-changelog"});
  send(report_of("counter-changelog", 0));
  CAF_REQUIRE(restore("counter-changelog") == errc::none);
  CAF_CHECK(!is_owned(*image().find_topic("counter-changelog")));
  CAF_CHECK(image().declarations().find("topic counter-changelog") != nullptr);
  CAF_CHECK(!image().deleted_names().contains("topic"));
}

CAF_TEST(an actor is held by its name or by any topic that it uses) {
  const actor_definition actor{
      .name = "a", .inputs = {"in"}, .outputs = {"out"}, .dead_letter_topic = "letters", .tables = {"table"}};
  hold({"cluster", "topic other", "actor b"});
  CAF_CHECK(!is_held_by_restore(image(), actor));
  for (const auto* entry : {"actor a", "topic in", "topic out", "topic letters", "topic table", "topic a-changelog",
                            "topic a-repartition", "topic a-replay", "topic a-failed"}) {
    hold({entry});
    CAF_CHECK(is_held_by_restore(image(), actor));
    hold({}, {entry});
  }
  CAF_CHECK(!is_held_by_restore(image(), actor));
}

CAF_TEST(partitions and workers hear of a hold and a snapshot keeps it) {
  const auto id = create("orders", 1, 1).id;
  const auto delta = commit({restore_hold_record{"topic orders", restore_hold{"finish", 7}}});
  CAF_CHECK(delta.actors && delta.topics.size() == 1 && delta.topics[0].id == id && delta.topics[0].configs);
  send(report_of("orders", 0));
  CAF_CHECK(*decode_snapshot(encode_snapshot(image()).view()).value() == image());
}

CAF_TEST(another restore takes a hold over and invalid entries change nothing) {
  hold({"topic orders"});
  hold({"topic orders"});
  CAF_CHECK(last.empty());
  hold({"topic orders"}, {}, "other");
  CAF_CHECK_EQUAL(find_topic_hold(image(), "orders")->command, "other");
  for (const auto* entry : {"", "orders", "topic ", "topic a b", "actor ", "topic __consumer_offsets"})
    CAF_CHECK(hold({"cluster", entry}, {"topic orders"}) != errc::none && last.empty());
  CAF_CHECK(hold({"cluster"}, {}, "") == errc::invalid_request);
}

CAF_TEST_FIXTURE_SCOPE_END()
