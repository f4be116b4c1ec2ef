// The loads of `troupe bench`. Open loop: every record has a time at which it is due, whatever became of
// those before it, and its latency counts from that time.
#pragma once

#include "cli/bench/latency_histogram.hpp"
#include "cli/common/session.hpp"
#include "cli/produce/record_writer.hpp"

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

namespace troupe::command {

/// The first bytes of a record can say when it was due.
constexpr std::size_t stamp_bytes = sizeof(std::int64_t);

/// When the records of one producer are due. Without a rate a record is due when there is room for it.
class due_times {
public:
  /// `per_second` 0: no rate.
  due_times(std::int64_t start_ns, double per_second) noexcept
      : start_ns_(start_ns), interval_ns_(per_second > 0 ? 1e9 / per_second : 0) {}

  bool has_rate() const noexcept { return interval_ns_ > 0; }
  std::int64_t of(std::uint64_t number) const noexcept {
    return start_ns_ + static_cast<std::int64_t>(static_cast<double>(number) * interval_ns_);
  }
  /// How many are due at that time.
  std::uint64_t count_at(std::int64_t now_ns) const noexcept;

private:
  std::int64_t start_ns_;
  double interval_ns_;
};

struct bench_options {
  write_options producing;
  std::int64_t record_size_bytes = 1024;
  double rate = 0; // of all producers together; 0: as fast as they can
  std::int64_t duration_ms = 10'000;
  /// At the beginning; not counted.
  std::int64_t warmup_ms = 1000;
  std::int32_t producers = 1;
  std::int32_t partitions = 1;
  bool has_stamps = false;
};

struct bench_result {
  std::uint64_t records = 0;
  std::uint64_t failed = 0;
  std::uint64_t bytes = 0;
  std::int64_t duration_ns = 0; // of what was counted
  latency_histogram latency;
  std::string problem; // a sentence if it ended early

  void add(const bench_result& other);
};

/// Runs one of `options.producers` producers until its time is over and every record is reported.
bench_result measure_writing(admin_client& client, const bench_options& options, std::int64_t start_ns,
                             std::atomic<std::uint64_t>& acknowledged);

/// Calls `produce(start_ns)` on another thread, and reads its stamped records until the number that it returns has
/// arrived, or none has for a while.
bench_result measure_arrivals(admin_client& client, const bench_options& options,
                              const std::function<std::uint64_t(std::int64_t)>& produce);

/// Reads the topic from beginning to end, or until the time is over. `watch` gets the records so far.
bench_result measure_reading(admin_client& client, const bench_options& options,
                             const std::function<void(std::uint64_t)>& watch);

} // namespace troupe::command
