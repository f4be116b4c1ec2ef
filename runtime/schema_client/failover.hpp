// Sends a request to the servers of one registry in turn, until one gives a final response or the deadline passes.
#pragma once

#include "runtime/base/clock.hpp"
#include "runtime/schema_client/reply.hpp"
#include "runtime/schema_client/transport.hpp"

#include <atomic>
#include <memory>

namespace troupe::schema_client {

struct retry_options {
  /// For one request with all its attempts.
  std::int64_t deadline_ms = 15'000;
  /// Tests replace these two. An empty `sleep` blocks the thread.
  std::shared_ptr<const clock_port> clock = std::make_shared<system_clock>();
  std::function<void(std::int64_t ms)> sleep{};
};

/// Thread-safe.
class failover {
public:
  /// `endpoints` must not be empty.
  failover(std::vector<endpoint> endpoints, retry_options options);

  /// The body of a response with a status 2xx. The server that responded last is tried first.
  reply<std::string> send(request call) const;

  const std::string& name() const { return endpoints_.front().name; }
  std::int64_t now_ms() const { return options_.clock->monotonic_ns() / ns_per_ms; }

private:
  reply<std::string> attempt(const endpoint& server, const request& call) const;
  void pause(int round, std::int64_t left_ms) const;

  std::vector<endpoint> endpoints_;
  retry_options options_;
  mutable std::atomic<std::size_t> preferred_{0};
};

} // namespace troupe::schema_client
