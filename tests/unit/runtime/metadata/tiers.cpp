#define CAF_SUITE tiers
#include "caf/test/unit_test.hpp"

#include "runtime/metadata/configs/tier_config.hpp"
#include "runtime/metadata/topic_name.hpp"
#include "tests/unit/runtime/metadata/helpers.hpp"

using namespace troupe;
using namespace troupe::metadata;

namespace {

const config_entry tiering_on{"remote.storage.enable", "true"};

controller_config with_store() {
  controller_config config;
  config.defaults = topic_defaults::make({{{"object.store", "file:///store"}}, {}}).value();
  return config;
}

tier_state stored(std::uint64_t sequence, std::int64_t start, std::int64_t end) {
  return {tier_kind::tiered, sequence, offset{start}, offset{end}, leader_epoch{0}, numbered("m", sequence)};
}

struct tiers : controller_fixture {
  tiers() : controller_fixture(with_store()) {
    add_broker(1);
    add_broker(2);
    id = spread("t", {1, 2}, {tiering_on}).id;
  }

  /// Whether it changed something.
  bool send(int node, int epoch, std::optional<tier_state> state, std::uint64_t previous, std::int64_t start = 0) {
    const tier_commit one{id,       partition_id{0}, leader_epoch{epoch}, std::move(state),
                          previous, offset{start},   leader_epoch{epoch}};
    run<fencing_reply>(commit_tiers{node_id{node}, epoch_of(node), {one}});
    return !last.empty();
  }

  std::string refusal(const std::vector<config_entry>& configs, std::string topic = "t") {
    altered_resource wanted{resource_kind::topic, std::move(topic), {}};
    for (const auto& [key, value] : configs)
      wanted.changes.push_back({key, value ? config_operation::set : config_operation::remove, value});
    return run<alter_configs_reply>(alter_configs{{wanted}, true}).resources.front().what.detail;
  }

