// Runs requests to a registry on threads of their own, so that a caller can stop waiting and come back later.
#pragma once

#include "runtime/base/clock.hpp"
#include "runtime/schema_client/transport.hpp"

#include <future>
#include <map>
#include <mutex>

namespace troupe::typed_records {

/// Thread-safe. Its destructor waits for the running requests.
class background_calls {
public:
  using exchange = std::function<result<schema_client::response>(const schema_client::request&)>;

  /// `clock` outlives it.
  background_calls(exchange blocking, const clock_port& clock) : blocking_(std::move(blocking)), clock_(clock) {}

  /// Waits for `call.timeout_ms`, and then fails with timed_out. An equal request gets the response of that one.
  result<schema_client::response> send(const schema_client::request& call);

private:
  using pending_response = std::shared_future<result<schema_client::response>>;

  struct entry {
    pending_response response;
    std::int64_t kept_until_ms = 0;
    bool is_late = false; ///< a caller has stopped waiting for it
  };

  /// Invalid if too many requests are running.
  pending_response find_or_start(const std::string& key, schema_client::request call);
  std::int64_t now_ms() const { return clock_.monotonic_ns() / ns_per_ms; }

  const exchange blocking_;
  const clock_port& clock_;
  std::mutex mutex_;
  std::map<std::string, entry> entries_;
};

} // namespace troupe::typed_records
