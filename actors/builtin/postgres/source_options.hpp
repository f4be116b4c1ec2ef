// The options of the built-in actor postgres_source.
#pragma once

#include "actors/builtin/postgres/access.hpp"
#include "runtime/postgres/table_definition.hpp"

namespace troupe::builtin {

struct postgres_source_options {
  postgres_source_options(option_reader& read, const std::vector<std::string>& outputs);

  postgres_access access;
  std::string publication;
  std::vector<postgres::wanted_table> tables; ///< by topic
  bool skips_truncations = false;
};

} // namespace troupe::builtin
