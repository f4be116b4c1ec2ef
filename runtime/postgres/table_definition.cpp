#include "runtime/postgres/table_definition.hpp"

#include "runtime/base/strings.hpp"

#include <algorithm>

namespace troupe::postgres {

const column_definition* table_definition::find_column(std::string_view name) const {
  const auto found = std::ranges::find(columns, name, &column_definition::name);
  return found == columns.end() ? nullptr : &*found;
}

bool table_definition::is_sent(const column_definition& column) const {
  return column.generated == generation::none && !wanted.dropped_columns.contains(column.name);
}

std::string table_definition::key_signature() const {
  return strings::join(key, ",", [](const auto& one) { return quoted_name(one.name) + std::to_string(one.number); });
}

} // namespace troupe::postgres
