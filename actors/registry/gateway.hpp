// How anything on a node calls the built-in schema registry: the REST listener, the console and partitions.
#pragma once

#include "actors/registry/response_cache.hpp"
#include "runtime/base/clock.hpp"
#include "runtime/metrics/registry.hpp"

#include <array>

namespace troupe::registry {

/// Of the shard on this node, if there is one.
struct shard_metrics {
  metrics::gauge is_leader;
  metrics::gauge versions;
};

/// Thread-safe. A request is retried through a failover for up to ten seconds, and authorized by the leader of
/// _schemas.
class gateway {
public:
  /// `clock` outlives it.
  explicit gateway(const clock_port& clock) : clock_(clock) {}

  /// `done` is called once, on any thread and perhaps before this returns. It must not block.
  void submit(request what, security::principal user, std::function<void(response)> done);
  /// Blocks. `target` is a percent-encoded path and query, such as "/subjects?deleted=true".
  response call(std::string_view method, std::string_view target, std::string body, security::principal user);

  /// Requests fail until this is called, and while the router that it sends them to is not running.
  void connect(std::function<void(pending_ptr)> route);
  void collect(metrics::sink& to) const;

  const std::shared_ptr<shard_metrics> shard = std::make_shared<shard_metrics>();

private:
  /// Replies may outlive the gateway.
  struct shared_parts {
    response_cache cache;
    std::array<metrics::counter, 3> responses; ///< with a status of 2xx, 4xx and 5xx
    metrics::counter cache_hits;
    metrics::duration_histogram durations;

    void count(const response& answer, std::int64_t duration_ns);
  };

  const clock_port& clock_;
  std::shared_ptr<shared_parts> parts_ = std::make_shared<shared_parts>();
  std::mutex mutex_;
  std::function<void(pending_ptr)> route_;
};

} // namespace troupe::registry
