// SipHash-2-4 with 128 bits of output, by Aumasson and Bernstein.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

namespace troupe::storage {

/// The key and the result are two little-endian words each.
std::array<std::uint64_t, 2> sip_hash(const std::array<std::uint64_t, 2>& key, std::string_view data) noexcept;

} // namespace troupe::storage
