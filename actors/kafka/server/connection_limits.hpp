// The limits on new connections that a node's listeners share and that can change while it runs. Thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <string>

namespace troupe::kafka {

class connection_limits {
public:
  struct values {
    std::size_t per_ip = SIZE_MAX;
    std::map<std::string, std::size_t> by_ip{}; ///< exceptions to per_ip
    std::int32_t per_second = INT32_MAX;
    std::size_t reserved_descriptors = 0; ///< of those for clients, taken by additional threads
  };

  void set(values changed);
  std::size_t most_from(const std::string& host) const;
  std::size_t reserved_descriptors() const;

  /// The time until the rate allows another connection. It allows a burst of one second's worth.
  std::int64_t delay_ns(std::int64_t now_ns) const;
  void count_connection(std::int64_t now_ns);

private:
  std::int64_t interval_ns() const;

  mutable std::mutex mutex_;
  values values_;
  std::int64_t paid_until_ns_ = 0;
};

} // namespace troupe::kafka
