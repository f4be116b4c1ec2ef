// Bounds the requests that have been read and not answered. They count even after their clients have gone.
#pragma once

#include "actors/http/message.hpp"
#include <troupe/error.hpp>

#include <array>
#include <memory>
#include <mutex>
#include <set>

namespace troupe::http_listener {

/// Thread-safe. Create it with std::make_shared.
class waiting_requests : public std::enable_shared_from_this<waiting_requests> {
public:
  static constexpr std::size_t per_target_max = 4'096;

  /// Small and large requests may each take `limit_bytes`, so that uploads do not crowd out asks. One actor or topic
  /// gets half of that, so that one which is stuck does not crowd out the others. The largest request of each
  /// does not count, so that no single one causes a refusal.
  explicit waiting_requests(std::size_t limit_bytes) : limit_bytes_(limit_bytes) {}

  /// A ticket, which holds the place until it is destroyed, or else a response with the status 429 or 503.
  std::expected<std::shared_ptr<void>, http::http_response> admit(const std::string& target, std::size_t size_bytes);
  std::size_t size() const;
  std::size_t used_bytes() const;

private:
  struct pool {
    std::multiset<std::size_t> sizes_bytes;
    std::size_t bytes = 0; ///< their sum

    std::size_t counted_bytes() const { return sizes_bytes.empty() ? 0 : bytes - *sizes_bytes.rbegin(); }
  };

  struct usage {
    std::size_t requests = 0;
    std::array<pool, 2> pools{}; ///< of small and of large ones
  };

  void release(const std::string& target, std::size_t size_bytes);

  const std::size_t limit_bytes_;
  mutable std::mutex mutex_;
  usage total_;
  std::map<std::string, usage> by_target_;
};

} // namespace troupe::http_listener
