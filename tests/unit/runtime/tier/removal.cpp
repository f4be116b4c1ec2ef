#define CAF_SUITE removal
#include "caf/test/unit_test.hpp"

#include "runtime/tier/manifest_draft.hpp"
#include "tests/unit/runtime/tier/tier_rig.hpp"

using namespace troupe;
using namespace troupe::tier;

CAF_TEST_FIXTURE_SCOPE(removal_tests, tier_rig)

CAF_TEST(failed uploads do not count against retention bytes) {
  write(200);
  pass(1'000);
  goal.retention.size_bytes = state().size_bytes + 20'000;
  bucket.faults.late_put_one_in = 1;
  write(60);
  for (int minute = 0; minute < 180; ++minute) {
    current().check_retention();
    pass(60'000);
  }
  CAF_CHECK(state().start == offset{0});
  bucket.faults.late_put_one_in = 0;
  settle();
  CAF_CHECK(state().end == log.log_end());
  CAF_CHECK(store_equals_log());
  CAF_CHECK(keys() == reachable());
}

CAF_TEST(retention by size keeps at least the limit across pages) {
  write(1'200);
  pass(1'000);
  CAF_REQUIRE_GREATER(keys(".page").size(), 3u);
  goal.retention.size_bytes = 50'000;
  current().check_retention();
  settle();
  CAF_CHECK_GREATER_OR_EQUAL(state().size_bytes, 50'000);
  CAF_CHECK_LESS(state().size_bytes, 50'000 + 16'300);
  CAF_CHECK(store_equals_log());
  CAF_CHECK(keys() == reachable());
}

CAF_TEST(retention by age also reaches records that are not uploaded) {
  write(100);
  pass(1'000);
  goal.uploads = false;
  write(100);
  goal.retention.age_ms = 5'000;
  current().check_retention();
  pass(6'000);
  CAF_CHECK(state().start == offset{0});
  current().check_retention();
  settle();
  CAF_CHECK(state().start == log.log_end());
  CAF_CHECK(keys(".data").empty());
}

CAF_TEST(an object goes only after the start and the head and the grace period) {
  write(400);
  pass(1'000);
  settle();
  std::int64_t raised_at_ms = 0;
  bucket.before_remove = [&](const std::string& key) {
    CAF_CHECK(!reachable().contains(key));
    CAF_CHECK(state().start == offset{333});
    CAF_CHECK_GREATER_OR_EQUAL(time_ms(), raised_at_ms + options.grace_ms());
  };
  bucket.faults.is_down = true;
  goal.start = offset{333};
  pass(10);
  CAF_CHECK(state().start == offset{333}); // DeleteRecords needs no store
  pass(30'000);
  bucket.faults.is_down = false;
  bucket.faults.partial_remove_one_in = 2;
  raised_at_ms = time_ms();
  auto before = keys(".data").size();
  settle();
  CAF_CHECK_LESS(keys(".data").size(), before);
  CAF_CHECK(store_equals_log());
  CAF_CHECK(keys() == reachable());
}

CAF_TEST(a deletion may overtake an upload) {
  bucket.faults.latency_min_ms = bucket.faults.latency_max_ms = 50;
  for (int moment_ms = 0; moment_ms < 300; moment_ms += 25) {
    write(70);
    pass(moment_ms);
    write(2);
    goal.start = log.log_end() - 3;
    pass(2'000);
    CAF_CHECK(state().start == goal.start);
    CAF_CHECK(state().end == log.log_end());
    CAF_CHECK(store_equals_log());
  }
  settle();
  CAF_CHECK(keys() == reachable());
}

CAF_TEST(uploads go on if tiering is turned on again before the controller hears that it was off) {
  write(100);
  settle();
  goal.kind = metadata::tier_kind::none;
  pass(5'000);
  goal.kind = metadata::tier_kind::tiered;
  write(100);
  settle();
  CAF_CHECK(state().start == offset{0} && state().end == log.log_end());
}

CAF_TEST(a deposed leader does not take the heads of its successor for another history) {
  commit({metadata::store_writer_record{metadata::writer_token{7}}});
  write(100);
  settle();
  write(100);
  pass(options.upload_interval_ms);
  elect_other();
  write(100);
  settle();
  CAF_CHECK_EQUAL(leaders.front().core.report().problem, "");
}

CAF_TEST(the leftovers of a deposed leader are removed from a store that accepts no uploads) {
  commit({metadata::store_writer_record{metadata::writer_token{7}}});
  write(100);
  settle();
  const object_id id{state().sequence + 100, partition().leader_epoch, nonce_of(image().store_writer(), 1)};
  const auto leftover = object_key(folder(), id, data_suffix);
  CAF_REQUIRE(await<void>([&](auto done) { reader_store->put(leftover, {bytes::copy_of("part")}, done); }));
  elect_other();
  leaders.pop_front();
  bucket.faults.late_put_one_in = 1;
  bucket.faults.late_put_max_ms = INT32_MAX;
  write(100);
  settle();
  CAF_CHECK(!bucket.objects().contains(leftover));
}

CAF_TEST(tiering begins at the local start and again after it was turned off) {
  commit({metadata::topic_config_record{name.topic, "remote.storage.enable", "false"},
          metadata::topic_config_record{name.topic, "remote.log.delete.on.disable", "true"}});
  goal.kind = metadata::tier_kind::none;
  write(300);
  remove_local(offset{101});
  settle();
  CAF_CHECK(bucket.objects().empty());
  for (auto local_start : {offset{101}, offset{400}}) {
    goal.kind = metadata::tier_kind::tiered;
    settle();
    CAF_CHECK(state().start == local_start);
    CAF_CHECK(state().end == log.log_end());
    CAF_CHECK(store_equals_log());
    remove_local(offset{400});
    goal.kind = metadata::tier_kind::none;
    settle();
    CAF_CHECK(keys(".data").empty());
    CAF_CHECK(keys(".page").empty());
  }
}

CAF_TEST(a leader that has lost local segments keeps the older records in the store) {
  write(100);
  pass(1'000);
  write(100);
  leaders.clear();
  remove_local(offset{300});
  elect_other();
  settle();
  CAF_CHECK(state().start == offset{0});
  CAF_CHECK(state().end == offset{200});
  CAF_CHECK(joined(read(offset{198}, 1).value().slices) == joined(batches_in(offset{198}, offset{200})));
  goal.retention.age_ms = 1; // once later records have expired, so have the missing ones
  current().check_retention();
  settle();
  CAF_CHECK(state().start > offset{300});
}

CAF_TEST(a gap is reported however many objects surround it) {
  write(1'000);
  settle();
  write(100);
  leaders.clear();
  remove_local(offset{2'100});
  elect_other();
  pass(1'000);
  manifest_draft draft{*current().known_manifest(), state(), folder()}; // as `troupe tier repair` does
  auto gap = gap_object(offset{2'000}, offset{2'100}, state().last_epoch, limits::kib).finish({});
  gap.entry.id = {state().sequence + 1, state().last_epoch, nonce_of(goal.writer, 1)};
  draft.add(gap.entry, gap.epochs);
  const auto key = object_key(folder(), gap.entry.id, manifest_suffix);
  objects::simulated_object_store store{bucket};
  store.put(object_key(folder(), gap.entry.id, data_suffix), gap.content, [](const result<void>&) {});
  store.put(key, {encode_manifest(draft.content())}, [](const result<void>&) {});
  pass(100);
  commit({metadata::tier_record{name.topic, name.partition, draft.state(key)}});
  write(1'000);
  settle();
  CAF_CHECK(!keys(".page").empty());
  const std::vector<std::pair<offset, offset>> gaps{{offset{2'000}, offset{2'100}}};
  CAF_CHECK(current().report().gaps.value() == gaps);
}

CAF_TEST(a restored partition leaves its source alone until it owns it) {
  write(600);
  settle();
  auto source = folder();
  auto source_keys = keys();
  auto head = state();
  head.history = {};
  leaders.clear();
  cluster_id = "two";
  auto restored = run<metadata::create_topics_reply>(metadata::restore_topic{
      {"copy", 1, 1, {}, {{"remote.storage.enable", "true"}}}, {{partition_id{0}, leader_epoch{0}, head}}});
  name.topic = restored.topics.front().id;
  leaders.emplace_back(*this, partition().leader, partition().leader_epoch);
  write(100);
  goal.start = offset{700};
  settle();
  CAF_CHECK(store_equals_log());
  CAF_CHECK(keys({}, source) == source_keys);
  goal.owned_source = source;
  settle();
  CAF_CHECK(store_equals_log());
  auto all = keys({}, source);
  all.merge(keys());
  CAF_CHECK(all == reachable());
}

CAF_TEST(random faults leave a restorable store and no orphan) {
  bucket.faults = {.latency_max_ms = 80,
                   .timeout_ms = 3'000,
                   .failure_one_in = 8,
                   .late_put_one_in = 10,
                   .unanswered_put_one_in = 30,
                   .partial_remove_one_in = 3};
  goal.retention.size_bytes = 150'000;
  for (int step = 0; step < 600; ++step) {
    write(static_cast<int>(random.below(12)));
    commit_delay_ms = static_cast<std::int64_t>(random.below(random.one_in(10) ? 3'000 : 10));
    if (random.one_in(25))
      elect_other();
    if (random.one_in(10))
      current().check_retention();
    if (random.one_in(100))
      goal.start = std::max(goal.start, offset{static_cast<std::int64_t>(
                                            random.below(static_cast<std::uint64_t>(log.log_end().value()) + 1))});
    pass(static_cast<std::int64_t>(random.below(400)));
    if (leaders.size() > 2)
      leaders.pop_front();
    CAF_REQUIRE(is_restorable());
  }
  bucket.faults = {};
  commit_delay_ms = 2;
  pass(1);
  leaders.erase(leaders.begin(), std::prev(leaders.end()));
  settle();
  CAF_CHECK(state().end == log.log_end());
  CAF_CHECK(store_equals_log());
  CAF_CHECK(keys() == reachable());
}

CAF_TEST(a day of trickling costs the requests that the manual lists) {
  options = {};
  leaders.clear();
  elect_other();
  goal.retention.age_ms = 3'600'000;
  auto trickle = [&](int hours) {
    auto before = bucket.counters();
    for (int step = 0; step < hours * 120; ++step) {
      write(1);
      if (step % 10 == 0)
        current().check_retention();
      pass(30'000);
    }
    return std::pair{bucket.counters().puts - before.puts, bucket.counters().lists - before.lists};
  };
  trickle(2);
  auto [puts, lists] = trickle(24);
  CAF_CHECK_LESS_OR_EQUAL(puts, 960u);
  CAF_CHECK_LESS_OR_EQUAL(lists, 32u);
  CAF_CHECK_LESS(keys(".data").size(), 32u);
  CAF_CHECK(is_restorable());
  bucket.faults.partial_remove_one_in = 1; // as in a locked bucket
  CAF_CHECK_LESS(trickle(24).second, 40u);
  bucket.faults = {};
  settle();
  CAF_CHECK(keys() == reachable());
}

CAF_TEST(a requested deletion reaches the head at once) {
  write(100);
  settle();
  for (auto start : {offset{2}, offset{150}}) {
    goal.start = start;
    pass(20);
    CAF_CHECK(state().start == start && keys(".head").contains(head_key(folder(), state())));
  }
}

CAF_TEST(a new leader applies retention while the store is down) {
  goal.retention.age_ms = 60'000;
  for (auto restarts : {false, true}) {
    write(100);
    pass(1'000);
    remove_local(state().end - 20);
    auto start = state().start;
    bucket.faults.is_down = true;
    leaders.clear();
    restarts ? start_from(state()) : elect_other();
    await_leading();
    write(100);
    for (auto expected : {start, log.log_end()}) {
      pass(40'000);
      current().check_retention();
      pass(10);
      CAF_CHECK(state().start == expected);
    }
    bucket.faults.is_down = false;
    settle();
    CAF_CHECK(keys(".data").empty() && current().report().problem.empty());
  }
}

CAF_TEST(a pending eviction deletes no record whether or not the store is down) {
  write(100);
  settle();
  CAF_REQUIRE(log.segment_count() > 1 && state().end == log.log_end());
  CAF_REQUIRE(log.evict_copy({state().end}, log.log_end()).has_value());
  for (auto is_down : {true, false}) {
    bucket.faults.is_down = is_down;
    leaders.clear();
    elect_other();
    await_leading();
    pass(40'000);
    current().check_retention();
    pass(10);
    CAF_CHECK_EQUAL(state().start.value(), 0);
  }
  carry_out(log.next_deletion(log.log_end()));
  CAF_CHECK(log.log_start() == state().end);
}

CAF_TEST(a search for orphans waits for a permit and returns it even if it fails) {
  write(600);
  settle();
  auto orphan = object_key(folder(), {1, leader_epoch{0}, nonce_of(state().history.writer(), 7)}, data_suffix);
  bucket.store(orphan, bytes::copy_of("abandoned"));
  std::vector<std::shared_ptr<const void>> others;
  while (auto permit = board.take_search_permit(4))
    others.push_back(permit);
  CAF_REQUIRE_EQUAL(others.size(), 4u);
  auto gets = bucket.counters().gets;
  settle();
  CAF_CHECK(bucket.counters().gets == gets && keys().contains(orphan));
  others.pop_back();
  bucket.faults.is_down = true;
  pass(5'000);
  CAF_CHECK(bucket.counters().gets > gets && board.take_search_permit(4));
  bucket.faults = {};
  settle();
  CAF_CHECK(keys() == reachable() && board.take_search_permit(4));
}

CAF_TEST(any lost object is reported until it is back even while nothing may be removed) {
  write(600);
  settle();
  for (const auto* suffix : {".data", ".page", ".list"})
    for (const auto& key : keys(suffix)) {
      goal.may_remove = !goal.may_remove;
      const auto content = bucket.objects().at(key);
      bucket.drop(key);
      settle();
      CAF_CHECK(current().report().problem.find(folder()) != std::string::npos);
      bucket.store(key, content);
      pass(10'000);
      CAF_CHECK_EQUAL(current().report().problem, "");
    }
}

CAF_TEST_FIXTURE_SCOPE_END()
