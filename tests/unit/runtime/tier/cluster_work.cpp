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
    restart_brokers();
    also_advance = [this] {
      auto due_ms = INT64_MAX;
      for (auto& one : brokers) {
        if (std::exchange(one.seen, version) != version)
          one.keeper.update(
              core.image(),
              {.from = {}, .to = {}, .everything = true, .topics = {}, .removed_topics = {}, .brokers = {}});
        one.keeper.advance(true);
        if (auto report = one.keeper.take_report()) {
          commit_report(*report);
          due_ms = 0;
        }
        due_ms = std::min(due_ms, one.keeper.due_ms());
      }
      return due_ms;
    };
  }

  /// It changes only the ownership, so the delta is empty.
  void commit_report(const metadata::report_store& report) {
    const auto before = version;
    run<metadata::fencing_reply>(report);
    for (auto& one : brokers)
      if (one.seen == before) {
        one.seen = version;
        one.keeper.update(core.image(), {});
      }
  }

  metadata::image_ptr newest_snapshot() const {
    return metadata::decode_snapshot(bucket.objects().at(*keys(".snapshot", "one/").rbegin()).view()).value();
  }

  bool is_in_a_snapshot(const topic_id& topic) const {
    return std::ranges::any_of(keys(".snapshot", "one/"), [&](const std::string& key) {
      return metadata::decode_snapshot(bucket.objects().at(key).view()).value()->find_topic(topic) != nullptr;
    });
  }

  void delete_topic(const std::string& topic) {
    run<metadata::delete_topics_reply>(metadata::delete_topics{{{topic, {}}}});
  }

  void restore_as(const std::string& topic, metadata::tier_state head) {
    head.history = {};
    auto restored = run<metadata::create_topics_reply>(metadata::restore_topic{
        {topic, 1, 1, {}, {{"remote.storage.enable", "true"}}}, {{partition_id{0}, leader_epoch{0}, head}}});
    name.topic = restored.topics.front().id;
    leaders.emplace_back(*this, partition().leader, partition().leader_epoch);
  }

  /// The original stays the rig's partition, and the copy has no leader.
  void copy_as(const std::string& topic, metadata::tier_state head, const std::string& origin) {
    head.history = {};
    metadata::restore_topic wanted{{topic, 1, 1, {}, {{"remote.storage.enable", "true"}}},
                                   {{partition_id{0}, leader_epoch{0}, head}}};
    const auto id = run<metadata::create_topics_reply>(wanted).topics.front().id;
    if (!origin.empty())
      commit({metadata::topic_config_record{id, "remote.log.restored.from", origin}});
  }

  void turn_tiering_off() {
    commit({metadata::topic_config_record{name.topic, "remote.storage.enable", "false"},
            metadata::topic_config_record{name.topic, "remote.log.delete.on.disable", "true"}});
    goal.kind = metadata::tier_kind::none;
  }

  void restart_brokers() {
    brokers.clear();
    brokers.emplace_back(*this, bucket, 1);
    brokers.emplace_back(*this, bucket, 2);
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

CAF_TEST(a broker that is no longer in charge does not report its last failure) {
  bucket.faults.is_down = true;
  pass(5'000);
  CAF_CHECK(!brokers.front().keeper.problem().empty());
  bucket.faults.is_down = false;
  pass(20'000);
  bucket.faults.is_down = true;
  pass(5'000);
  fence(1);
  bucket.faults.is_down = false;
  pass(20'000);
  CAF_CHECK_EQUAL(brokers.front().keeper.problem(), "");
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

CAF_TEST(a deleted topic stays for the delay also if the brokers restart) {
  options.deletion_delay_ms = 100'000;
  write(200);
  pass(20'000);
  leaders.clear();
  const auto whole = reachable();
  delete_topic("t");
  for (int i = 0; i < 9; ++i) {
    pass(11'000);
    restart_brokers();
  }
  CAF_CHECK(is_restorable() && reachable() == whole);
  CAF_CHECK(is_in_a_snapshot(name.topic));
  pass(20'000);
  CAF_CHECK(keys({}, topic_folder(cluster_id, name.topic)).empty());
  CAF_CHECK_EQUAL(keys(".snapshot", "one/").size(), 3u);
}

CAF_TEST(the delay of a deleted topic runs while a restarted broker may not remove anything) {
  options.deletion_delay_ms = 100'000;
  write(200);
  pass(20'000);
  leaders.clear();
  brokers.clear();
  delete_topic("t");
  broker restarted{*this, bucket, 1};
  topic_purge purge{restarted.ports, [](const topic_id&) {}};
  purge.update(core.image(),
               {.from = {}, .to = {}, .everything = true, .topics = {}, .removed_topics = {}, .brokers = {}});
  auto is_waiting = true;
  also_advance = [&] {
    purge.advance(!is_waiting);
    return purge.due_ms();
  };
  pass(90'000);
  is_waiting = false;
  pass(9'000);
  CAF_CHECK(is_restorable());
  pass(20'000);
  CAF_CHECK(keys({}, topic_folder(cluster_id, name.topic)).empty());
}

CAF_TEST(the objects of a deleted topic stay while a restored copy lists them) {
  write(600);
  pass(20'000);
  const auto source = folder();
  const auto head = state();
  leaders.clear();
  delete_topic("t");
  restore_as("copy", head);
  goal.owned_source = source;
  settle();
  CAF_CHECK(store_equals_log());
  auto before = keys(".data", source).size();
  goal.start = offset{700};
  settle();
  CAF_CHECK(store_equals_log());
  CAF_CHECK_EQUAL(keys(".data", source).size(), before); // the whole folder is spared
  goal.start = state().end;
  settle();
  CAF_CHECK(keys({}, source).empty());
  leaders.clear();
  delete_topic("copy");
  settle();
  CAF_CHECK(keys({}, source).empty() && keys().empty());
}

CAF_TEST(an object stays while a copy in the cluster lists it whatever its original does) {
  const std::vector<std::function<void(keepers&)>> changes{
      [](keepers& rig) { rig.turn_tiering_off(); }, [](keepers& rig) { rig.goal.start = rig.state().end; },
      [](keepers& rig) { rig.write(600); }, // replaces the manifest
  };
  for (const auto& change : changes)
    for (const std::string origin : {"original", "none", "a purged copy"}) {
      keepers rig;
      rig.write(600);
      rig.pass(20'000);
      auto listed = rig.reachable();
      std::erase_if(listed, [](const std::string& key) { return key.ends_with(".head"); });
      const auto source = origin == "original" ? rig.name.topic : topic_id{};
      rig.copy_as("copy", rig.state(), origin == "none" ? "" : "one/" + source.to_string());
      change(rig);
      rig.settle();
      rig.elect_other();
      rig.settle();
      CAF_CHECK(std::ranges::includes(rig.keys(), listed));
      rig.delete_topic("copy");
      rig.settle();
      CAF_CHECK(!std::ranges::includes(rig.keys(), listed));
      CAF_CHECK(rig.keys() == rig.reachable());
    }
}

CAF_TEST(the objects that a copy has held go soon after it) {
  write(600);
  pass(20'000);
  copy_as("copy", state(), "");
  goal.start = state().end;
  for (int wait = 0; wait < 20; ++wait)
    pass(options.grace_ms());
  CAF_CHECK(!keys(".data").empty());
  delete_topic("copy");
  pass(4 * options.grace_ms());
  CAF_CHECK(keys(".data").empty());
}

CAF_TEST(a deleted copy keeps its objects while it can be restored) {
  options.deletion_delay_ms = 3 * options.sweep_interval_ms();
  write(600);
  pass(20'000);
  const auto data = keys(".data");
  copy_as("copy", state(), "");
  const topic_partition copy{image().find_topic("copy")->id, name.partition};
  const auto head = *image().find_partition(copy)->tier;
  reader_store->put(head_key(partition_folder(cluster_id, copy), head), {encode_head(head)}, [](const auto&) {});
  pass(100);
  delete_topic("copy");
  turn_tiering_off();
  pass(options.deletion_delay_ms - options.grace_ms());
  CAF_CHECK(keys(".data") == data);
  pass(6 * options.grace_ms());
  CAF_CHECK(keys(".data").empty());
}

CAF_TEST(a node reads the manifest of an unrelated old topic only once) {
  constexpr std::uint64_t old_topics = 100;
  write(10);
  pass(20'000);
  for (std::uint64_t i = 0; i < old_topics; ++i) { // their histories no longer show how they began
    const topic_partition other{spread("old" + std::to_string(i), {1, 2}, {}).id, name.partition};
    auto old = state();
    old.history = {};
    old.manifest = partition_folder(cluster_id, other) + old.manifest.substr(folder().size());
    reader_store->put(old.manifest, {encode_manifest({.folders = {partition_folder(cluster_id, other)}})},
                      [](const auto&) {});
    commit({metadata::tier_record{other.topic, other.partition, old}});
  }
  auto gets_of_next_leader = [this] {
    const auto before = bucket.counters().gets;
    leaders.clear();
    restart_brokers();
    elect_other();
    write(10);
    pass(20'000);
    return bucket.counters().gets - before;
  };
  CAF_CHECK_GREATER_OR_EQUAL(gets_of_next_leader(), old_topics);
  CAF_CHECK_LESS(gets_of_next_leader(), old_topics / 2);
  CAF_CHECK(keys() == reachable());
}

CAF_TEST(a copy holds up all removals while its manifest is missing and then only those of its source) {
  write(1'200);
  pass(20'000);
  const auto head = state();
  const auto content = bucket.objects().at(head.manifest);
  const auto data = keys(".data");
  copy_as("copy", head, "one/" + name.topic.to_string());
  bucket.drop(head.manifest);
  turn_tiering_off();
  settle();
  CAF_CHECK(keys(".data") == data);
  const lending while_missing{board};
  CAF_CHECK(!while_missing.may_remove_from("one/another/0/"));
  CAF_CHECK(brokers.front().keeper.problem().find("copy/0 may be a restored copy") != std::string::npos);
  bucket.drop(*keys(".page").begin());
  reader_store->put(head.manifest, {content}, [](const auto&) {});
  settle();
  CAF_CHECK(keys(".data") == data);
  CAF_CHECK(lending{board}.may_remove_from("one/another/0/"));
  CAF_CHECK_EQUAL(brokers.front().keeper.problem(), "");
}

CAF_TEST(a copy that owns its source removes nothing of a live topic) {
  write(600);
  pass(20'000);
  const auto source = folder();
  const auto source_keys = keys();
  leaders.clear();
  restore_as("copy", state());
  commit({metadata::topic_config_record{name.topic, "remote.log.delete.restored", "true"}});
  goal.owned_source = source;
  goal.start = offset{700};
  settle();
  leaders.clear();
  delete_topic("copy");
  settle();
  CAF_CHECK(keys().empty());
  CAF_CHECK(keys({}, source) == source_keys);
}

CAF_TEST(the purge of an owner removes the objects of its source and of no earlier one) {
  write(100);
  pass(20'000);
  leaders.clear();
  const auto source = partition_folder("staging", name);
  const auto earlier = partition_folder("production", name);
  auto listed = decode_manifest(bucket.objects().at(state().manifest).view()).value();
  listed.folders.insert(listed.folders.end(), {earlier, source});
  bucket.drop(state().manifest);
  bucket.store(state().manifest, encode_manifest(listed));
  for (const auto& other : {source, earlier})
    bucket.store(object_key(other, {1, leader_epoch{0}, 1}, data_suffix), bytes::copy_of("records"));
  commit({metadata::topic_config_record{name.topic, "remote.log.restored.from", "staging/" + name.topic.to_string()},
          metadata::topic_config_record{name.topic, "remote.log.delete.restored", "true"}});
  pass(20'000);
  delete_topic("t");
  restart_brokers();
  settle();
  CAF_CHECK(keys().empty() && keys({}, source).empty());
  CAF_CHECK_EQUAL(keys({}, earlier).size(), 1U);
}

CAF_TEST(a page that a copy has lost does not hold up the purge of another topic) {
  write(1'200);
  pass(20'000);
  const auto page = *keys(".page").begin();
  const auto head = state();
  for (const auto* topic : {"copy", "other"}) {
    leaders.clear();
    restore_as(topic, head);
    pass(20'000);
  }
  leaders.clear();
  bucket.drop(page); // as the original's retention did before 0.8.0
  CAF_REQUIRE(!keys().empty());
  delete_topic("other");
  settle();
  CAF_CHECK(keys().empty());
}

CAF_TEST(the last snapshot of a topic that the metadata have lost is kept) {
  write(10);
  pass(20'000);
  leaders.clear();
  commit({metadata::remove_topic_record{name.topic}, metadata::retired_topic_record{name.topic, std::nullopt}});
  settle();
  CAF_CHECK(is_restorable() && !keys(".data").empty());
  CAF_CHECK(is_in_a_snapshot(name.topic));
  CAF_CHECK_EQUAL(keys(".snapshot", "one/").size(), 4u);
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
