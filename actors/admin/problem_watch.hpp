// The cluster's problems as this node last found them, for /health, /metrics and the console. The check is that of
// `troupe status`. It runs only when one of them asks, so a node that is not monitored does no work.
#pragma once

#include "actors/admin/admin_environment.hpp"
#include "actors/operations/cluster_status.hpp"
#include "runtime/base/worker_pool.hpp"

#include <chrono>
#include <condition_variable>
#include <nlohmann/json_fwd.hpp>

namespace troupe::admin {

/// What a client may see of the messages. Those of actors need DescribeConfigs on the cluster.
enum class problem_access : std::uint8_t { count, without_actors, all };

/// Thread-safe.
class problem_watch {
public:
  /// `address` is the admin listener's.
  explicit problem_watch(std::string address) : address_(std::move(address)) {}

  /// Starts a check unless the last one is recent. Calls `then`, on any thread, when it ends or after a quarter second.
  void refresh(const admin_environment& environment, const std::function<void()>& then);
  /// problem_count, which is null without a recent check; problems, warnings, waiting and checked_at_ms.
  nlohmann::json to_json(problem_access access) const;
  /// The actors and queues whose dead letters waited for a replay at a recent check.
  std::set<std::string> with_dead_letters() const;
  /// Reports the last check, and may start one for the next scrape.
  void collect(const admin_environment& environment, metrics::sink& to);
  /// Cancels a running check, and waits for it.
  void stop();

private:
  using clock = std::chrono::steady_clock;

  struct findings {
    std::vector<operations::cluster_problem> problems{};
    std::vector<std::string> warnings{};
    timestamp_ms checked_at{};
    std::vector<std::string> waiting{}; ///< why partitions have no leader
    std::set<std::string> with_dead_letters{};
  };

  /// Returns whether a check is running.
  bool start(const admin_environment& environment, clock::duration pause_min);
  findings check(const admin_environment& environment) const;

  const std::string address_;
  std::atomic<bool> is_stopping_{false};
  mutable std::mutex mutex_;
  std::condition_variable finished_;
  bool is_checking_ = false;
  std::optional<findings> last_;
  clock::time_point ended_ = clock::now();
  clock::duration pause_{}; ///< after a check; longer after a slow one
  // Last, since their jobs use the other members.
  worker_pool checker_{"health-check", {.threads_max = 1, .waiting_max = 2}};
  worker_pool waiters_{"health-wait", {.threads_max = 1, .waiting_max = 64}};
};

} // namespace troupe::admin
