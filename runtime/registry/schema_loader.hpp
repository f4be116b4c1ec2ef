// Parses schemas with their references, each stored version at most once. One serves one request. Only for this module.
#pragma once

#include "runtime/registry/route_call.hpp"

namespace troupe::registry {

fingerprints fingerprints_of(const schema::parsed_schema& parsed);

class schema_loader {
public:
  explicit schema_loader(const registry_state& state) : state_(state) {}

  /// References may be soft-deleted. Errors: invalid_schema, too_large.
  outcome<schema::schema_ptr> parse(const schema_content& content);
  outcome<schema::schema_ptr> load(const stored_version& version);
  /// Nothing if the version does not parse.
  std::optional<fingerprints> fingerprints_of(const stored_version& version);

private:
  /// The error names the version that is at fault, which may be one that is referenced.
  outcome<schema::schema_ptr> parse(const schema_content& content, const stored_version* stored);
  outcome<schema::schema_ptr> resolve(const stored_version& version);

  const registry_state& state_;
  /// By subject and version. Null while it is being parsed, which shows a cycle.
  std::map<std::pair<std::string_view, std::int32_t>, outcome<schema::schema_ptr>> loaded_;
  std::size_t references_left_ = 0;
};

} // namespace troupe::registry
