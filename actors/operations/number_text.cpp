#include "actors/operations/number_text.hpp"

#include <array>
#include <cstdio>
#include <string_view>

namespace troupe::operations {

std::string with_commas(std::uint64_t number) {
  auto digits = std::to_string(number);
  for (auto i = static_cast<std::ptrdiff_t>(digits.size()) - 3; i > 0; i -= 3)
    digits.insert(static_cast<std::size_t>(i), 1, ',');
  return digits;
}

std::string bytes_for_people(double size) {
  constexpr std::array<std::string_view, 5> units{"B", "kB", "MB", "GB", "TB"};
  std::size_t unit = 0;
  for (; size >= 999.5 && unit + 1 < units.size(); ++unit)
    size /= 1000;
  char text[32];
  std::snprintf(text, sizeof text, size < 9.95 && unit > 0 ? "%.1f" : "%.0f", size);
  return std::string{text} + ' ' + std::string{units[unit]};
}

} // namespace troupe::operations
