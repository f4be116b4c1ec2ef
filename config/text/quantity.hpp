// Sizes and durations as people write them: "64MiB", "7d".
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::config {

/// A plain number, or one with B, KB, MB, GB, TB (powers of 1000) or KiB, MiB, GiB, TiB (powers of 1024);
/// whole, or with a fraction that comes to whole bytes ("1.5GiB"). Nothing for everything else, overflow
/// included. Letter case does not matter; G and Gi are GiB, and likewise K, M and T.
std::optional<std::int64_t> parse_size_bytes(std::string_view text);

/// A plain number of milliseconds, or one with ms, s, m, h, d or w, or with the unit as a word: "7 days".
std::optional<std::int64_t> parse_duration_ms(std::string_view text);

/// A whole number with an optional sign, and nothing behind it.
std::optional<std::int64_t> parse_integer(std::string_view text);

/// 2 of "n2"; nothing if the name does not end in a number that can be an id.
std::optional<std::int32_t> number_at_end(std::string_view name);

/// The value of a topic or broker config as Kafka's protocol has it: without a unit, and in its own letter case.
std::string plain_config_value(std::string_view name, std::string_view value);

/// The value of a config that is named like a duration or a size as a plain number; any other value as it is.
std::string plain_quantity(std::string_view name, std::string_view value);

/// In the largest unit that comes out whole: 65536 -> "64KiB", 604800000 -> "7d"; -1 and 0 stay as they are.
std::string format_size(std::int64_t bytes);
std::string format_duration(std::int64_t ms);

} // namespace troupe::config
