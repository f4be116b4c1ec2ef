// The ids of durable calls. They are UUIDs with random bits, because a counter would repeat after a restore from a
// backup. That of an ordered call has version 7, and is greater than those of the instance's other ordered calls. So
// the order is part of the row keys, and moves with them. Pure.
#pragma once

#include "runtime/base/random.hpp"

#include <string>
#include <string_view>

namespace troupe::worker {

/// The sequence number of an ordered call is a time in milliseconds, followed by a counter of this many bits.
constexpr int call_counter_bits = 12;

std::string unordered_call_id(random_source& random);
/// Raises `sequence`, even if the clock has gone back.
std::string ordered_call_id(random_source& random, std::uint64_t& sequence, std::int64_t wall_ms);

bool is_ordered_call(std::string_view id);
/// 0 unless the call is ordered. Accepts any bytes.
std::uint64_t sequence_of_call(std::string_view id);

} // namespace troupe::worker
