#define CAF_SUITE late_responses
#include "caf/test/unit_test.hpp"

#include "actors/typed_records/background_calls.hpp"
#include "tests/support/manual_clock.hpp"

using namespace troupe;

namespace {

constexpr std::int64_t long_wait_ms = 60'000;

struct fixture {
  /// The response's body, which counts the requests, or the error.
  std::string get(const std::string& target, std::int64_t wait_ms) {
    auto got = calls.send({"GET", target, "", wait_ms});
    return got ? got->body : got.error().detail;
  }

  result<schema_client::response> respond() {
    auto number = ++requests;
    is_released.wait();
    return schema_client::response{200, std::to_string(number)};
  }

  manual_clock clock;
  std::atomic<int> requests{0};
  std::promise<void> release;
  std::shared_future<void> is_released = release.get_future();
  typed_records::background_calls calls{[this](const schema_client::request&) { return respond(); }, clock};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(late, fixture)

CAF_TEST(a_late_response_is_kept_for_a_while) {
  for (int i = 0; i < 3; ++i)
    CAF_CHECK_EQUAL(get("/a", 0), "it has not responded yet");
  release.set_value();
  CAF_CHECK_EQUAL(get("/a", long_wait_ms), "1");
  CAF_CHECK_EQUAL(get("/a", long_wait_ms), "1");
  clock.advance_ms(30'000);
  CAF_CHECK_EQUAL(get("/a", long_wait_ms), "2");
  CAF_CHECK_EQUAL(get("/a", long_wait_ms), "3");
}

CAF_TEST(threads_are_limited) {
  for (int i = 0; i < 100; ++i)
    CAF_CHECK_EQUAL(get("/" + std::to_string(i), 0), "it has not responded yet");
  release.set_value();
  for (int i = 0; i < 16; ++i)
    get("/" + std::to_string(i), long_wait_ms);
  CAF_CHECK_EQUAL(requests.load(), 16);
}

CAF_TEST_FIXTURE_SCOPE_END()
