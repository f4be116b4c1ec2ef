// Summaries of bounded size for percentiles and distinct counts. They are updated in their stored form, which consists
// of little-endian 64-bit words and does not depend on the order of the values. A new sketch is the empty string.
//
// clang-format off
//     histogram := { bucket (21 bits) | count (43 bits) }     sorted, at most 4,096
//     distinct  := { XXH3 hash }                              sorted, at most 1,024
//                | empty registers, sum of 2^(50 - register) over the others, 8,192 HyperLogLog registers of a byte
// clang-format on
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::builtin {

/// Rounds the number by at most 1 %; one with two significant digits stays exact. The buckets cover 23 powers of ten.
/// Beyond that the lowest ones are merged, as in DDSketch.
void add_to_histogram(std::string& histogram, double number);
/// Of `count` numbers, the lowest that at least this share of them does not exceed, as JSON.
std::string histogram_percentile(std::string_view histogram, std::int64_t count, std::int64_t rank_per_million);

/// False if the sketch stays the same.
bool add_distinct(std::string& sketch, std::string_view value);
/// Exact up to 1,024. Above that, the standard error is 1.15 %.
std::int64_t distinct_count(std::string_view sketch);

} // namespace troupe::builtin
