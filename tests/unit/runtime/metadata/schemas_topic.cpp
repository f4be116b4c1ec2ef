#define CAF_SUITE schemas_topic
#include "caf/test/unit_test.hpp"

#include "runtime/base/cluster_lineage.hpp"
#include "runtime/metadata/controller/partition_change.hpp"
#include "runtime/metadata/id_gaps.hpp"
#include "runtime/metadata/restored_origin.hpp"
#include "tests/unit/runtime/metadata/helpers.hpp"

using namespace troupe;
using namespace troupe::metadata;

namespace {

controller_config with_unclean_default() {
  controller_config config;
  config.defaults = topic_defaults::make({{{"unclean.leader.election.enable", "true"}}, {}}).value();
  return config;
}

struct two_brokers : controller_fixture {
  two_brokers() : controller_fixture(with_unclean_default()) {
    commit({cluster_record{"here"}});
    add_broker(1);
    add_broker(2);
  }

  error set(const std::string& key, const std::string& value) {
    const altered_resource wanted{resource_kind::topic, "_schemas", {{key, config_operation::set, value}}};
    return run<alter_configs_reply>(alter_configs{{wanted}}).resources.front().what;
  }
  std::int32_t skipped(std::string_view topic) const {
    return skipped_epochs(leader_epoch{0}, first(topic).leader_epoch);
  }
};

} // namespace

CAF_TEST(retention does not apply while the registry is on) {
  auto defaults = topic_defaults::make({{{"schema.registry.listener", "127.0.0.1:8081"}}, {}}).value();
  const config_overrides configs{{"cleanup.policy", "compact,delete"}};
  CAF_CHECK(!defaults.resolve(configs, no_broker_overrides(), "_schemas").cleanup_delete);
  CAF_CHECK(topic_defaults{}.resolve(configs, no_broker_overrides(), "_schemas").cleanup_delete);
}

CAF_TEST_FIXTURE_SCOPE(schemas_topic_tests, two_brokers)

CAF_TEST(write caching that an older release has accepted has no effect and blocks no change) {
  auto id = spread("_schemas", {1}).id;
  CAF_CHECK(set("write.caching", "true") == errc::invalid_config);
  commit({topic_config_record{id, "write.caching", "true"}});
  CAF_CHECK(!topic_defaults{}.caches_writes(*image().find_topic(id), no_broker_overrides()));
  CAF_CHECK(set("segment.ms", "60000") == errc::none);
}

CAF_TEST(an unclean election needs its own config and leaves a gap) {
  for (const auto* name : {"_schemas", "other"}) {
    spread(name, {1, 2}, {{"min.insync.replicas", "1"}});
    alter(name, {1});
  }
  fence(1);
  for (const auto* name : {"_schemas", "other"})
    report_log(name, 2, 0, 10);
  CAF_CHECK(first("_schemas").leader == no_leader && first("other").leader == node_id{2});
  CAF_CHECK(set("unclean.leader.election.enable", "true") == errc::none);
  report_log("_schemas", 2, 0, 10);
  CAF_CHECK(first("_schemas").leader == node_id{2});
  CAF_CHECK(skipped("_schemas") == loss_epoch_gap && skipped("other") == 0);
}

CAF_TEST(a clean election leaves no gap) {
  spread("_schemas", {1, 2});
  fence(1);
  fence(2);
  unfence(2);
  CAF_CHECK(first("_schemas").leader == node_id{2} && skipped("_schemas") == 0);
}

CAF_TEST(a new topic starts behind a recovery) {
  controller_fixture recovered;
  recovered.commit({cluster_record{cluster_lineage{"here", 2, node_id{1}, 5, 5}.to_string()}});
  recovered.add_broker(1);
  recovered.spread("_schemas", {1});
  CAF_CHECK_EQUAL(recovered.first("_schemas").leader_epoch.value(), 2 * epoch_gap);
}

CAF_TEST(a restored copy of an own topic leaves no gap for a new topic) {
  auto origin = image().cluster_id() + '/' + spread("orders", {1}).id.to_string();
  auto copy = spread("copy", {1}).id;
  auto state = first("copy");
  state.leader_epoch = leader_epoch{epoch_gap};
  ++state.partition_epoch;
  commit({topic_config_record{copy, std::string{restored_from_key}, origin}, to_record(copy, 0, state)});
  spread("_schemas", {1});
  CAF_CHECK(skipped("copy") == epoch_gap && skipped("_schemas") == 0);
}

CAF_TEST(a failover of a hanging promotion leaves a gap that a new topic inherits) {
  auto act = [this](link_action action) {
    CAF_REQUIRE(run<link_reply>(alter_link{action, "old", {"a:1"}, {"there"}}).what == errc::none);
  };
  act(link_action::create);
  commit({topic_mirror_record{spread("orders", {1}).id, topic_mirror{"old", "there"}}});
  act(link_action::promote);
  CAF_CHECK_EQUAL(skipped("orders"), 0);
  act(link_action::failover);
  act(link_action::failover);
  spread("_schemas", {1});
  spread("other", {1});
  CAF_CHECK(skipped("orders") == loss_epoch_gap && skipped("_schemas") == loss_epoch_gap && skipped("other") == 0);
}

CAF_TEST_FIXTURE_SCOPE_END()
