#pragma once

#include "runtime/base/strings.hpp"

#include <array>
#include <optional>
#include <string_view>

namespace troupe::schema {

/// The enumerator whose upper-case name in `names` is `text` in any letter case.
template <class Enum, std::size_t Size>
std::optional<Enum> enumerator_named(const std::array<std::string_view, Size>& names, std::string_view text) noexcept {
  for (std::size_t i = 0; i < Size; ++i)
    if (strings::equal_ignoring_case(text, names[i]))
      return static_cast<Enum>(i);
  return std::nullopt;
}

} // namespace troupe::schema
