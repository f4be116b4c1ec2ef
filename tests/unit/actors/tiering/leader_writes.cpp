// The objects that commands have the brokers change.
#define CAF_SUITE leader_writes
#include "caf/test/unit_test.hpp"

#include "actors/admin_client/tier_admin.hpp"
#include "actors/operations/tier/leader_writes.hpp"
#include "tests/unit/actors/tiering/tiered_cluster.hpp"

using namespace troupe;
using namespace troupe::test;

CAF_TEST(only the leader changes objects and never those of a commit) {
  tiered_cluster cluster{3};
  cluster.start();
  cluster.create("t", {{2, 1}}, tiered_cluster::tiered());
  cluster.write("t", 3);
  CAF_REQUIRE(cluster.evicts("t", 3));
  auto admin = cluster.admin();
  const auto tiers = admin_requests::describe_tiers(admin, std::nullopt).value();
  const auto state = tier::decode_head(tiers.topics.at("t").partitions.at(0).head.view()).value();
  const auto folder = state.manifest.substr(0, state.manifest.rfind('/') + 1);
  auto key_of = [&](metadata::writer_token writer, std::uint64_t number) {
    return tier::object_key(folder, {state.sequence + 1, leader_epoch{0}, tier::nonce_of(writer, number << 32)},
                            tier::data_suffix);
  };
  auto& bucket = cluster.runtime.store.bucket();
  const operations::upkeep_choices choices;
  const operations::opened_store unusable{std::make_shared<objects::simulated_object_store>(bucket), "", ""};
  const operations::upkeep run{choices, unusable, admin};
  cluster.node(1).store->is_disconnected = cluster.node(3).store->is_disconnected = true;

  const auto content = bytes::copy_of("content");
  const auto first = key_of(tiers.writer, 1);
  const auto copy = key_of(tiers.writer, 2);
  const auto foreign = key_of(metadata::writer_token{tiers.writer.value() ^ 1U}, 1);
  CAF_CHECK(operations::write_objects(run, {{copy, {}, first}}).error() == errc::busy);
  CAF_REQUIRE(operations::write_objects(run, {{first, content}, {copy, {}, first}}));
  CAF_CHECK(bucket.objects().at(copy) == content);
  CAF_CHECK(!operations::write_objects(run, {{foreign, content}}));
  bucket.store(foreign, content);
  CAF_CHECK(operations::remove_objects(run, {&foreign, 1}) && !bucket.objects().contains(foreign));

  for (const auto& key : {state.manifest, tier::head_key(folder, state), "other-" + first, folder + "../x"}) {
    CAF_CHECK(operations::write_objects(run, {{key, content}}).error() == errc::busy);
    CAF_CHECK(operations::remove_objects(run, {&key, 1}).error() == errc::busy);
  }
  cluster.node(2).store->refuses_puts = true;
  CAF_CHECK(!operations::write_objects(run, {{key_of(tiers.writer, 3), content}}));
  CAF_CHECK(cluster.has_all_records("t"));
}

CAF_TEST(an attachment records each abandoned writer once and never the current one) {
  tiered_cluster cluster{1};
  cluster.start();
  auto admin = cluster.admin();
  const auto own = admin_requests::describe_tiers(admin, std::nullopt).value().writer;
  CAF_REQUIRE(
      admin_requests::restore_topic(admin, {.name = "t", .attaches = true, .abandoned_writers = {7, own.value(), 7}}));
  cluster.restart(1);
  CAF_CHECK(admin_requests::names_deleted(admin, "writer").value() == std::set<std::string>{"7"});
}
