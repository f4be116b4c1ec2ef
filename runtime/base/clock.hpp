// The clock port: time is passed in, so that a simulation can decide what time it is.
#pragma once

#include "runtime/base/types.hpp"

#include <cstdint>

namespace troupe {

constexpr std::int64_t ns_per_ms = 1'000'000;

class clock_port {
public:
  virtual ~clock_port() = default;

  /// The wall clock, for timestamps: may jump.
  virtual timestamp_ms wall() const = 0;
  /// The time by which data expires. It is earlier than wall() while the wall clock is in doubt.
  virtual timestamp_ms expiry_wall() const { return wall(); }
  /// For a mark that a later deletion counts from. It is later than wall() while the wall clock is in doubt.
  virtual timestamp_ms latest_wall() const { return wall(); }
  /// Never goes back; only differences have a meaning.
  virtual std::int64_t monotonic_ns() const = 0;
  /// Like monotonic_ns(), but it also counts the time for which the machine was suspended.
  virtual std::int64_t since_boot_ms() const { return monotonic_ns() / ns_per_ms; }
};

/// The machine's clocks.
class system_clock final : public clock_port {
public:
  timestamp_ms wall() const override;
  std::int64_t monotonic_ns() const override;
  std::int64_t since_boot_ms() const override;
};

} // namespace troupe
