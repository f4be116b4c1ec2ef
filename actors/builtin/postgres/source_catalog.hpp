// The queries with which a source reads PostgreSQL's catalog. They take no parameters, so that they also run in the
// transaction of a snapshot, and no locks on the tables, so that a long ALTER TABLE does not hold them up.
#pragma once

#include "actors/builtin/postgres/connection.hpp"
#include "runtime/postgres/table_checks.hpp"

namespace troupe::builtin {

postgres::source_catalog read_source_catalog(postgres_connection& database, const std::string& publication,
                                             const std::vector<postgres::wanted_table>& tables);

/// Adds the types of these columns that `known` lacks.
void read_column_types(postgres_connection& database, const std::vector<postgres::relation::column>& columns,
                       postgres::type_map& known);

} // namespace troupe::builtin
