#include "actors/operations/version_check.hpp"

namespace troupe::operations {

result<std::vector<std::string>> incompatibilities(const schema_client::registry_client& registry,
                                                   const std::string& subject,
                                                   const schema_client::schema_source& source,
                                                   std::optional<std::int32_t> version) {
  auto verdict = registry.check(subject, source, version);
  if (!verdict)
    return fail(std::move(verdict));
  if (verdict->is_compatible)
    return std::vector<std::string>{};
  if (verdict->messages.empty())
    verdict->messages.emplace_back("the registry gave no reason");
  return std::move(verdict->messages);
}

result<std::vector<std::string>> check_locally(const schema_client::schema_cache& schemas, const std::string& subject,
                                               std::vector<std::int32_t> versions, schema::compatibility level,
                                               const schema::parsed_schema& candidate) {
  if (auto valid = candidate.check_strictly(); !valid)
    return fail(std::move(valid));
  if (level == schema::compatibility::none || versions.empty())
    return std::vector<std::string>{};
  if (!schema::is_transitive(level))
    versions = {versions.back()};
  std::vector<schema::schema_version> earlier;
  for (auto number : versions) {
    auto found = schemas.version(subject, number);
    if (!found)
      return fail(std::move(found));
    earlier.push_back({number, (*found)->parsed});
  }
  return schema::check_compatibility(level, candidate, earlier);
}

result<std::vector<std::int32_t>> live_versions(const schema_client::registry_client& registry,
                                                const std::string& subject) {
  auto versions = registry.versions(subject);
  if (!versions && versions.error() == errc::not_found)
    return std::vector<std::int32_t>{};
  return versions;
}

} // namespace troupe::operations
