// troupe schema register, check and delete
#include "actors/operations/permission_check.hpp"
#include "actors/operations/version_check.hpp"
#include "cli/common/json.hpp"
#include "cli/schema/schema_actions.hpp"
#include "cli/topic/discard_prompt.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"

#include <ostream>

namespace troupe::command {

namespace {

using schema_client::registry_client;
using schema_client::reply;
using schema_client::schema_source;

result<schema_source> candidate_of(const schema_arguments& arguments, const registry_client& registry) {
  return read_schema_file(arguments.file, arguments.format).and_then([&](const schema_source& source) {
    return operations::with_references(source, arguments.references, registry);
  });
}

int report_candidate(const streams& to, const schema_arguments& arguments, const error& problem) {
  if (problem == errc::invalid_argument)
    return report_usage(to, problem);
  auto is_about_file = (problem == errc::malformed || problem == errc::too_large) && arguments.file != "-";
  return report(to, (is_about_file ? arguments.file + ": " : "") + problem.detail);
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
  auto allowed = arguments.is_dry_run
                     ? operations::permission_warnings::filter(registry.check_permission("register", subject))
                     : result<void>{};
  if (allowed && arguments.is_dry_run && arguments.level)
    allowed = operations::permission_warnings::filter(registry.check_permission("configure", subject));
  if (!allowed)
    return report(to, allowed.error());
  if (arguments.is_dry_run && is_new) {
    auto code = check_schema(arguments, to, registry);
    to.out << (code == exit_done && !arguments.is_json ? "would register it\n" : "");
    return code;
  }
  auto id = arguments.is_dry_run ? found->id : register_at_level(arguments, *source, registry);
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
    return operations::incompatibilities_of(arguments.chosen, arguments.level, source, registry);
  });
  if (!messages)
    return report_candidate(to, arguments, messages.error());
  if (arguments.is_json) {
    to.out << to_line({{"subject", subject}, {"compatible", messages->empty()}, {"messages", *messages}});
  } else if (auto versions = operations::live_versions(registry, subject); versions && versions->empty()) {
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
  auto discards = [&]() -> operations::discard_list {
    if (!arguments.is_permanent)
      return {};
    const auto found =
        operations::delete_schemas({.chosen = arguments.chosen, .is_permanent = true, .is_dry_run = true}, registry);
    if (!found)
      return {};
    return {"Records that use " + std::string{found->size() == 1 ? "version " : "versions "}
            + strings::join(*found, ", ") + " of " + subject + " may become unreadable. This changes the registry "
            + registry.server_name() + '.'};
  };
  if (!discard_prompt{arguments.is_confirmed, arguments.is_dry_run, arguments.is_json}.allows(to, discards))
    return exit_failed;
  auto versions =
      operations::delete_schemas({arguments.chosen, arguments.is_permanent, arguments.is_dry_run}, registry);
  if (!versions)
    return report(to, versions.error().detail);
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
