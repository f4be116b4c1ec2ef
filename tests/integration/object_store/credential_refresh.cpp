#define CAF_SUITE credential_refresh
#include "caf/test/unit_test.hpp"

#include "runtime/object_store/credentials/credential_cache.hpp"
#include "runtime/object_store/credentials/process.hpp"
#include "tests/support/object_store_helpers.hpp"

#include <atomic>
#include <future>

using namespace troupe;
using namespace troupe::objects;

namespace {

constexpr std::int64_t minute_ms = 60'000;

/// The source blocks until the test supplies the result of each refresh.
struct fixture : clock_port {
  timestamp_ms wall() const override { return timestamp_ms{now_ms.load()}; }
  std::int64_t monotonic_ns() const override { return 0; }

  std::future<std::string> request(void (credential_cache::*call)(credential_cache::receiver)) {
    auto promise = std::make_shared<std::promise<std::string>>();
    (cache.*call)([promise](const auto& keys) { promise->set_value(keys ? keys->key_id : test::outcome_of(keys)); });
    return promise->get_future();
  }

  std::string get_at_once() {
    auto future = request(&credential_cache::get);
    return future.wait_for(std::chrono::seconds{0}) == std::future_status::ready ? future.get() : "waits";
  }

  /// Completes the running refresh, or a new one, and returns the key id after it.
  std::string refresh_with(result<credentials> keys) {
    auto future = request(&credential_cache::renew);
    supplies.at(supplied++).set_value(std::move(keys));
    return future.get();
  }

  std::atomic<std::int64_t> now_ms = 0;
  std::array<std::promise<result<credentials>>, 4> supplies;
  std::size_t supplied = 0;
  std::atomic<std::size_t> refreshes = 0;
  credential_cache cache{[this] {
                           auto supply = supplies.at(refreshes).get_future();
                           ++refreshes;
                           refreshes.notify_all();
                           return supply.get();
                         },
                         *this};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(credential_refresh_scope, fixture)

CAF_TEST(a_refresh_starts_15_minutes_early_and_delays_no_request) {
  CAF_CHECK_EQUAL(refresh_with(credentials{"first", "s", "t", 60 * minute_ms}), "first");
  now_ms = 45 * minute_ms - 1;
  CAF_CHECK_EQUAL(get_at_once(), "first");
  CAF_CHECK_EQUAL(refreshes.load(), 1u);
  now_ms = 45 * minute_ms;
  CAF_CHECK_EQUAL(get_at_once(), "first");
  refreshes.wait(1);
  CAF_CHECK_EQUAL(get_at_once(), "first");
  CAF_CHECK_EQUAL(refresh_with(credentials{"second", "s", "t", 120 * minute_ms}), "second");
  CAF_CHECK_EQUAL(refreshes.load(), 2u);
}

CAF_TEST(credentials_outlast_a_failing_source_until_they_expire) {
  refresh_with(credentials{"first", "s", "t", 60 * minute_ms});
  now_ms = 50 * minute_ms;
  CAF_CHECK_EQUAL(refresh_with(fail(errc::io_error, "down")), "first");
  now_ms = 60 * minute_ms;
  CAF_CHECK_EQUAL(get_at_once(), "waits");
  CAF_CHECK_EQUAL(refresh_with(fail(errc::io_error, "down")), "io_error: down");
  CAF_CHECK_EQUAL(get_at_once(), "io_error: down");
  now_ms += 1'000;
  CAF_CHECK_EQUAL(refresh_with(credentials{"second", "s"}), "second");
}

CAF_TEST(a_file_is_read_again_after_a_second) {
  refresh_with(credentials{"first", "s"});
  now_ms = 1'000;
  CAF_CHECK_EQUAL(get_at_once(), "first");
  refreshes.wait(1);
  CAF_CHECK_EQUAL(refresh_with(credentials{"second", "s"}), "second");
}

CAF_TEST(a_source_that_keeps_failing_is_asked_less_often) {
  for (std::int64_t pause_ms : {1'000, 2'000, 4'000}) {
    refresh_with(fail(errc::io_error, "down"));
    now_ms += pause_ms - 1;
    CAF_CHECK_EQUAL(get_at_once(), "io_error: down");
    ++now_ms;
  }
  CAF_CHECK_EQUAL(refresh_with(credentials{"first", "s"}), "first");
}

CAF_TEST(a_credential_process_is_bounded) {
  auto run = [](const char* command, std::int64_t timeout_ms = minute_ms, bool is_cancelled = false) {
    return run_credential_process(command, timeout_ms, std::atomic{is_cancelled});
  };
  CAF_CHECK_EQUAL(run("cat; printf %s 'a b'").value(), "a b");
  CHECK_FAILS(run("exit 3"), "exited with status 3");
  CHECK_FAILS(run("yes"), "more than 64 KiB");
  CHECK_FAILS(run("sleep 30", 20), "did not end");
  CHECK_FAILS(run("sleep 30", minute_ms, true), "timed_out");
}

CAF_TEST_FIXTURE_SCOPE_END()
