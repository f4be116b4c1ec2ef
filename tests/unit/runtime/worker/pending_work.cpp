#define CAF_SUITE pending_work
#include "caf/test/unit_test.hpp"

#include "runtime/worker/calls/call_ids.hpp"
#include "runtime/worker/calls/call_rows.hpp"
#include "runtime/worker/progress/pending_work.hpp"

using namespace troupe;
using namespace troupe::worker;

namespace {

struct instance {
  /// Returns its row key.
  std::string calls(std::string_view key, std::int64_t made_ms) {
    auto row_key = sized(key, ordered_call_id(random, sequence, made_ms));
    CAF_REQUIRE(stores.table(call_table).set(row_key, encode_call({.made_ms = made_ms})));
    return row_key;
  }

  void fails(const std::string& row_key, std::int64_t attempts) {
    CAF_REQUIRE(stores.table(call_retry_table).set(row_key, encode_call({.failed_attempts = attempts})));
  }

  state_store stores{1 << 20};
  stored_time times{stores};
  random_source random{1};
  std::uint64_t sequence = 0;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(held_work, instance)

CAF_TEST(a call holds later actors until it is both old and failing) {
  const auto first = calls("ada", 1'000);
  calls("ada", 2'000);
  calls("bob", 3'000);
  fails(first, failing_call_attempts - 1);
  CAF_CHECK_EQUAL(oldest_attempt_ms(stores, times, 2 * failing_work_patience_ms), 1'000);
  fails(first, failing_call_attempts);
  CAF_CHECK_EQUAL(oldest_attempt_ms(stores, times, failing_work_patience_ms + 999), 1'000);
  CAF_CHECK_EQUAL(oldest_attempt_ms(stores, times, 2 * failing_work_patience_ms), 3'000);
}

CAF_TEST(a timer counts from its lead before it is due) {
  CAF_CHECK_EQUAL(oldest_row_ms(stores, times, 100), INT64_MAX);
  CAF_REQUIRE(times.schedule("ada", time_domain::wall, 5'000));
  CAF_CHECK_EQUAL(oldest_row_ms(stores, times, 100), 4'900);
}

CAF_TEST(a shorter row of an earlier release decodes with defaults) {
  const auto row = encode_pending_work({.now_ms = 1, .shared = 1, .settled_ms = 7});
  CAF_CHECK_EQUAL(decode_pending_work(row).settled_ms, 7);
  const auto earlier = decode_pending_work(row.substr(0, row.size() - time_bytes));
  CAF_CHECK(earlier.now_ms == 1 && earlier.shared == 1 && earlier.settled_ms == INT64_MAX);
}

CAF_TEST_FIXTURE_SCOPE_END()
