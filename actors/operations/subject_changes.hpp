// Checks a new version of a subject, and deletes versions.
#pragma once

#include "runtime/schema_client/registry_client.hpp"

namespace troupe::operations {

struct subject_choice {
  std::string subject{};
  std::optional<std::int32_t> version{}; ///< latest_version for @latest

  std::int32_t or_latest() const { return version.value_or(schema_client::latest_version); }
};

/// SUBJECT, SUBJECT@3 or SUBJECT@latest. Any other text after an @ is part of the subject.
result<subject_choice> parse_subject_choice(std::string_view text);

struct reference_choice {
  std::string name;
  subject_choice target;
};

/// Looks up the versions that the references mean, and adds them.
result<schema_client::schema_source> with_references(schema_client::schema_source source,
                                                     const std::vector<reference_choice>& references,
                                                     const schema_client::registry_client& registry);

/// The reasons against a new version, at the subject's own level or at `level`. Error: the schema is invalid.
result<std::vector<std::string>> incompatibilities_of(const subject_choice& chosen,
                                                      std::optional<schema::compatibility> level,
                                                      const schema_client::schema_source& source,
                                                      const schema_client::registry_client& registry);

/// Without a level, the subject returns to the registry's default. Returns its own level afterwards.
schema_client::reply<std::optional<schema::compatibility>> change_level(const schema_client::registry_client& registry,
                                                                        const std::string& subject,
                                                                        std::optional<schema::compatibility> level,
                                                                        bool is_dry_run);

struct schema_deletion {
  subject_choice chosen; ///< without a version: all of them
  bool is_permanent = false;
  bool is_dry_run = false;
};

/// Returns the versions that are deleted, or would be.
result<std::vector<std::int32_t>> delete_schemas(const schema_deletion& what,
                                                 const schema_client::registry_client& registry);

} // namespace troupe::operations
