// A position in a partition, as users write it for `consume --from` and for a stream of events.
#pragma once

#include "actors/admin_client/start_point.hpp"

#include <optional>
#include <string_view>

namespace troupe::command {

/// "beginning", "end", "17", "-5" (five before the end), "@1700000000000" (milliseconds since 1970) or
/// "@2026-01-31T12:00:00Z"; also "earliest", "latest" and "@-15m" (that long ago). The error's detail is a sentence.
result<start_point> parse_start(std::string_view text);

/// RFC 3339, as milliseconds since 1970. The zone defaults to UTC, and the time to midnight.
std::optional<std::int64_t> parse_date(std::string_view text);

} // namespace troupe::command
