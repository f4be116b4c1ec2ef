#define CAF_SUITE share_retries
#include "caf/test/unit_test.hpp"

#include "tests/unit/runtime/share/share_rig.hpp"

using namespace troupe;
using verdict = share::acknowledge_type;

namespace {

struct retry_rig : share::share_rig {
  retry_rig() { postpones = true; }

  /// The offset of one record, or -1.
  std::int64_t take() {
    max_records = 1;
    return fetch().empty() ? -1 : replies[last].acquired.at(0).first.value();
  }

  /// Appends twice as many records, and accepts every second one.
  void make_waiting(int count) {
    for (max_records = 500; count > 0; count -= 250) {
      append(500);
      fetch();
      share::request settled{"a"};
      for (auto at = log.high_watermark - 500; at < log.high_watermark; ++at)
        settled.acknowledgements.push_back({at, at, at.value() % 2 == 0 ? verdict::postpone : verdict::accept});
      ask(std::move(settled));
    }
  }

  bool has_snapshot() const {
    return std::ranges::any_of(group.tombstones(id), [](const auto& one) {
      return std::holds_alternative<coordinator::share_snapshot_key>(std::get<coordinator::share_record>(one).key);
    });
  }

  /// As a new coordinator finds the group after compaction, which keeps no order between the keys.
  void reload_coordinator() {
    for (const auto& record : group.changes().next_write(now.ms)) {
      const auto [key, value] = coordinator::encode(record);
      compacted[{key.begin(), key.end()}] =
          value ? std::optional{std::string{value->begin(), value->end()}} : std::nullopt;
    }
    group = {};
    for (const auto& [key, value] : compacted)
      group.replay(coordinator::decode_share_record(key, value).value());
  }

