// Keeps the OAuth signing keys current. A thread reloads them at an interval, and sooner after a failure or when a
// token names an unknown key. A failed reload keeps the previous keys.
#pragma once

#include "runtime/security/http_client.hpp"
#include "runtime/security/token_validator.hpp"

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <mutex>
#include <thread>

namespace troupe::security {

class jwks_source {
public:
  /// `location.url` may also be a path or a file: URL.
  jwks_source(http_request location, token_policy policy, std::chrono::milliseconds refresh_interval);

  /// Loads the keys and starts the thread. An unusable file is an error; an unusable URL is logged and retried.
  result<void> start();
  /// Loads the keys now. A `location` replaces the previous one. Thread-safe.
  result<void> reload(const http_request* location = nullptr);
  /// Null until a load has succeeded. Thread-safe.
  std::shared_ptr<const token_validator> validator() const;

private:
  result<std::string> fetch() const;
  void report(const result<void>& outcome);
  void run(const std::stop_token& stop);

  std::mutex load_mutex_; ///< guards location_, and keeps an older load from overwriting a newer one
  http_request location_;
  token_policy policy_;
  std::chrono::milliseconds refresh_interval_;
  std::shared_ptr<std::atomic<bool>> is_stale_ = std::make_shared<std::atomic<bool>>(false);
  bool is_failing_ = false;
  mutable std::mutex mutex_;
  std::shared_ptr<const token_validator> validator_;
  std::jthread refresher_;
};

} // namespace troupe::security
