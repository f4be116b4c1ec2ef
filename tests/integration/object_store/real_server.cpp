// Runs against the server that tests/system/object_store/servers.py passes in the environment, as node options.
#define CAF_SUITE real_server
#include "caf/test/unit_test.hpp"

#include "runtime/object_store/blocking_store.hpp"
#include "runtime/object_store/s3/s3_store.hpp"
#include "tests/integration/object_store/contract.hpp"
#include "tests/support/object_store_helpers.hpp"

#include <condition_variable>
#include <iostream>
#include <mutex>

using namespace troupe;
using namespace troupe::objects;
using namespace troupe::test;

namespace {

std::string option(const char* name) {
  const char* value = std::getenv(name);
  return value ? value : "";
}

struct shifted_clock final : clock_port {
  timestamp_ms wall() const override { return timestamp_ms{system_clock{}.wall().value() - behind_ms}; }
  std::int64_t monotonic_ns() const override { return system_clock{}.monotonic_ns(); }

  std::int64_t behind_ms = std::stoll("0" + option("clock_behind_ms"));
};

std::shared_ptr<object_store> configured_store() {
  static const shifted_clock clock;
  store_settings settings{.url = option("object_store"),
                          .endpoint = option("object_store_endpoint"),
                          .region = option("object_store_region"),
                          .ca_file = option("object_store_ca_file"),
                          .credentials = "file",
                          .credentials_file = option("object_store_credentials_file"),
                          .timeout_ms = std::stoll("0" + option("object_store_timeout_ms"))};
  CAF_REQUIRE(settings.endpoint.find("://127.0.0.1:") != std::string::npos);
  CAF_REQUIRE_EQUAL(outcome_of(validate(settings)), "ok");
  return open_s3_store(settings, std::get<bucket_url>(*parse_store_url(settings.url)), environment_of({}), clock)
      .value();
}

/// Makes `count` requests of `size_bytes` each, 16 at a time, and prints their rate.
void measure(const char* what, int count, std::size_t size_bytes,
             const std::function<void(int, completion<void>)>& start) {
  constexpr int in_flight_max = 16;
  std::mutex mutex;
  std::condition_variable changed;
  int finished = 0;
  int failures = 0;
  auto began_ns = system_clock{}.monotonic_ns();
  std::unique_lock lock{mutex};
  for (int i = 0; i < count; ++i) {
    changed.wait(lock, [&] { return i - finished < in_flight_max; });
    start(i, [&](const result<void>& outcome) {
      std::lock_guard guard{mutex};
      ++finished;
      failures += outcome ? 0 : 1;
      changed.notify_one();
    });
  }
  changed.wait(lock, [&] { return finished == count; });
  auto elapsed_ns = static_cast<std::size_t>(system_clock{}.monotonic_ns() - began_ns);
  std::cout << "result: " << what << ' ' << static_cast<std::size_t>(count) * size_bytes * 1'000 / elapsed_ns
            << " MB/s\n";
  CAF_CHECK_EQUAL(failures, 0);
}

} // namespace

CAF_TEST(contract) {
  check_contract(*configured_store(), option("folders") == "real" ? folders::real : folders::implied);
}

CAF_TEST(startup_check) {
  auto checked = check_store(*configured_store());
  std::cout << "result: " << (!checked && is_misconfigured(checked.error()) ? "misconfigured, " : "")
            << outcome_of(checked) << '\n';
}

CAF_TEST(single_put) {
  std::cout << "result: " << outcome_of(blocking_store{*configured_store()}.put("single", {patterned(10)})) << '\n';
}

CAF_TEST(throughput) {
  constexpr std::size_t range_bytes = 4 << 20;
  auto store = configured_store();
  auto content = patterned(4 * range_bytes);
  measure("put", 16, content.size(), [&](int i, auto done) { store->put(std::to_string(i), {content}, done); });
  measure("get", 256, range_bytes, [&](int i, auto done) {
    byte_range range{static_cast<std::size_t>(i % 4) * range_bytes, range_bytes};
    store->get(std::to_string(i / 4 % 16), range, [&content, range, done](const result<bytes>& read) {
      done(read == content.slice(range.position, range.size_bytes) ? result<void>{} : fail(errc::corrupt));
    });
  });
}
