// Selects records by the fields of their JSON keys and values.
//
// clang-format off
//   condition  := all { "or" all }             status>=500 and (path=/pay or path=/cart)
//   all        := term { "and" term }
//   term       := comparison | "(" condition ")"
//   comparison := path operator literal        customer.country=DE, total>=100, key.id!=7
//   operator   := "=" | "==" | "!=" | "<" | "<=" | ">" | ">="
// clang-format on
//
// A word joins only complete comparisons, so `genre=rock and roll` is one. `&&` and `||` are other spellings.
// Where a path meets an array without selecting an element, any element may match. A missing field equals null.
// `header.NAME` is the record's header of that name. If it has none, the path leads into the value like any other.
#pragma once

#include "runtime/schema_client/field_path.hpp"

#include <functional>
#include <optional>
#include <vector>

namespace troupe::schema_client {

struct field_comparison {
  enum class relation : std::uint8_t { equal, unequal, less, at_most, greater, at_least };

  field_path field{};
  relation wanted = relation::equal;
  std::string literal{};
  bool is_quoted = false; ///< it is a string, even if it looks like a number, a boolean or null

  /// Error: invalid_argument.
  static result<field_comparison> parse(std::string_view text);

  /// `document` is the key or the value, whichever the field is in.
  bool holds_in(const schema::json::value& document) const;
};

struct field_condition {
  std::optional<field_comparison> comparison{};
  /// Without a comparison, it holds if all conditions of one alternative do.
  std::vector<std::vector<field_condition>> alternatives{};

  /// Error: invalid_argument.
  static result<field_condition> parse(std::string_view text);

  /// document_with(field_path) returns the key or the value, whichever the field is in.
  template <class Documents>
  bool holds(const Documents& document_with) const {
    if (comparison)
      return comparison->holds_in(document_with(comparison->field));
    return std::ranges::any_of(alternatives, [&](const auto& all) -> bool {
      return std::ranges::all_of(all, [&](const field_condition& one) -> bool { return one.holds(document_with); });
    });
  }
  std::vector<field_path> fields() const;
};

/// By JSON's grammar, so that a postcode such as 01234 is text.
bool is_number_text(const std::string& text);
/// Of two such texts. Integers are compared exactly, whatever their size.
std::partial_ordering compare_numbers(const std::string& a, const std::string& b);

/// NAME, if the field was written as `header.NAME`.
std::optional<std::string_view> header_name_of(const field_path& field);
/// A document in which such a field has this value.
schema::json::value header_document(const field_path& field, std::string_view value);

/// The value of the record's last header with this name.
using header_lookup = std::function<std::optional<std::string_view>(std::string_view name)>;

/// For a range of headers whose `key` and optional `value` convert to views. It must outlive the result.
header_lookup lookup_in(const auto& headers) {
  return [&headers](std::string_view name) {
    std::optional<std::string_view> last;
    for (const auto& header : headers)
      if (header.key == name)
        last = header.value;
    return last;
  };
}

/// Whether all conditions hold. A key or value that is not JSON counts as one string.
bool meets_all(const std::vector<field_condition>& conditions, std::optional<std::string_view> key,
               std::optional<std::string_view> value, const header_lookup& header = {});

} // namespace troupe::schema_client
