// The orders in which a table is scanned, and the encoding of times in the rows of reserved tables.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::worker {

/// Numbers are stored as decimal text, so they need orders of their own. Each order is total on any bytes.
enum class key_order : std::uint8_t { bytes, integer, real };

bool is_before(key_order order, std::string_view a, std::string_view b);

constexpr std::size_t time_bytes = 8;

/// Big-endian with the sign bit inverted, so that times sort as their bytes do.
void append_time(std::string& out, std::int64_t time_ms);
/// Missing bytes count as zero.
std::int64_t read_time(std::string_view data, std::size_t position = 0);

} // namespace troupe::worker
