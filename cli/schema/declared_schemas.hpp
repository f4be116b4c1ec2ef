// A topology's [[schema]] entries with their files read, in the order in which they can be registered.
#pragma once

#include "config/topology.hpp"
#include "runtime/schema_client/registry_client.hpp"

namespace troupe::command {

struct declared_schema {
  const config::schema_entry* entry = nullptr;
  schema_client::schema_source source; ///< without references
  std::optional<schema::compatibility> level;
};

config::checked<std::vector<declared_schema>> read_declared_schemas(const config::topology& file);

/// Also parses each schema whose references are all in the file. Needs no registry.
config::mistakes check_declared_schemas(const config::topology& file);

/// At the entry's key, or at the entry if it lacks the key.
config::mistake schema_mistake(const config::topology& file, const config::schema_entry& entry, std::string_view key,
                               const std::string& what, std::string hint);
/// A parser's error, with the name of the schema's file.
config::mistake invalid_schema(const config::topology& file, const config::schema_entry& entry, const error& cause);

/// For each subject, those that it refers to.
using subject_graph = std::map<std::string, std::set<std::string>>;
/// Each subject after those that it refers to. Leaves out the subjects that depend on a cycle.
std::vector<std::string> dependency_order(const subject_graph& graph);

} // namespace troupe::command
