// The type `postgres_sink`, which writes each record to a table exactly once.
#pragma once

#include "actors/builtin/column_map.hpp"
#include "actors/builtin/postgres/access.hpp"
#include "runtime/postgres/target_table.hpp"

namespace troupe::builtin {

struct postgres_sink_options {
  explicit postgres_sink_options(option_reader& read);

  postgres_access access;
  column_map columns;
  postgres::target_needs target;
};

handler_type postgres_sink_type(const node_permissions& node);

} // namespace troupe::builtin
