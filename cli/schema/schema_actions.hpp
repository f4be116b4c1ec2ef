// What the subcommands of `troupe schema` do.
#pragma once

#include "cli/common/outcome.hpp"
#include "cli/common/session.hpp"
#include "cli/schema/schema_input.hpp"

namespace troupe::command {

struct schema_arguments {
  connection_arguments connection;
  std::string registry;
  bool is_json = false;
  operations::subject_choice chosen;
  std::string prefix;
  std::optional<std::int32_t> id;
  bool is_long = false;
  bool with_deleted = false;
  std::string file;
  std::string format;
  std::vector<operations::reference_choice> references;
  bool normalizes = false;
  std::optional<schema::compatibility> level;
  bool resets_level = false;
  bool is_permanent = false;
  bool is_dry_run = false;
  bool is_confirmed = false;
};

using schema_action = int(const schema_arguments&, const streams&, const schema_client::registry_client&);

schema_action list_schemas;
schema_action get_schema;
schema_action register_schema;
schema_action check_schema;
schema_action delete_schema;
schema_action show_or_set_level;

} // namespace troupe::command
