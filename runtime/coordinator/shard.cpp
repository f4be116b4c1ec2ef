#include "runtime/coordinator/shard.hpp"

#include <cstdlib>

namespace troupe::coordinator {

// The hash of a string in Java, which adds up units of UTF-16.
std::int32_t partition_of(std::string_view key, std::int32_t partitions) noexcept {
  std::uint32_t hash = 0;
  for (std::size_t i = 0; i < key.size();) {
    auto lead = static_cast<unsigned char>(key[i]);
    auto more = lead < 0xc0 ? 0u : lead < 0xe0 ? 1u : lead < 0xf0 ? 2u : 3u;
    std::uint32_t point = more == 0 ? lead : lead & (0x3fu >> more);
    for (++i; more > 0 && i < key.size(); --more, ++i)
      point = point << 6 | (static_cast<unsigned char>(key[i]) & 0x3fu);
    if (point >= 0x10000) {
      hash = hash * 31 + (0xd800 + ((point - 0x10000) >> 10));
      point = 0xdc00 + ((point - 0x10000) & 0x3ff);
    }
    hash = hash * 31 + point;
  }
  auto number = static_cast<std::int32_t>(hash);
  return number == std::numeric_limits<std::int32_t>::min() ? 0 : std::abs(number) % partitions;
}

} // namespace troupe::coordinator
