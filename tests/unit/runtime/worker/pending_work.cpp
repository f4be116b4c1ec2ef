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
  time_tables times{stores};
  random_source random{1};
  std::uint64_t sequence = 0;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(held_work, instance)

CAF_TEST(a call holds later actors however often it has failed) {
  CAF_CHECK(!oldest_attempt(times));
  fails(calls("ada", 1'000), 1'000);
  calls("bob", 3'000);
  CAF_CHECK(oldest_attempt(times) == wall_instant{1'000});
}

CAF_TEST(a timer counts from its lead before it is due) {
  CAF_CHECK(!oldest_row(times, 100));
  CAF_REQUIRE(times.schedule({"ada"}, wall_instant{5'000}));
  CAF_CHECK(oldest_row(times, 100) == wall_instant{4'900});
}

CAF_TEST(a shorter row of an earlier release decodes with defaults) {
  const wall_bound settled{wall_instant{7}};
  const auto row = encode_pending_work({.now = wall_instant{1}, .is_shared = true, .settled = settled});
  CAF_CHECK(decode_pending_work(row).settled == settled);
  const auto earlier = decode_pending_work(row.substr(0, row.size() - 2 * time_bytes));
  CAF_CHECK(earlier.now == wall_instant{1} && earlier.is_shared && earlier.settled.is_unlimited());
}

CAF_TEST(a row has the numbers that earlier releases read) {
  auto row_of = [](std::initializer_list<std::int64_t> numbers) {
    std::string row;
    for (const auto number : numbers)
      append_time(row, number);
    return row;
  };
  CAF_CHECK(encode_pending_work({}) == row_of({0, INT64_MAX, INT64_MAX, 0, INT64_MAX, INT64_MAX, 0, INT64_MAX, 0}));
  CAF_CHECK(encode_pending_work({.source_reached = wall_bound{}, .open_from = event_epoch, .settled = wall_bound{}})
            == row_of({0, 0, INT64_MAX, 0, 0, INT64_MAX, 0, 0, 0}));
  const auto row = row_of({2, 3, 4, 5, 6, 7, 1, 9, 1});
  const auto work = decode_pending_work(row);
  CAF_CHECK(work.source_reached.until() == wall_instant{3} && work.held_since == wall_instant{4});
  CAF_CHECK(work.latest == event_instant{5} && work.open_from == event_instant{6} && work.idle_due == wall_instant{7});
  CAF_CHECK(encode_pending_work(work) == row);
}

CAF_TEST_FIXTURE_SCOPE_END()
