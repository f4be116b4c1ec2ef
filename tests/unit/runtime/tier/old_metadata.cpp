// The metadata and the log have gone back in time, and the store has not.
#define CAF_SUITE old_metadata
#include "caf/test/unit_test.hpp"

#include "tests/unit/runtime/tier/tier_rig.hpp"

using namespace troupe;
using namespace troupe::tier;

namespace {

/// The copy has offsets 0 to 199, and the store 0 to 799.
struct rolled_back : tier_rig {
  explicit rolled_back(bool with_token = true) {
    has_token = with_token;
    write(100);
    pass(1'000);
    older = state();
    write(300);
    settle();
    newer = state();
    future = reachable();
    records = batches;
  }

  void start() {
    roll_back_log(older.end);
    start_from(older);
  }

  bool has_future() const {
    return std::ranges::all_of(future, [this](const auto& key) { return bucket.objects().contains(key); });
  }

  bool has_adopted() {
    batches = records;
    return state().start == offset{0} && state().end == newer.end && store_equals_log();
  }

  bool reports(const std::string& text) { return current().report().problem.find(text) != std::string::npos; }

  metadata::tier_state older;
  metadata::tier_state newer;
  std::set<std::string> future;
  std::vector<storage::tail_batch> records;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(old_metadata_tests, rolled_back)

CAF_TEST(a newer head stops writes and uploads until it is chosen) {
  CAF_REQUIRE(!bucket.objects().contains(older.manifest));
  create("untiered");
  const auto before = keys();
  start();
  await_leading();
  settle();
  CAF_CHECK(state().end == older.end && keys() == before);
  CAF_CHECK(current().refuses_writes() && current().report().is_unwritten && reports("troupe tier attach"));
  choose(newer);
  CAF_CHECK(has_adopted() && !current().refuses_writes());
  CAF_CHECK_GREATER(partition().leader_epoch.value(), 1'000'000);
  CAF_CHECK_GREATER_OR_EQUAL(image().find_topic("untiered")->partitions.front().leader_epoch.value(), 1'000'000);
  settle();
  CAF_CHECK(has_adopted());
  CAF_CHECK(current().report().problem.empty());
  CAF_CHECK(keys() == reachable());
}

CAF_TEST(it is found later if the store is down through several starts) {
  bucket.faults.is_down = true;
  start();
  await_leading();
  start_from(state());
  await_leading();
  CAF_CHECK(!current().refuses_writes());
  bucket.faults.is_down = false;
  settle();
  CAF_CHECK(current().refuses_writes() && current().report().is_unwritten);
  CAF_CHECK(state().end == older.end && has_future());
}

CAF_TEST(a copy from before the first comparison with the store does not skip its own future) {
  roll_back_log(older.end);
  metadata::tier_state first{.kind = older.kind, .sequence = 1};
  first.history.writers = older.history.writers;
  first.history.unchecked_epoch = leader_epoch{0};
  start_from(first);
  await_leading();
  settle();
  CAF_CHECK(current().refuses_writes() && reports("troupe tier attach"));
  CAF_CHECK(has_future());
}

CAF_TEST(a copy from before the first commit skips only the heads that an operator has given up) {
  for (const std::string attachment : {"none", "of another history", "of this history", "by an older release"}) {
    rolled_back rig;
    rig.goal.was_never_attached = attachment == "none";
    const auto writer = rig.newer.history.writer().value() + (attachment == "of this history" ? 0U : 1U);
    if (attachment.starts_with("of"))
      rig.board.set_abandoned_writers(std::make_shared<std::vector<std::string>>(1, std::to_string(writer)));
    rig.roll_back_log(offset{0});
    rig.start_from({});
    rig.await_leading();
    rig.settle();
    const auto must_ask = attachment == "none" || attachment == "of another history";
    CAF_CHECK_EQUAL(rig.current().refuses_writes(), must_ask);
    CAF_CHECK_EQUAL(rig.reports("troupe tier attach"), must_ask);
    CAF_CHECK_EQUAL(rig.current().report().has_other_history, !must_ask);
    CAF_CHECK(rig.has_future());
  }
}

CAF_TEST(a head with the same content is no other history) {
  for (std::size_t i = 0; i < metadata::tier_history::writers_max; ++i) { // until a claim writes a head
    start_from(state());
    await_leading();
    settle();
    if (*keys(".head").rbegin() == head_key(folder(), state()))
      break;
  }
  CAF_REQUIRE(*keys(".head").rbegin() == head_key(folder(), state()));
  start_from(newer);
  await_leading();
  CAF_CHECK(state().history.is_checked() && !current().refuses_writes());
}

CAF_TEST(a store that hangs delays the leader only for a while) {
  bucket.faults.latency_min_ms = bucket.faults.latency_max_ms = 60'000;
  start();
  auto begin_ms = time_ms();
  await_leading();
  CAF_CHECK_LESS(time_ms() - begin_ms, store_patience_ms + 100);
}

CAF_TEST(both histories stay if records have taken the same offsets) {
  bucket.faults.is_down = true;
  start();
  await_leading();
  write(400);
  bucket.faults.is_down = false;
  settle();
  CAF_CHECK(!current().report().is_unwritten);
  CAF_CHECK(state().end == older.end);
  CAF_CHECK(reports("troupe tier attach"));
  CAF_CHECK(has_future());
}

CAF_TEST(the other history stays whole if the records at its offsets have expired) {
  bucket.faults.is_down = true;
  start();
  await_leading();
  write(100);
  goal.retention.size_bytes = 0;
  current().check_retention();
  pass(1'000);
  CAF_CHECK(state().start == offset{400});
  bucket.faults.is_down = false;
  settle();
  CAF_CHECK(!current().report().is_unwritten && reports("another history"));
  CAF_CHECK(has_future());
}

CAF_TEST(a rewritten backup leaves the other history whole until its head is removed) {
  goal.kind = metadata::tier_kind::backup;
  commit({metadata::topic_config_record{name.topic, "remote.storage.enable", "false"},
          metadata::topic_config_record{name.topic, "remote.log.delete.on.disable", "true"}});
  settle();
  auto copy = state();
  write(50);
  settle();
  future = reachable();
  auto other_head = *keys(".head").rbegin();
  roll_back_log(copy.end);
  bucket.faults.is_down = true;
  start_from(copy);
  await_leading();
  write(20);
  bucket.faults.is_down = false;
  settle();
  choose(state());
  settle();
  CAF_CHECK(state().end == log.log_end() && store_equals_log());
  CAF_CHECK(has_future());
  CAF_CHECK(current().report().has_other_history);
  CAF_CHECK(*keys(".head").rbegin() == head_key(folder(), state()));
  bucket.drop(other_head);
  settle();
  CAF_CHECK(current().report().problem.empty() && !current().report().has_other_history);
  CAF_CHECK_EQUAL(keys(".data").size(),
                  std::ranges::count_if(reachable(), [](auto& key) { return key.ends_with(".data"); }) + 1u);
}

CAF_TEST(a head that is not whole keeps its objects) {
  write(10);
  pass(1'000);
  bucket.drop(state().manifest);
  auto unlisted = *keys(".data").rbegin();
  start();
  await_leading();
  choose(newer);
  settle();
  CAF_CHECK(has_adopted());
  CAF_CHECK(bucket.objects().contains(unlisted));
  CAF_CHECK(current().report().has_other_history);
}

CAF_TEST(an upload whose commit the metadata have lost stays) {
  is_controller_down = true;
  write(10);
  pass(1'000);
  auto uploaded = *keys(".data").rbegin();
  is_controller_down = false;
  roll_back_log(newer.end);
  start_from(newer);
  await_leading();
  write(20);
  settle();
  CAF_CHECK(state().end == log.log_end() && store_equals_log());
  CAF_CHECK(bucket.objects().contains(uploaded));
}

CAF_TEST(restarts write few heads and leave none behind) {
  auto puts = bucket.counters().puts;
  for (int i = 0; i < 40; ++i) {
    start_from(state());
    await_leading();
    pass(3 * options.grace_ms());
  }
  CAF_CHECK_EQUAL(bucket.counters().puts - puts, 5u);
  CAF_CHECK(current().report().problem.empty());
  CAF_CHECK(keys() == reachable());
}

CAF_TEST(any number of restarts without removals or without the store makes no other history) {
  goal.may_remove = false;
  for (int i = 0; i < 60; ++i) {
    bucket.faults.is_down = i >= 20 && i < 40;
    start_from(state());
    await_leading();
    write(1);
    pass(1'000);
    CAF_REQUIRE(!current().report().has_other_history);
  }
  goal.may_remove = true;
  settle();
  CAF_CHECK(keys() == reachable() && store_equals_log());
}

CAF_TEST(another history outlasts any number of restarts) {
  start();
  await_leading();
  choose(state());
  for (int i = 0; i < 40; ++i) {
    start_from(state());
    await_leading();
    write(1);
    pass(3 * options.grace_ms());
  }
  CAF_CHECK(current().report().has_other_history && has_future());
}

CAF_TEST(the head of a clone is not taken) {
  goal.may_remove = false;
  start_from(state());
  await_leading();
  write(1);
  settle();
  auto clones_end = state().end;
  roll_back_log(newer.end);
  start_from(newer);
  await_leading();
  settle();
  CAF_CHECK(state().end == newer.end && newer.end < clones_end);
  CAF_CHECK(reports("another history"));
}

CAF_TEST(records that were not uploaded survive a clone that ran while this cluster was stopped) {
  goal.may_remove = false;
  write(5);
  const auto own = batches;
  roll_back_log(newer.end);
  start_from(newer);
  await_leading();
  write(20);
  settle();
  roll_back_log(offset{0});
  for (const auto& one : own)
    append_as_is(one.data);
  start_from(newer);
  await_leading();
  CAF_CHECK(reports("another history"));
  choose(state());
  settle();
  CAF_CHECK(state().end == own.back().facts.end() && store_equals_log());
}

CAF_TEST(nothing is removed while another writer is known) {
  goal.may_remove = false;
  goal.start = offset{700};
  settle();
  CAF_CHECK(has_future());
}

CAF_TEST_FIXTURE_SCOPE_END()

CAF_TEST(a newer head without a history is found at the first start with a token) {
  for (auto is_complete : {true, false}) {
    rolled_back rig{false};
    if (!is_complete)
      rig.roll_back_log(rig.older.end);
    CAF_REQUIRE(rig.newer.history == metadata::tier_history{});
    rig.start_from(rig.older);
    rig.await_leading();
    rig.settle();
    CAF_CHECK(rig.has_future() && rig.reports("troupe tier attach"));
    CAF_CHECK(rig.current().report().is_unwritten);
    rig.choose(rig.newer);
    CAF_CHECK(rig.has_adopted());
  }
}