  created_topic restore(std::vector<config_entry> configs, std::vector<restore_topic::item> partitions) {
    return run<create_topics_reply>(
               restore_topic{{"back", 2, 2, {}, std::move(configs)}, std::move(partitions), producer_id{70'000}})
        .topics.front();
  }

  topic_id id;
};

} // namespace

CAF_TEST(tiering needs a store) {
  controller_fixture plain;
  plain.add_broker(1);
  CAF_CHECK_EQUAL(plain.spread("t", {1}, {tiering_on}).what.detail,
                  "remote.storage.enable = true: the controller has no object store; set object_store on every node");
}

CAF_TEST(local retention resolves within the total) {
  auto options = topic_defaults{}.resolve(
      {{"remote.storage.enable", "true"}, {"retention.ms", "500"}, {"local.retention.bytes", "70"}});
  CAF_CHECK_EQUAL(options.local_retention_ms, 500);
  CAF_CHECK_EQUAL(options.local_retention_bytes, 70);
  auto compacting = topic_defaults::make({{{"log.cleanup.policy", "compact"}}, {}}).value();
  CAF_CHECK(!compacting.resolve({{"remote.storage.enable", "true"}}).cleanup_compact);
  CAF_CHECK(wanted_tier(compacting.resolve({}), "t", tier_kind::none) == tier_kind::backup);
  CAF_CHECK(wanted_tier(compacting.resolve({}), transaction_topic_name, tier_kind::none) == tier_kind::none);
}

CAF_TEST(every topic is backed up unless it opts out or the upgrade is not final) {
  auto plain = topic_defaults{}.resolve({});
  CAF_CHECK(wanted_tier(plain, "t", tier_kind::none) == tier_kind::backup);
  CAF_CHECK(wanted_tier(plain, "totals-repartition", tier_kind::none) == tier_kind::backup);
  const auto opted_out = topic_defaults{}.resolve({{"remote.log.copy.disable", "true"}});
  CAF_CHECK(wanted_tier(opted_out, "t", tier_kind::backup) == tier_kind::none);
  plain.remote_delete_on_disable = true;
  CAF_CHECK(wanted_tier(plain, "t", tier_kind::tiered) == tier_kind::none);
  plain.backs_up_uncompacted = false;
  CAF_CHECK(wanted_tier(plain, "t", tier_kind::none) == tier_kind::none);
}

CAF_TEST_FIXTURE_SCOPE(tier_tests, tiers)

CAF_TEST(configs that conflict with tiering are refused) {
  CAF_CHECK_EQUAL(refusal({{"retention.ms", "100"}, {"local.retention.ms", "101"}}),
                  "local.retention.ms = 101: must be no more than retention.ms, which is 100");
  CAF_CHECK(!refusal({{"retention.bytes", "100"}, {"local.retention.bytes", "-1"}}).empty());
  CAF_CHECK(!refusal({{"cleanup.policy", "compact,delete"}}).empty());
  CAF_CHECK(!refusal({{"remote.log.copy.disable", "true"}, {"local.retention.ms", "5"}}).empty());
  CAF_CHECK(refusal({{"remote.log.copy.disable", "true"}}).empty());
  CAF_CHECK(!refusal({{"remote.storage.enable", "false"}}).empty());
  CAF_CHECK(!refusal({{"remote.storage.enable", std::nullopt}}).empty());
  CAF_CHECK(refusal({{"remote.storage.enable", "false"}, {"remote.log.delete.on.disable", "true"}}).empty());
  spread("plain", {1});
  CAF_CHECK(refusal({{"retention.ms", "100"}, {"local.retention.ms", "101"}}, "plain").empty()); // as in 0.2.0
}

CAF_TEST(only the leader raises the local start and disabling makes it the log start) {
  auto raises = [this](int node, int epoch, std::int64_t start) {
    run<fencing_reply>(commit_local_starts{
        node_id{node}, epoch_of(node), {{id, partition_id{0}, leader_epoch{epoch}, offset{start}}}});
    return first("t").local_start == offset{start};
  };
  CAF_REQUIRE(send(1, 0, stored(1, 0, 10), 0));
  CAF_CHECK(!raises(2, 0, 6) && !raises(1, 1, 6) && !raises(1, 0, 11));
  CAF_CHECK(raises(1, 0, 8) && !raises(1, 0, 6));
  CAF_REQUIRE(send(1, 0, stored(2, 0, 7), 1)); // a repair
  CAF_CHECK_EQUAL(first("t").local_start, offset{7});
  commit({topic_config_record{id, "remote.storage.enable", "false"},
          topic_config_record{id, "remote.log.delete.on.disable", "true"}});
  CAF_REQUIRE(send(1, 0, tier_state{tier_kind::none, 3, offset{2}, offset{2}}, 2)); // the leader has not trimmed yet
  CAF_CHECK_EQUAL(first("t").tier->start, offset{7});
  CAF_CHECK_EQUAL(first("t").local_start, offset{0});
}

CAF_TEST(the local start outlasts changes of the ISR and of the leader) {
  CAF_REQUIRE(send(1, 0, stored(1, 0, 10), 0));
  run<fencing_reply>(commit_local_starts{node_id{1}, epoch_of(1), {{id, partition_id{0}, leader_epoch{0}, offset{8}}}});
  for (const auto node : {2, 1}) {
    const auto before = first("t").partition_epoch;
    fence(node);
    CAF_REQUIRE(first("t").partition_epoch > before);
    CAF_CHECK_EQUAL(first("t").local_start, offset{8});
  }
}

CAF_TEST(a commit needs the current leader epoch and the previous sequence) {
  auto partition_epoch = first("t").partition_epoch;
  CAF_CHECK(send(1, 0, stored(1, 0, 10), 0));
  CAF_CHECK(!send(1, 0, stored(1, 0, 10), 0));
  CAF_CHECK(!send(1, 0, stored(3, 0, 30), 2));
  CAF_CHECK(!send(2, 0, stored(2, 0, 20), 1));
  CAF_CHECK(!send(1, 0, stored(2, 20, 10), 1));
  CAF_CHECK(first("t").partition_epoch == partition_epoch);
  fence(1);
  unfence(1);
  alter("t", {1, 2});
  fence(2);
  CAF_CHECK(*first("t").tier == stored(1, 0, 10));
  CAF_CHECK(!send(1, 0, stored(2, 0, 20), 1));
  CAF_CHECK(send(1, 2, stored(2, 0, 20), 1));
}

CAF_TEST(an upload never lowers a start that was raised meanwhile) {
  send(1, 0, stored(1, 0, 10), 0);
  CAF_CHECK(send(1, 0, std::nullopt, 0, 25));
  CAF_CHECK(!send(1, 0, std::nullopt, 0, 24));
  CAF_CHECK(send(1, 0, stored(2, 0, 20), 1));
  CAF_CHECK(*first("t").tier == stored(2, 25, 25));
}

CAF_TEST(a leader cannot end tiering unless the topic asks for it) {
  send(1, 0, stored(1, 0, 10), 0);
  const tier_state off{tier_kind::none, 2, offset{5}, offset{5}};
  commit({topic_config_record{id, "remote.log.delete.on.disable", "true"}});
  CAF_CHECK(!send(1, 0, off, 1));
  commit({topic_config_record{id, "remote.storage.enable", "false"}});
  CAF_CHECK(send(1, 0, off, 1));
}

CAF_TEST(a deleted topic is retired until it is purged) {
  send(1, 0, stored(1, 0, 10), 0);
  CAF_CHECK(*decode_snapshot(encode_snapshot(image()).view()).value() == image());
  spread("plain", {1});
  run<delete_topics_reply>(delete_topics{{{"t", {}}, {"plain", {}}}});
  CAF_CHECK_EQUAL(image().retired_topics().size(), 1u);
  CAF_CHECK(*decode_snapshot(encode_snapshot(image()).view()).value() == image());
  run<fencing_reply>(commit_tiers{node_id{1}, epoch_of(1), {}, {id}});
  CAF_CHECK(image().retired_topics().empty());
}

CAF_TEST(a restored partition starts above the epochs and producer ids of its source) {
  const restore_topic::item second{partition_id{1}, leader_epoch{7}, stored(40, 5, 90)};
  CAF_CHECK(restore({}, {second}).what == errc::invalid_config);
  CAF_CHECK(restore({tiering_on}, {second, second}).what == errc::invalid_request);
  CAF_CHECK(restore({tiering_on}, {{partition_id{2}, leader_epoch{0}, stored(1, 0, 1)}}).what == errc::invalid_request);
  CAF_CHECK(image().find_topic("back") == nullptr);
  CAF_CHECK(restore({tiering_on}, {second}).what == errc::none);
  const auto& partition = image().find_topic("back")->partitions[1];
  CAF_CHECK(partition.leader_epoch == leader_epoch{8});
  CAF_CHECK(partition.tier->end == offset{90});
  CAF_CHECK(image().next_producer_id() == producer_id{70'000});
  CAF_CHECK(restore({tiering_on}, {second}).what == errc::topic_already_exists);
}

CAF_TEST(a restored partition that was never stored gets only its epoch) {
  CAF_CHECK(restore({}, {{partition_id{0}, leader_epoch{7}, {.sequence = 1}}}).what == errc::none);
  const auto& partition = image().find_topic("back")->partitions[0];
  CAF_CHECK(partition.leader_epoch == leader_epoch{8} && !partition.tier);
}

CAF_TEST_FIXTURE_SCOPE_END()