  std::map<std::string, std::optional<std::string>, std::greater<>> compacted;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(retry_tests, retry_rig)

CAF_TEST(the pauses of a postponed record double from a second to a minute and survive a failover) {
  append(1);
  const auto began = now;
  take();
  for (auto count = 1; const auto seconds : {1, 2, 4, 8, 16, 32, 60, 60}) {
    acknowledge(0, 0, verdict::postpone);
    run(seconds * 400);
    fail_over();
    run(seconds * 400);
    CAF_CHECK_EQUAL(take(), -1);
    run(seconds * 200);
    CAF_REQUIRE_EQUAL(take(), 0);
    CAF_CHECK(replies[last].acquired[0]
              == (share::acquired_range{offset{0}, offset{0}, 1, count++, now.ms - began.ms}));
  }
  auto totals = share::failures_of(stored_state());
  CAF_CHECK(totals.waiting == 1 && totals.waiting_since == began.wall && totals.failed == 0);
  acknowledge(0, 0, verdict::abandon);
  totals = share::failures_of(stored_state());
  CAF_CHECK(totals.waiting == 0 && totals.discarded == 1);
}

CAF_TEST(a postponed record that a new leader cannot read yet waits for the log) {
  config.reads_committed = true;
  append(1);
  take();
  acknowledge(0, 0, verdict::postpone);
  run(1'000);
  fail_over();
  log.last_stable = offset{0};
  CAF_CHECK_EQUAL(take(), -1);
  log.last_stable = log.high_watermark;
  core.log_grew();
  CAF_CHECK_EQUAL(take(), 0);
}

CAF_TEST(the limit that a group sets counts every delivery) {
  config.has_own_limit = true;
  config.backoff_ms = 1;
  for (const auto limit : {1, 3}) {
    config.delivery_limit = limit;
    append(1);
    auto deliveries = 0;
    for (auto at = take(); at >= 0 && deliveries < 9; run(9), at = take())
      acknowledge(at, at, ++deliveries == 2 ? verdict::release : verdict::postpone);
    CAF_CHECK_EQUAL(deliveries, limit);
  }
}

CAF_TEST(nothing new is stored before the upgrade is finalized) {
  config.stores_retries = false;
  append(200);
  fetch();
  CAF_CHECK_EQUAL(replies[last].acquired.at(0).postponed, -1);
  CAF_CHECK(acknowledge(0, 0, verdict::postpone) == errc::invalid_request);
  std::string runs;
  for (int at = 0; at < 200; ++at) {
    acknowledge(at, at, at % 2 == 0 ? verdict::release : verdict::accept);
    runs += at % 2 == 0 ? std::string{"\2\0\1", 3} : std::string{"\2\1\0", 3};
  }
  CAF_CHECK(stored_state().runs == runs && !has_snapshot());
}

CAF_TEST(the records of a dead worker are delivered singly) {
  append(3);
  fetch();
  ask({.member = "a", .closes = true});
  CAF_CHECK_EQUAL(fetch(), "0-0#2");
}

CAF_TEST(new records go first and retries take turns in a tenth of the time) {
  make_waiting(250);
  run(1'000);
  append(100);
  std::vector<std::int64_t> retried;
  for (auto left = 100; left > 0;) {
    const auto at = take();
    CAF_REQUIRE(left < 100 || at == 500);
    run(at < 500 ? 2'000 : 500);
    acknowledge(at, at, at < 500 ? verdict::postpone : verdict::accept);
    at < 500 ? retried.push_back(at) : void(--left);
  }
  CAF_CHECK_EQUAL(retried, (std::vector<std::int64_t>{0, 2, 4}));
  CAF_CHECK_EQUAL(take(), 6);
}

CAF_TEST(waiting records neither hold up the others nor add much to their writes) {
  make_waiting(20'000);
  stored_bytes = 0;
  for (int i = 0; i < 100; ++i) {
    append(1);
    CAF_REQUIRE_EQUAL(take(), 40'000 + i);
    acknowledge(40'000 + i, 40'000 + i, verdict::accept);
  }
  CAF_CHECK_LESS(stored_bytes, 100U * 100U);
  CAF_CHECK_EQUAL(share::failures_of(stored_state()).waiting, 20'000);
}

CAF_TEST(a snapshot ends with the records that need it and with a reset) {
  for (const auto resets : {false, true}) {
    make_waiting(250);
    CAF_CHECK(has_snapshot());
    run(1'000);
    if (resets)
      CAF_REQUIRE(serve(coordinator::alter_share_offsets{{{partition, offset{0}}}}).has_value());
    for (auto at = resets ? -1 : take(); at >= 0; at = take())
      acknowledge(at, at, verdict::accept);
    CAF_CHECK(!has_snapshot());
  }
}

CAF_TEST(in a random run each record keeps its history through failovers and lost writes) {
  std::map<std::int64_t, std::int32_t> postponed; // of the unfinished records
  std::int64_t waiting = 0;
  for (int step = 0; step < 600 || !postponed.empty(); ++step) {
    CAF_REQUIRE_LESS(step, 2'000);
    for (int i = 0; step < 600 && step % 20 == 0 && i < 40; ++i) {
      postponed[log.high_watermark.value()] = 0;
      append(1);
    }
    run(static_cast<std::int64_t>(random.below(2'000)));
    max_records = 1 + static_cast<std::int64_t>(random.below(30));
    fetch();
    share::request settled{"a"};
    for (const auto& range : replies.at(last).acquired)
      for (auto at = range.first; at <= range.last; ++at) {
        CAF_REQUIRE(postponed.contains(at.value()) && postponed[at.value()] == range.postponed);
        const auto ends = step >= 600 || random.one_in(6);
        settled.acknowledgements.push_back({at, at, ends ? verdict::accept : verdict::postpone});
        waiting += (ends ? 0 : 1) - (range.postponed > 0 ? 1 : 0);
        ends ? void(postponed.erase(at.value())) : void(++postponed[at.value()]);
      }
    is_coordinator_up = !random.one_in(4);
    ask(std::move(settled));
    is_coordinator_up = true;
    run(100);
    CAF_REQUIRE_EQUAL(share::failures_of(stored_state()).waiting, waiting);
    if (random.one_in(10))
      reload_coordinator();
    if (random.one_in(10))
      fail_over();
  }
}

CAF_TEST_FIXTURE_SCOPE_END()
