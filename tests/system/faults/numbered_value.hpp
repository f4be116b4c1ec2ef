#pragma once
// What the programs that measure gaps write, so that a reader knows what is due where: record `number` of a topic is in
// partition number % partitions.

#include <cstdint>
#include <string>

namespace outside {

inline std::string numbered_value(std::uint64_t number) {
  auto value = std::to_string(number);
  value.resize(100, ' ');
  return value;
}

} // namespace outside
