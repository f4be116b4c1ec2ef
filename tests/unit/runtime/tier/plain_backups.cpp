// The backups of topics that are neither tiered nor compacted.
#define CAF_SUITE plain_backups
#include "caf/test/unit_test.hpp"

#include "tests/unit/runtime/tier/tier_rig.hpp"

using namespace troupe;
using namespace troupe::tier;

namespace {

using metadata::tier_kind;

constexpr std::int64_t day_ms = 86'400'000;

struct plain_topic : tier_rig {
  plain_topic() {
    goal.kind = tier_kind::backup;
    goal.is_compacted = false;
  }

  std::uint64_t requests() const {
    const auto& made = bucket.counters();
    return made.puts + made.gets + made.lists + made.removes + made.copies;
  }

  void use_default_interval() {
    options = {.object_bytes = options.object_bytes};
    leaders.clear();
    elect_other();
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(plain_backup_tests, plain_topic)

CAF_TEST(a full object does not wait for the interval) {
  use_default_interval();
  pass(1'000);
  write(10);
  pass(1'000);
  CAF_CHECK(!state().has_records());
  write(100);
  pass(1'000);
  CAF_CHECK(state().has_records() && state().end < log.log_end());
  pass(options.upload_interval_ms);
  CAF_CHECK(state().end == log.log_end() && store_equals_log());
}

CAF_TEST(a backlog is committed object by object) {
  write(600);
  std::set<offset> ends;
  for (int step = 0; step < 1'000; ++step) {
    pass(1);
    if (state().has_records())
      ends.insert(state().end);
  }
  CAF_CHECK_EQUAL(ends.size(), keys(".data").size());
  CAF_CHECK_GREATER(ends.size(), 5U);
  CAF_CHECK(state().end == log.log_end() && store_equals_log());
}

CAF_TEST(the backup follows the start of the log even past its own end) {
  write(100);
  settle();
  bucket.faults.is_down = true;
  write(200);
  remove_local(offset{400});
  pass(5'000);
  bucket.faults = {};
  settle();
  CAF_CHECK(state().start == log.log_start() && state().end == log.log_end());
  CAF_CHECK(store_equals_log() && keys() == reachable());
}

CAF_TEST(the backup of an old backlog keeps no record of an expired segment) {
  options.object_bytes = 1'000'000;
  bucket.faults.is_down = true;
  for (const auto age_days : {3, 2, 1})
    write(50, clock.wall().value() - age_days * day_ms);
  bucket.faults = {};
  settle();
  const auto uploaded = keys(".data");
  CAF_CHECK(store_equals_log() && uploaded.size() < log.segment_count());
  const auto start = log.retained_start({.age_ms = 5 * day_ms / 2}, clock.wall(), log.log_end());
  CAF_REQUIRE(start > offset{0});
  remove_local(start);
  settle();
  CAF_CHECK_EQUAL(keys(".data").size() + 1, uploaded.size());
  CAF_CHECK(store_equals_log() && keys() == reachable());
}

CAF_TEST(tiering takes the objects of the backup over) {
  write(600);
  settle();
  const auto uploaded = keys(".data");
  goal.kind = tier_kind::tiered;
  settle();
  CAF_CHECK(state().is_tiered() && state().end == log.log_end());
  CAF_CHECK(keys(".data") == uploaded);
  CAF_CHECK(current().head_end() == log.log_end());
  CAF_CHECK(store_equals_log() && keys() == reachable());
}

CAF_TEST(a new leader keeps the backup while the store is down and then tiers it) {
  write(600);
  settle();
  const auto uploaded = keys(".data");
  bucket.faults.is_down = true;
  leaders.clear();
  elect_other();
  goal.kind = tier_kind::tiered;
  pass(60'000);
  CAF_CHECK(state().kind == tier_kind::backup && state().end == log.log_end());
  bucket.faults = {};
  settle();
  CAF_CHECK(state().is_tiered() && state().end == log.log_end());
  CAF_CHECK(keys(".data") == uploaded);
}

CAF_TEST(tiering does not take over a backup that was compacted) {
  write(600);
  compact_oldest_segment();
  settle();
  const auto first = *keys(".data").begin();
  goal.kind = tier_kind::tiered;
  settle();
  CAF_CHECK(!keys(".data").contains(first) && state().end == log.log_end());
}

CAF_TEST(after tiering a backup waits until the log has dropped what was deleted) {
  write(100);
  commit({metadata::tier_record{name.topic, name.partition, {.sequence = 5, .start = offset{40}, .end = offset{40}}}});
  pass(5'000);
  CAF_CHECK(state().kind == tier_kind::none);
  remove_local(offset{40});
  pass(5'000);
  CAF_CHECK(state().kind == tier_kind::backup && state().start == offset{40} && state().end == log.log_end());
}

CAF_TEST(a backup is written again after the log was truncated) {
  write(300);
  settle();
  roll_back_log(offset{200});
  leaders.clear();
  elect_other();
  write(10);
  settle();
  CAF_CHECK(state().end == offset{220});
  CAF_CHECK(store_equals_log() && keys() == reachable());
}

CAF_TEST(a partition without records makes no request after its first search) {
  use_default_interval();
  pass(2 * options.grace_ms());
  CAF_CHECK_EQUAL(keys().size(), 1U);
  const auto before = requests();
  CAF_CHECK_LESS_OR_EQUAL(before, 3U);
  pass(7 * day_ms);
  CAF_CHECK_EQUAL(requests(), before);
}

CAF_TEST(idle backups take turns to look for lost objects) {
  use_default_interval();
  write(10);
  pass(2 * options.grace_ms());
  // This stands for 1,000 other idle partitions, which need a week for their turns.
  for (int other = 0; other < 1'000; ++other)
    board.take_idle_search_ms(time_ms(), options.grace_ms());
  bucket.drop(*keys(".data").begin());
  const auto before = requests();
  pass(6 * day_ms);
  CAF_CHECK_EQUAL(requests(), before);
  pass(day_ms);
  CAF_CHECK(current().report().problem.starts_with("the store has lost 1 of the objects"));
}

CAF_TEST_FIXTURE_SCOPE_END()
