// The memory that the replicas of a node use to remember idempotent producers. See docs/design/memory.md.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>

namespace troupe::memory {

/// Thread-safe. A producer counts once for each replica that remembers it.
class producer_pool {
public:
  /// A hash of a user's name. 0 stands for all clients that do not use the Kafka protocol.
  using user_key = std::uint64_t;

  /// The longest default delivery timeout of a Kafka client, librdkafka's five minutes, and time for the last request.
  static constexpr std::int64_t idle_min_ms = 360'000;
  static constexpr std::size_t users_max = 16;

  explicit producer_pool(std::int64_t limit_bytes) : limit_bytes_(limit_bytes) {}

  /// Either number may be negative.
  void add(std::int64_t producers, std::int64_t size_bytes);
  std::int64_t producers() const noexcept { return producers_; }
  std::int64_t used_bytes() const noexcept { return used_bytes_; }

  /// After how long an idle producer is to be evicted. Empty while there is room; it falls as the pool fills.
  std::optional<std::int64_t> idle_limit_ms() const;
  /// Whether a partition may accept a producer that it does not know. One that `resumes` a sequence was only evicted.
  bool admits(user_key user, bool resumes) const;
  /// The used fraction of the limit. It may exceed 1.
  double fill() const noexcept { return static_cast<double>(used_bytes_) / static_cast<double>(limit_bytes_); }

  /// A user holds a producer from when a leader on this node accepts it until that replica forgets it.
  void hold(user_key user);
  void release(user_key user);
  /// Has no effect unless the user holds a producer.
  void name_user(user_key user, std::string name);
  /// The `users_max` users that hold the most producers.
  std::map<std::string, std::int64_t> users() const;
  /// For the operator. Empty while there is room.
  std::string warning() const;

  std::atomic<std::uint64_t> evictions{0};
  std::atomic<std::uint64_t> refusals{0};

private:
  struct holder {
    std::string name;
    std::int64_t producers = 0;
  };

  bool is_large_part(std::int64_t producers) const noexcept;

  const std::int64_t limit_bytes_;
  std::atomic<std::int64_t> producers_{0};
  std::atomic<std::int64_t> used_bytes_{0};
  mutable std::mutex mutex_; ///< guards all that follows
  std::map<user_key, holder> users_;
};

} // namespace troupe::memory
