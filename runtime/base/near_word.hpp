// For messages about names that nobody knows: which one was probably meant.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace troupe {

/// The candidate that `word` was probably meant to be, or nothing if none is near. Upper and lower case,
/// dots, dashes and underscores are no difference. The first one of those that are equally near.
std::string_view near_word(std::string_view word, const std::vector<std::string_view>& candidates);

/// The option that an unknown name was probably meant to be. Renaming a key must not change what its value means, so
/// a hint across units carries the converted value or, failing that, names the unit.
struct option_hint {
  std::string_view name; ///< one of the candidates; empty if none is near
  std::string value;     ///< the value converted to the unit of `name`, if the units differ
  std::string_view unit; ///< "milliseconds", if the units may differ and the value could not be converted

  /// "did you mean retention.ms=3600000?", with `quote` around the suggestion.
  std::string question(std::string_view quote = {}) const;
};

/// Accepts only typos, shortened names and other units: a similar name is usually a different option. A unit is the
/// last word of a name. A time is never matched with a size. `value` may be empty.
option_hint suggest_option(std::string_view name, std::string_view value,
                           const std::vector<std::string_view>& candidates);

} // namespace troupe
