#define CAF_SUITE rewrites
#include "caf/test/unit_test.hpp"

#include "tests/unit/runtime/tier/tier_rig.hpp"

using namespace troupe;
using namespace troupe::tier;

namespace {

/// A backup whose rewrite takes longer than the upload interval and the sweeper's grace period together.
struct large_backup : tier_rig {
  large_backup() {
    goal.kind = metadata::tier_kind::backup;
    options.object_bytes = 1'000;
    bucket.faults.latency_min_ms = bucket.faults.latency_max_ms = 20;
    write(600);
    settle();
  }

  bool is_rewritten() const {
    return decode_manifest(bucket.objects().at(state().manifest).view()).value().compacted_end == log.compacted_end();
  }

  /// Writes one batch, and returns how long it takes to reach the backup.
  std::int64_t upload_lag_ms() {
    auto began_ms = time_ms();
    for (write(1); state().end < log.log_end() && time_ms() - began_ms < 60'000;)
      pass(10);
    return time_ms() - began_ms;
  }

  void check_at_rest() {
    settle();
    CAF_CHECK(is_rewritten());
    CAF_CHECK(state().end == log.log_end());
    CAF_CHECK(store_equals_log());
    CAF_CHECK(keys() == reachable());
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(rewrite_tests, large_backup)

CAF_TEST(new records reach a backup within the interval while it is rewritten) {
  compact_oldest_segment();
  auto uploads = 0;
  for (; !is_rewritten() && uploads < 20; ++uploads) {
    CAF_CHECK_LESS_OR_EQUAL(upload_lag_ms(), options.upload_interval_ms);
    CAF_CHECK(is_restorable());
  }
  CAF_CHECK_GREATER(uploads, 3);
  CAF_CHECK(is_rewritten());
  check_at_rest();
}

CAF_TEST(records that compaction has passed enter only the new copy) {
  write(100);
  compact_oldest_segment(state().end + 2);
  CAF_CHECK_GREATER(upload_lag_ms(), options.upload_interval_ms);
  CAF_CHECK(is_rewritten());
}

CAF_TEST(a backup that is turned off during a rewrite leaves no data) {
  compact_oldest_segment();
  upload_lag_ms();
  goal.kind = metadata::tier_kind::none;
  settle();
  CAF_CHECK(keys(".data").empty());
}

CAF_TEST_FIXTURE_SCOPE_END()

CAF_TEST(a backup stays whole and never gets shorter when rewrites meet failures and elections) {
  for (std::uint64_t seed = 0; seed < 8; ++seed) {
    large_backup rig;
    random_source random{seed};
    rig.goal.is_eager = seed % 2 == 0;
    rig.bucket.faults.failure_one_in = 100 + random.below(1'000);
    rig.compact_oldest_segment();
    for (int step = 0; step < 100; ++step) {
      auto end = rig.state().end;
      rig.write(static_cast<int>(random.below(3)));
      if (random.one_in(60))
        rig.elect_other();
      rig.pass(static_cast<std::int64_t>(random.below(400)));
      CAF_REQUIRE(rig.state().end >= end && rig.is_restorable());
    }
    rig.bucket.faults.failure_one_in = 0;
    rig.leaders.erase(rig.leaders.begin(), std::prev(rig.leaders.end()));
    rig.check_at_rest();
  }
}
