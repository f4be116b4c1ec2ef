// Estimates how many bytes must be in flight to keep a network path busy. Times are monotonic.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

namespace troupe::net {

/// The window is its base plus twice the recent peak rate times the path's round trip. A window that limits the rate
/// therefore doubles, while one that only fills a queue does not grow.
///
/// Round trips that stay long come from a longer route, or from a queue that the window itself fills. A probe tells
/// them apart: it shrinks the window briefly, which shortens only such a queue.
class send_window {
public:
  static constexpr std::size_t growth_max_bytes = std::size_t{32} << 20;

  explicit send_window(std::size_t base_bytes) : base_bytes_(base_bytes) {}

  void on_round_trip(std::int64_t sent_ns, std::int64_t now_ns);
  /// The receiver has acknowledged so many more bytes.
  void on_delivered(std::uint64_t size_bytes, std::int64_t now_ns);
  std::size_t size_bytes() const { return probe_ ? base_bytes_ / 2 + growth_bytes_ / 3 : base_bytes_ + growth_bytes_; }

private:
  /// The first few round trips that begin at since_ns or later.
  struct samples {
    std::int64_t since_ns = 0;
    std::int64_t shortest_ns = INT64_MAX;
    int count = 0;

    bool completed_by(std::int64_t sent_ns, std::int64_t duration_ns);
  };

  void postpone_probe(std::int64_t now_ns);

  std::size_t base_bytes_;
  std::size_t growth_bytes_ = 0;
  std::int64_t round_trip_ns_ = 0; ///< 0: not measured yet
  samples before_probe_;
  std::optional<samples> probe_;
  std::int64_t period_began_ns_ = 0;
  std::uint64_t delivered_bytes_ = 0; ///< in that period
};

} // namespace troupe::net
