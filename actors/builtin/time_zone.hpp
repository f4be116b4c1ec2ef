// A zone of the IANA database. A local time is the number of seconds since 1970 that the zone's clocks show.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include <cctz/time_zone.h>

namespace troupe::builtin {

class time_zone {
public:
  /// Starts and ends, in milliseconds since 1970.
  using spans = std::vector<std::pair<std::int64_t, std::int64_t>>;

  /// Empty for an unknown name. A packed program uses its own database, unless TZDIR names another.
  static std::optional<time_zone> load(const std::string& name);

  /// Empty for UTC, which is the default.
  const std::string& name() const { return name_; }
  const cctz::time_zone& rules() const { return rules_; }
  /// Of a local time that occurs twice, the occurrence that is nearer to `reference_s`.
  std::int64_t to_utc_s(std::int64_t local_s, std::int64_t reference_s) const;
  /// The offset from UTC that this zone calls by an abbreviation such as PST, within half a year of that time.
  std::optional<std::int64_t> offset_named(std::string_view abbreviation, std::int64_t around_s) const;
  /// The windows that contain the time. They start at multiples of `advance` in local time. With an advance above an
  /// hour they also end by local time, so they are shorter or longer when the clocks change.
  spans windows_at(std::int64_t time_ms, std::chrono::milliseconds size, std::chrono::milliseconds advance) const;

private:
  /// When the clocks first show this local time or a later one.
  std::int64_t first_reached_ms(std::int64_t local_ms) const;

  std::string name_;
  cctz::time_zone rules_;
};

} // namespace troupe::builtin
