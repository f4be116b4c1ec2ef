// Whether a source can read its tables without losing a change. Troupe alters neither tables nor publications, because
// a mistake there makes the application's own updates fail, so each problem names the SQL that fixes it.
#pragma once

#include "runtime/postgres/source_state.hpp"

namespace troupe::postgres {

struct publication_definition {
  std::string name;
  bool exists = false;
  bool has_all_operations = true;
  bool publishes_via_root = false;
  /// Nothing before PostgreSQL 18, which has added the option.
  std::optional<bool> publishes_generated_columns{};
};

struct source_catalog {
  std::string role;
  publication_definition publication;
  std::vector<table_definition> tables{};
};

struct table_problems {
  /// Each names its remedy.
  std::vector<std::string> messages;
  /// False if only a table, a publication or a privilege is missing, for which the source waits.
  bool needs_operator = false;
  /// The topics of copied tables whose changes the publication now leaves out. No later fix brings those back.
  std::vector<std::string> gaps;
};

table_problems check_tables(const source_catalog& catalog, const table_states& known);

} // namespace troupe::postgres
