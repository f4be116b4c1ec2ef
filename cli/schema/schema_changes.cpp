// troupe schema register, check and delete
#include "cli/common/json.hpp"
#include "cli/schema/schema_actions.hpp"
#include "cli/schema/version_check.hpp"
#include "runtime/base/text.hpp"

#include <ostream>

namespace troupe::command {

namespace {

using schema_client::registry_client;
using schema_client::reply;
using schema_client::schema_source;

result<schema_source> candidate_of(const schema_arguments& arguments, const registry_client& registry) {
  auto source = read_schema_file(arguments.file, arguments.format);
  if (!source)
    return source;
  for (const auto& [name, target] : arguments.references) {
    auto found = registry.version(target.subject, target.or_latest());
    if (!found)
      return fail(found.error().code, "reference " + name + ": " + found.error().detail);
    source->references.push_back({name, target.subject, found->version});
  }
  return source;
}

int report_candidate(const streams& to, const schema_arguments& arguments, const error& problem) {
  if (problem == errc::invalid_argument)
    return report_usage(to, problem);
  auto is_about_file = (problem == errc::malformed || problem == errc::too_large) && arguments.file != "-";
  return report(to, (is_about_file ? arguments.file + ": " : "") + problem.detail);
}

result<std::vector<std::string>> incompatibilities_of(const schema_arguments& arguments, const schema_source& source,
                                                      const registry_client& registry) {
  const auto& [subject, version] = arguments.chosen;
  auto only = [](const schema_client::registered_schema& one) { return std::vector{one.version}; };
  auto versions = version ? result<std::vector<std::int32_t>>{registry.version(subject, *version).map(only)}
                          : live_versions(registry, subject);
  if (!versions)
    return fail(std::move(versions));
  // Other registries do not validate a schema for a subject that they lack.
  if (arguments.level || versions->empty()) {
    schema_client::schema_cache schemas{registry};
    auto parsed = schemas.parse(source);
    if (!parsed)
      return fail(std::move(parsed));
    return check_locally(schemas, subject, *versions, arguments.level.value_or(schema::compatibility::none), **parsed);
  }
  return incompatibilities(registry, subject, source, version);
}

/// Under --compatibility, a refused schema leaves the level as it was.
reply<std::int32_t> register_at_level(const schema_arguments& arguments, const schema_source& source,
                                      const registry_client& registry) {
  const auto& subject = arguments.chosen.subject;
  auto add = [&] { return registry.register_schema(subject, source, schema_client::normalized{arguments.normalizes}); };
  if (!arguments.level)
    return add();
  auto before = registry.own_level(subject);
  if (!before)
    return fail(std::move(before));
  auto id = registry.set_level(subject, *arguments.level).and_then(add);
  if (id || id.error() == errc::permission_denied || *before == arguments.level)
    return id;
  if (auto restored = *before ? registry.set_level(subject, **before) : registry.clear_level(subject); !restored)
    id.error().detail += "; the compatibility level may have been changed";
  return id;
}

reply<std::vector<std::int32_t>> versions_to_delete(const schema_arguments& arguments,
                                                    const registry_client& registry) {
  const auto& [subject, version] = arguments.chosen;
  auto scope = schema_client::with_deleted{arguments.is_permanent};
  if (!version)
    return registry.versions(subject, scope);
  if (*version == schema_client::latest_version)
    scope = schema_client::with_deleted::no;
  return registry.version(subject, *version, scope).map([](const auto& one) { return std::vector{one.version}; });
}

/// What a dry run can foresee of the registry's refusal.
result<void> check_unreferenced(const schema_arguments& arguments, const std::vector<std::int32_t>& versions,
                                const registry_client& registry) {
  const auto& subject = arguments.chosen.subject;
  auto is_deleted_too = [&](const schema_client::subject_version& one) {
    return one.subject == subject && !arguments.chosen.version;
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
  return {};
}

reply<void> delete_versions(const schema_arguments& arguments, std::int32_t version, const registry_client& registry) {
  constexpr std::array deleted_already{40401, 40402, 40404, 40406};
  auto remove = [&](schema_client::deletion how) {
    const auto& subject = arguments.chosen.subject;
    auto ignore = [](const auto&) {};
    return arguments.chosen.version ? registry.delete_version(subject, version, how).map(ignore)
                                    : registry.delete_subject(subject, how).map(ignore);
  };
  if (auto done = remove(schema_client::deletion::soft);
      !done && std::ranges::count(deleted_already, done.error().error_code) == 0)
    return done;
  return arguments.is_permanent ? remove(schema_client::deletion::permanent) : reply<void>{};
}

} // namespace

int register_schema(const schema_arguments& arguments, const streams& to, const registry_client& registry) {
  const auto& subject = arguments.chosen.subject;
  auto source = candidate_of(arguments, registry);
  if (!source)
    return report_candidate(to, arguments, source.error());
  auto find = [&] { return registry.look_up(subject, *source, schema_client::normalized{arguments.normalizes}); };
  auto found = find();
  if (!found && (found.error().is_transient() || found.error() == errc::invalid_config))
    return report(to, found.error().detail);
  auto is_new = !found;
  auto id = register_at_level(arguments, *source, registry);
  if (!id)
    return report_candidate(to, arguments, id.error());
  if (is_new)
    found = find(); // fails for a user who may only register
  if (arguments.is_json)
    to.out << to_line({{"subject", subject},
                       {"version", found ? json(found->version) : json{}},
                       {"id", *id},
                       {"format", schema::name(source->type)},
                       {"created", is_new}});
  else
    to.out << (is_new ? "registered " : "already registered: ") << printable(subject)
           << (found ? " version " + std::to_string(found->version) : "") << " with id " << *id << '\n';
  return exit_done;
}

int check_schema(const schema_arguments& arguments, const streams& to, const registry_client& registry) {
  const auto& subject = arguments.chosen.subject;
  auto messages = candidate_of(arguments, registry).and_then([&](const schema_source& source) {
    return incompatibilities_of(arguments, source, registry);
  });
  if (!messages)
    return report_candidate(to, arguments, messages.error());
  if (arguments.is_json) {
    to.out << to_line({{"subject", subject}, {"compatible", messages->empty()}, {"messages", *messages}});
  } else if (auto versions = live_versions(registry, subject); versions && versions->empty()) {
    to.out << "valid; " << printable(subject) << " has no version to compare it with\n";
  } else {
    to.out << (messages->empty() ? "compatible with " : "not compatible with ") << printable(subject) << '\n';
    for (const auto& message : *messages)
      to.out << "  " << printable(message) << '\n';
  }
  return messages->empty() ? exit_done : exit_failed;
}

int delete_schema(const schema_arguments& arguments, const streams& to, const registry_client& registry) {
  const auto& subject = arguments.chosen.subject;
  auto versions = versions_to_delete(arguments, registry);
  if (!versions)
    return report(to, versions.error().detail);
  if (auto unused = arguments.is_dry_run ? check_unreferenced(arguments, *versions, registry) : result<void>{}; !unused)
    return report(to, unused.error().detail);
  if (!arguments.is_dry_run && !versions->empty())
    if (auto done = delete_versions(arguments, versions->back(), registry); !done)
      return report(to, done.error().detail);
  for (auto version : *versions)
    if (arguments.is_json)
      to.out << to_line({{"subject", subject},
                         {"version", version},
                         {"deleted", !arguments.is_dry_run},
                         {"permanent", arguments.is_permanent}});
    else
      to.out << (arguments.is_dry_run ? "would delete " : "deleted ") << printable(subject) << " version " << version
             << (arguments.is_permanent ? " permanently\n" : "\n");
  return exit_done;
}

} // namespace troupe::command
