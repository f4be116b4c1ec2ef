#include "actors/operations/subject_changes.hpp"

#include "actors/operations/permission_check.hpp"
#include "actors/operations/version_check.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"

#include <algorithm>
#include <array>

namespace troupe::operations {

namespace {

using schema_client::registry_client;
using schema_client::reply;

reply<std::vector<std::int32_t>> versions_to_delete(const schema_deletion& what, const registry_client& registry) {
  const auto& [subject, version] = what.chosen;
  auto scope = schema_client::with_deleted{what.is_permanent};
  if (!version)
    return registry.versions(subject, scope);
  if (*version == schema_client::latest_version)
    scope = schema_client::with_deleted::no;
  return registry.version(subject, *version, scope).transform([](const auto& one) { return std::vector{one.version}; });
}

/// What a dry run can foresee of the registry's refusal.
result<void> check_deletable(const schema_deletion& what, const std::vector<std::int32_t>& versions,
                             const registry_client& registry) {
  const auto& subject = what.chosen.subject;
  auto is_deleted_too = [&](const schema_client::subject_version& one) {
    return one.subject == subject && !what.chosen.version;
  };
  for (auto version : versions) {
    auto ids = registry.referenced_by(subject, version);
    if (!ids && ids.error() != errc::not_found) // which means that the version is soft-deleted
      return fail(std::move(ids));
    for (auto id : ids.value_or(std::vector<std::int32_t>{})) {
      auto users = registry.versions_of_id(id);
      if (!users)
        return fail(std::move(users));
      if (auto one = std::ranges::find_if_not(*users, is_deleted_too); one != users->end())
        return fail(errc::invalid_request,
                    printable(subject + " version " + std::to_string(version) + " cannot be deleted: " + one->subject
                              + " version " + std::to_string(one->version) + " refers to it"));
    }
  }
  return permission_warnings::filter(registry.check_permission("delete", subject));
}

reply<void> delete_versions(const schema_deletion& what, std::int32_t version, const registry_client& registry) {
  constexpr std::array deleted_already{40401, 40402, 40404, 40406};
  auto remove = [&](schema_client::deletion how) {
    const auto& subject = what.chosen.subject;
    auto ignore = [](const auto&) {};
    return what.chosen.version ? registry.delete_version(subject, version, how).transform(ignore)
                               : registry.delete_subject(subject, how).transform(ignore);
  };
  if (auto done = remove(schema_client::deletion::soft);
      !done && std::ranges::count(deleted_already, done.error().error_code) == 0)
    return done;
  return what.is_permanent ? remove(schema_client::deletion::permanent) : reply<void>{};
}

} // namespace

result<subject_choice> parse_subject_choice(std::string_view text) {
  subject_choice choice{std::string{text}};
  auto at = text.rfind('@');
  auto suffix = at == text.npos ? std::string{} : strings::lower(text.substr(at + 1));
  if (suffix == "latest") {
    choice = {std::string{text.substr(0, at)}, schema_client::latest_version};
  } else if (!suffix.empty() && suffix.find_first_not_of("-0123456789") == suffix.npos) {
    auto number = strings::to_number<std::int32_t>(suffix).value_or(0);
    if (number < 1)
      return fail(errc::invalid_argument, "'" + suffix + "' is not a version: use a number from 1, or latest");
    choice = {std::string{text.substr(0, at)}, number};
  }
  if (choice.subject.empty())
    return fail(errc::invalid_argument, "the subject is empty");
  return choice;
}

result<schema_client::schema_source> with_references(schema_client::schema_source source,
                                                     const std::vector<reference_choice>& references,
                                                     const registry_client& registry) {
  for (const auto& [name, target] : references) {
    auto found = registry.version(target.subject, target.or_latest());
    if (!found)
      return fail(found.error().code, "reference " + name + ": " + found.error().detail);
    source.references.push_back({name, target.subject, found->version});
  }
  return source;
}

result<std::vector<std::string>> incompatibilities_of(const subject_choice& chosen,
                                                      std::optional<schema::compatibility> level,
                                                      const schema_client::schema_source& source,
                                                      const registry_client& registry) {
  const auto& [subject, version] = chosen;
  auto only = [](const schema_client::registered_schema& one) { return std::vector{one.version}; };
  auto versions = version ? result<std::vector<std::int32_t>>{registry.version(subject, *version).transform(only)}
                          : live_versions(registry, subject);
  if (!versions)
    return fail(std::move(versions));
  // Other registries do not validate a schema for a subject that they lack.
  if (level || versions->empty()) {
    schema_client::schema_cache schemas{registry};
    auto parsed = schemas.parse(source);
    if (!parsed)
      return fail(std::move(parsed));
    return check_locally(schemas, subject, *versions, level.value_or(schema::compatibility::none), **parsed);
  }
  return incompatibilities(registry, subject, source, version);
}

result<std::vector<std::int32_t>> delete_schemas(const schema_deletion& what, const registry_client& registry) {
  result<std::vector<std::int32_t>> versions = versions_to_delete(what, registry);
  if (!versions || versions->empty())
    return versions;
  if (what.is_dry_run)
    return check_deletable(what, *versions, registry).transform([&] { return *versions; });
  return delete_versions(what, versions->back(), registry).transform([&] { return *versions; });
}

reply<std::optional<schema::compatibility>> change_level(const registry_client& registry, const std::string& subject,
                                                         std::optional<schema::compatibility> level, bool is_dry_run) {
  if (auto allowed =
          is_dry_run ? permission_warnings::filter(registry.check_permission("configure", subject)) : result<void>{};
      !allowed)
    return fail(std::move(allowed));
  if (is_dry_run)
    return registry.own_level(subject).transform([&](const auto&) { return level; });
  return (level ? registry.set_level(subject, *level) : registry.clear_level(subject)).transform([&] { return level; });
}

} // namespace troupe::operations
