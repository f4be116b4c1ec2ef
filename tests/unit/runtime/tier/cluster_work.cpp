#define CAF_SUITE cluster_work
#include "caf/test/unit_test.hpp"

#include "runtime/metadata/security_image.hpp"
#include "tests/unit/runtime/tier/tier_rig.hpp"

using namespace troupe;
using namespace troupe::tier;

namespace {

struct keepers : tier_rig {
  struct broker {
    broker(tier_rig& rig, objects::simulated_bucket& bucket, int id)
        : store(bucket), ports{store, rig.clock, rig.options, rig.board},
          keeper(ports, node_id{id}, [&rig, id](const topic_id& topic) {
            rig.defer(1, [&rig, id, topic] {
              rig.run<metadata::fencing_reply>(metadata::commit_tiers{node_id{id}, rig.epoch_of(id), {}, {topic}});
            });
          }) {}

    objects::simulated_object_store store;
    tier_ports ports;
    cluster_keeper keeper;
    metadata::metadata_version seen;
  };

  keepers() {
    brokers.emplace_back(*this, bucket, 1);
    brokers.emplace_back(*this, bucket, 2);
    also_advance = [this] {
      auto due_ms = INT64_MAX;
      for (auto& one : brokers) {
        if (std::exchange(one.seen, version) != version)
          one.keeper.update(
              core.image(),
              {.from = {}, .to = {}, .everything = true, .topics = {}, .removed_topics = {}, .brokers = {}});
        one.keeper.advance(true);
        due_ms = std::min(due_ms, one.keeper.due_ms());
      }
      return due_ms;
    };
  }

  metadata::image_ptr newest_snapshot() const {
    return metadata::decode_snapshot(bucket.objects().at(*keys(".snapshot", "one/").rbegin()).view()).value();
  }

  objects::simulated_bucket other_bucket{2, std::bind_front(&tier_rig::defer, this)};
  std::list<broker> brokers;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(cluster_work_tests, keepers)

CAF_TEST(a change of the metadata is in the store within the interval) {
  pass(5'000);
  create("later");
  pass(options.upload_interval_ms);
  CAF_CHECK(newest_snapshot()->find_topic("later") != nullptr);
  CAF_CHECK_EQUAL(keys(".snapshot", "one/").size(), 3u);
  brokers.pop_front();
  fence(1);
  create("last");
  pass(options.upload_interval_ms);
  CAF_CHECK(newest_snapshot()->find_topic("last") != nullptr);
}

CAF_TEST(verifiers are stored only on request) {
  commit({metadata::credential_record{"alice", metadata::scram_hash::sha_256, {{"salt", "stored", "server", 4'096}}}});
  pass(2'000);
  CAF_CHECK(newest_snapshot()->security().snapshot().empty());
  options.backs_up_users = true;
  pass(2'000);
  CAF_CHECK(newest_snapshot()->security().snapshot() == image().security().snapshot());
}

CAF_TEST(a deleted topic is forgotten only after a late write has been removed) {
  write(200);
  pass(2'000);
  leaders.clear();
  run<metadata::delete_topics_reply>(metadata::delete_topics{{{"t", {}}}});
  while (!keys().empty())
    pass(100);
  pass(10 * options.grace_ms());
  reader_store->put(folder() + "late.data", {bytes::copy_of("late")}, [](const auto&) {});
  pass(100);
  CAF_CHECK(image().retired_topics().find(name.topic) != nullptr);
  settle();
  CAF_CHECK(keys().empty());
  CAF_CHECK(image().retired_topics().empty());
}

CAF_TEST(a broker with another store is noticed) {
  pass(2'000);
  CAF_CHECK(brokers.front().keeper.is_store_shared());
  add_broker(3);
  brokers.emplace_back(*this, other_bucket, 3);
  pass(100);
  for (const auto& one : brokers) {
    CAF_CHECK(!one.keeper.is_store_shared());
    CAF_CHECK(one.keeper.problem().empty());
    CAF_CHECK_EQUAL(one.keeper.may_upload(), &one != &brokers.back());
  }
  pass(11'000);
  CAF_CHECK(brokers.front().keeper.problem().starts_with("broker 3 has written nothing"));
  brokers.pop_back();
  brokers.emplace_back(*this, bucket, 3);
  pass(2'000);
  CAF_CHECK(brokers.front().keeper.is_store_shared());
}

CAF_TEST_FIXTURE_SCOPE_END()
