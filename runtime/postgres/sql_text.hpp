// Names and values as parts of an SQL statement.
#pragma once

#include <troupe/error.hpp>

#include <compare>
#include <vector>

namespace troupe::postgres {

/// Always in double quotes.
std::string quoted_name(std::string_view name);
/// In single quotes. It means the same whatever standard_conforming_strings is.
std::string quoted_literal(std::string_view text);

struct table_name {
  std::string schema; ///< empty if the name has none
  std::string table;

  /// For a statement.
  std::string quoted() const;
  friend auto operator<=>(const table_name&, const table_name&) = default;
};

/// The parts of a name such as `shop."Order Lines"`. As in SQL, letters outside double quotes become lower case.
result<std::vector<std::string>> parse_dotted_name(std::string_view text);
/// TABLE or SCHEMA.TABLE.
result<table_name> parse_table_name(std::string_view text);

} // namespace troupe::postgres
