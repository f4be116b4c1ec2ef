// Selects records by the fields of their JSON keys and values.
//
//   condition := path operator literal         customer.country=DE, total>=100, key.id!=7
//   operator  := "=" | "==" | "!=" | "<" | "<=" | ">" | ">="
//
// A path starts in the value, unless it starts with `key` or `value`. In an array, a number selects an element, and
// otherwise any element may match. A missing field equals null.
#pragma once

#include "runtime/base/error.hpp"

#include <optional>
#include <vector>

namespace troupe::schema_client {

struct field_condition {
  enum class relation : std::uint8_t { equal, unequal, less, at_most, greater, at_least };

  bool is_on_key = false;
  std::string path{}; ///< empty: the whole key or value
  relation wanted = relation::equal;
  std::string literal{};
  bool is_quoted = false; ///< it is a string, even if it looks like a number, a boolean or null

  /// Error: invalid_argument.
  static result<field_condition> parse(std::string_view text);
};

/// Whether all conditions hold. A key or value that is not JSON counts as one string.
bool meets_all(const std::vector<field_condition>& conditions, std::optional<std::string_view> key,
               std::optional<std::string_view> value);

} // namespace troupe::schema_client
