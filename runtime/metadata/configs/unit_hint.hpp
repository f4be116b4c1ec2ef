// Names the units that exist, for a duration or a size that has another one.
#pragma once

#include <cctype>
#include <string>
#include <string_view>

namespace troupe::metadata {

/// Ends the error for a config whose value is not valid. Empty unless that is a number with a unit. Kafka's protocol
/// has no units, so Troupe's commands and files convert them first.
inline std::string unit_hint(std::string_view name, std::string_view value) {
  const auto has_unit = !value.empty() && std::isdigit(static_cast<unsigned char>(value.front())) != 0
                        && std::isalpha(static_cast<unsigned char>(value.back())) != 0;
  if (has_unit && name.ends_with(".ms"))
    return "; Troupe's commands and files also take the units ms, s, m, h, d and w";
  if (has_unit && name.ends_with(".bytes"))
    return "; Troupe's commands and files also take the units B, KB, MB, GB, TB, KiB, MiB, GiB and TiB";
  return {};
}

} // namespace troupe::metadata
