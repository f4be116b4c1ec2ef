// Estimates how many bytes must be in flight to keep a network path busy. Times are monotonic.
#pragma once

#include <cstddef>
#include <cstdint>

namespace troupe::net {

class send_window {
public:
  static constexpr std::size_t max_bytes = std::size_t{32} << 20;

  void on_round_trip(std::int64_t duration_ns);
  /// The receiver has acknowledged so many more bytes.
  void on_delivered(std::uint64_t size_bytes, std::int64_t now_ns);
  /// Twice the recent peak rate times the shortest round trip. A window that limits the rate therefore doubles, while
  /// one that only fills a queue does not grow.
  std::size_t size_bytes() const { return size_bytes_; }

private:
  std::int64_t round_trip_ns_ = 0; ///< 0: not measured yet
  std::int64_t period_began_ns_ = 0;
  std::uint64_t delivered_bytes_ = 0; ///< in that period
  std::size_t size_bytes_ = 0;
};

} // namespace troupe::net
