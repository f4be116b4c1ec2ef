// Keeps credentials current, and refreshes them on a thread of its own while the old ones stay in use.
#pragma once

#include "runtime/base/clock.hpp"
#include "runtime/base/worker_pool.hpp"
#include "runtime/object_store/credentials/credentials.hpp"

#include <mutex>

namespace troupe::objects {

/// Thread-safe. A receiver runs inside the call, or later on the refresh thread.
class credential_cache {
public:
  using receiver = std::function<void(const result<credentials>&)>;

  credential_cache(std::function<result<credentials>()> obtain, const clock_port& clock)
      : obtain_(std::move(obtain)), clock_(clock) {}

  /// Waits only if there are no unexpired credentials.
  void get(receiver receive) { request(std::move(receive), false); }
  /// Asks the source first, after a server has refused the current credentials.
  void renew(receiver receive) { request(std::move(receive), true); }
  /// Waits for a running refresh, and starts no other.
  void stop() { refresher_.stop(); }

private:
  void request(receiver receive, bool is_refused);
  bool is_usable(std::int64_t now_ms) const;
  void refresh();

  std::function<result<credentials>()> obtain_;
  const clock_port& clock_;
  std::mutex mutex_;
  result<credentials> current_ = fail(errc::none);
  std::optional<std::int64_t> refreshed_at_ms_;
  std::int64_t refresh_interval_ms_ = 0;
  bool is_refreshing_ = false;
  std::vector<receiver> waiting_;
  worker_pool refresher_{"objects-keys", 1};
};

} // namespace troupe::objects
