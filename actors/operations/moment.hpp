// Time as the command line counts it: milliseconds and nanoseconds of the machine's clocks.
#pragma once

#include "actors/admin_client/start_point.hpp"
#include "runtime/base/types.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::operations {

/// Never goes back. Deadlines are such a number.
std::int64_t monotonic_ns() noexcept;
std::int64_t monotonic_ms() noexcept;
timestamp_ms wall_time() noexcept;
/// "2026-01-31T12:00:00.123Z", as in the logs of nodes.
std::string utc_text(timestamp_ms time);

/// The milliseconds that are left until a deadline, at least 0 and at most `at_most`: for poll().
int remaining_ms(std::int64_t deadline_ms, std::int64_t at_most = 1000) noexcept;

void sleep_ms(std::int64_t duration_ms) noexcept;

/// On the clock of the client's actors, which a simulation replaces.
timestamp_ms wall_time(const admin_client& admin);

/// "beginning", "end", "17", "-5" (five before the end), "@1700000000000" (milliseconds since 1970) or
/// "@2026-01-31T12:00:00Z"; also "earliest", "latest" and "@-15m" (that long ago). The error's detail is a sentence.
result<admin_requests::start_point> parse_start(std::string_view text);

/// RFC 3339, as milliseconds since 1970. The zone defaults to UTC, and the time to midnight.
std::optional<std::int64_t> parse_date(std::string_view text);

} // namespace troupe::operations
