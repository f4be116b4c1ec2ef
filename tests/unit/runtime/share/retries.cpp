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

CAF_TEST(a delivery reports the pauses so far unless the group has its own limit) {
  append(1);
  take();
  auto paused_ms_after = [this](std::int64_t wait_ms) {
    acknowledge(0, 0, verdict::postpone);
    run(wait_ms);
    take();
    return replies[last].acquired.at(0).paused_ms;
  };
  CAF_CHECK_EQUAL(paused_ms_after(3'600'000), 810); // the wait for a worker does not count
  CAF_CHECK_EQUAL(paused_ms_after(2'000), 810 + 1'620);
  config.has_own_limit = true;
  CAF_CHECK_EQUAL(paused_ms_after(4'000), 0);
}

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
    const auto failing_ms = now.ms - began.ms;
    const auto paused_ms = failing_ms * 81 / 100; // each pause counts as with the most jitter
    CAF_CHECK(replies[last].acquired[0]
              == (share::acquired_range{offset{0}, offset{0}, 1, count++, failing_ms, paused_ms}));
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

CAF_TEST(a fetch can choose the order of retries and new records) {
  using enum share::retry_order;
  make_waiting(250);
  run(1'000);
  append(2);
  const std::vector<std::pair<share::retry_order, std::int64_t>> steps{
      {retries_first, 0}, {new_first, 500}, {retries_first, 2}, {new_only, 501}, {new_only, -1}, {new_first, 4}};
  for (const auto& [asked, expected] : steps) {
    order = asked;
    CAF_CHECK_EQUAL(take(), expected);
  }
}

CAF_TEST(a change of the backoff applies to the records that wait) {
  config.backoff_ms = 3'600'000;
  append(2);
  fetch();
  acknowledge(0, 0, verdict::postpone);
  acknowledge(1, 1, verdict::release);
  run(600);
  config.backoff_ms = 1'000;
  run(399);
  CAF_CHECK_EQUAL(take(), -1);
  run(1);
  CAF_CHECK_EQUAL(take() + take(), 0 + 1);
}

CAF_TEST(retries between corrupt ones are delivered) {
  append(9);
  fetch();
  for (int at = 0; at < 9; ++at) {
    acknowledge(at, at, verdict::postpone);
    run(1);
  }
  run(1'000);
  corrupt = {offset{0}, offset{4}, offset{8}};
  std::set<std::int64_t> taken;
  for (int i = 0; i < 12; ++i, run(100))
    taken.insert(take());
  CAF_CHECK(taken == (std::set<std::int64_t>{-1, 1, 2, 3, 5, 6, 7}));
}

CAF_TEST(retries are delivered while the new records cannot be read) {
  append(1);
  take();
  acknowledge(0, 0, verdict::postpone);
  run(1'000);
  append(1);
  corrupt = {offset{1}};
  order = share::retry_order::new_first;
  CAF_CHECK_EQUAL(take(), 0);
  run(100);
  CAF_CHECK(take() == -1 && replies[last].code == errc::corrupt);
}

CAF_TEST(the stored state tells how far the records are spent) {
  config.delivery_limit = 2;
  config.backoff_ms = config.backoff_max_ms = 1;
  append(3);
  fetch();
  acknowledge(0, 1, verdict::postpone);
  run(1);
  CAF_CHECK(take() == 0 && !share::spent_records_of(stored_state()));
  acknowledge(0, 0, verdict::postpone);
  const auto failed_at = now.wall;
  CAF_CHECK(share::spent_records_of(stored_state()) == (share::spent_records{offset{1}, failed_at}));
  run(1);
  skips_spent_since = failed_at;
  CAF_CHECK(take() == 1 && take() == -1);
  acknowledge(1, 2, verdict::accept);
  CAF_CHECK(share::spent_records_of(stored_state()) == (share::spent_records{offset{3}, failed_at}));
  config.stores_spent_and_lost = false;
  run();
  CAF_CHECK(!share::spent_records_of(stored_state()));
  config.stores_spent_and_lost = true;
  config.delivery_limit = 3;
  CAF_CHECK(take() == 0 && !share::spent_records_of(stored_state()));
}

CAF_TEST(the shortest pauses are no longer than the real ones) {
  for (const auto backoff_ms : {0, 7}) {
    config.backoff_ms = backoff_ms;
    std::int64_t real_ms = 0;
    for (std::int64_t failures = 1; failures < 100; ++failures) {
      real_ms += config.pause_after(failures, failures);
      const auto shortest_ms = config.shortest_pauses_after(failures);
      CAF_REQUIRE(shortest_ms <= real_ms && shortest_ms >= (backoff_ms > 0 ? real_ms : real_ms * 8 / 10));
    }
  }
}

CAF_TEST(in a random run the indexes of a window follow from its runs) {
  share::delivery_window window{offset{0}};
  share::delivery_counts counts;
  for (std::int64_t now_ms = 0; now_ms < 600'000; now_ms += 300) {
    const share::window_context context{config, now_ms, 0, 0, counts, timestamp_ms{now_ms}};
    const auto at = window.start() + static_cast<std::int64_t>(random.below(40));
    window.extend(window.end() + static_cast<std::int64_t>(random.below(2)));
    for (int i = 0; i < 5; ++i)
      if (const auto run = window.choose_next(window.end(), context))
        window.acquire(run->first, run->first + 1, "a", context, random.one_in(2));
    for (auto each = window.start(); each < std::min(window.end(), window.start() + 60); ++each) {
      const std::array types{verdict::postpone, verdict::postpone, verdict::release, verdict::renew};
      const share::acknowledgement one{each, each, random.one_in(9) ? verdict::accept : types[random.below(4)]};
      (void)window.acknowledge("a", {&one, 1}, context);
    }
    if (random.one_in(20))
      window.lose(at, at + 2);
    if (random.one_in(100))
      window.truncate(std::min(at, window.end()));
    if (random.one_in(50)) {
      config.delivery_limit = 2 + static_cast<std::int64_t>(random.below(4));
      config.backoff_ms = static_cast<std::int64_t>(random.below(500));
      window.release("a", context);
    }
    window.advance(context);
    window.take_snapshot();
    window.check_invariants();
  }
  CAF_CHECK(counts.accepted > 100 && counts.exhausted > 0 && counts.lost > 0);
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
