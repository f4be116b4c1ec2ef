// A schema in a request, and the stored schemas that equal it. Only for this module.
#pragma once

#include "runtime/registry/schema_loader.hpp"

namespace troupe::registry {

struct submission {
  schema_content content; ///< with the text as it was sent, and without references to version -1
  std::optional<std::int32_t> id;
  std::optional<std::int32_t> version;
  std::optional<digest> guid;
  bool normalize = false;
  /// An error does not end a request at once: an imported schema need not parse.
  outcome<schema::schema_ptr> parsed;
  fingerprints prints{};        ///< only if it was parsed
  bool has_metadata = false;    ///< even an empty one, which the version then has instead of the inherited one
  std::vector<int> positions{}; ///< of nested Protobuf messages, as the client counts them
};

/// Reads the body and parses its schema. Errors: bad_request, invalid_schema, invalid_subject, forbidden.
outcome<submission> read_submission(const route_call& call, schema_loader& loader);

/// Whether the stored schema has the same meaning and references. Metadata and rules count only if they were sent.
bool matches(const submission& sent, const stored_version& stored, schema_loader& loader);

/// Whether the client's records would name the right messages in the stored schema, which matches.
bool numbers_alike(const submission& sent, const stored_version& stored, schema_loader& loader);

/// The latest version of the call's subject that matches, or null. It prefers live ones, then those that number alike.
const stored_version* find_in_subject(const route_call& call, const submission& sent, schema_loader& loader,
                                      bool with_deleted);

/// A version of any subject whose id stands for exactly this schema, or null.
const stored_version* find_anywhere(const registry_state& state, const submission& sent, schema_loader& loader);

} // namespace troupe::registry
