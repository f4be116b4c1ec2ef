#define CAF_SUITE sync_window
#include "caf/test/unit_test.hpp"

#include "runtime/storage/log/sync_window.hpp"

using namespace troupe;
using namespace troupe::storage;

namespace {

struct windowed {
  /// One record.
  void add(std::int64_t now_ms, std::size_t size_bytes = 10) { add_exposed(now_ms, now_ms, size_bytes); }
  void add_exposed(std::optional<std::int64_t> exposed_ms, std::int64_t now_ms, std::size_t size_bytes = 10) {
    window.add(end, end + 1, size_bytes, exposed_ms, now_ms);
    end = end + 1;
  }
  std::int64_t accepted() const { return window.accepted_end().value_or(no_offset).value(); }

  sync_window window{{.age_ms = 100, .size_bytes = 1'000, .records = 50, .stream_bytes = 400}};
  offset end{0};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(sync_window_tests, windowed)

CAF_TEST(a sync is due at half the age and batches wait at the whole) {
  add(1'000);
  add(1'099);
  CAF_CHECK_EQUAL(accepted(), 2);
  CAF_CHECK(window.sync_due_ms() == 1'050);
  window.sync_requested();
  CAF_CHECK(!window.sync_due_ms());
  add(1'100);
  CAF_CHECK_EQUAL(accepted(), 2);
  CAF_CHECK(window.sync_due_ms() == 1'100);
  window.synced(offset{1});
  CAF_CHECK_EQUAL(accepted(), 3);
  CAF_CHECK_EQUAL(window.accepted_bytes(), 20);
  window.synced(offset{3});
  CAF_CHECK(window.empty() && !window.accepted_end() && !window.sync_due_ms());
}

CAF_TEST(a stream is synced early and waits at the size limit) {
  add(0, 399);
  CAF_CHECK(window.sync_due_ms() == 50);
  add(0, 601);
  CAF_CHECK(window.sync_due_ms() == 0);
  add(0, 1);
  CAF_CHECK_EQUAL(accepted(), 2);
}

CAF_TEST(the smallest limits accept nothing) {
  for (auto limits : {window_limits{0, 1'000, 50, 400}, {100, 0, 50, 400}, {100, 1'000, 1, 400}}) {
    window = sync_window{limits};
    add(7);
    CAF_CHECK(!window.accepted_end() && window.sync_due_ms() == 7);
  }
}

CAF_TEST(the largest limits do not overflow) {
  window = sync_window{{INT64_MAX, INT64_MAX, INT64_MAX, 400}};
  add(1'000);
  CAF_CHECK_EQUAL(accepted(), 1);
  CAF_CHECK(window.sync_due_ms() > 1'000'000'000);
}

CAF_TEST(nothing overtakes a batch that must be synced) {
  add(0);
  add_exposed(std::nullopt, 1);
  add(2);
  CAF_CHECK_EQUAL(accepted(), 1);
  window.synced(offset{1});
  CAF_CHECK(!window.accepted_end());
  window.synced(offset{2});
  CAF_CHECK_EQUAL(accepted(), 3);
}

CAF_TEST(a batch ages from when it may have been acknowledged) {
  add_exposed(960, 1'000);
  CAF_CHECK(accepted() == 1 && window.sync_due_ms() == 1'010);
  add(1'060);
  CAF_CHECK_EQUAL(accepted(), 1);
}

CAF_TEST_FIXTURE_SCOPE_END()
