// troupe cluster upgrade: finalizes a rolling upgrade by raising every feature to the newest level.
#include "actors/admin_client/actor_admin.hpp"
#include "actors/admin_client/tier_admin.hpp"
#include "actors/builtin/builtin_actors.hpp"
#include "actors/operations/tier/borrowed_objects.hpp"
#include "actors/operations/tier/first_backups.hpp"
#include "cli/commands.hpp"
#include "cli/common/client_command.hpp"
#include "cli/common/json.hpp"
#include "cli/common/text_table.hpp"
#include "runtime/metadata/metadata_version.hpp"
#include "runtime/wire/api_versions.hpp"
#include "runtime/wire/update_features.hpp"

#include <algorithm>
#include <format>
#include <map>
#include <ostream>

namespace troupe::command {

namespace {

struct upgrade_arguments {
  connection_arguments connection;
  bool is_json = false;
  bool is_dry_run = false;
};

struct level_change {
  std::int16_t from = 0;
  std::int16_t to = 0;
};
using upgrade_plan = std::map<std::string, level_change>;

/// Aims at the newest level of any broker, so that an unfinished roll is an error whichever broker was asked first.
result<upgrade_plan> plan_upgrade(admin_client& client) {
  auto brokers = client.live_brokers();
  if (!brokers)
    return fail(std::move(brokers));
  upgrade_plan changes;
  error unreachable{errc::timed_out, "no broker is available"};
  for (auto broker : *brokers) {
    auto versions =
        client.call_broker<wire::api_versions_response>(broker, wire::api_versions_request{"troupe", TROUPE_VERSION});
    if (!versions) {
      unreachable = versions.error(); // the controller still checks this broker
      continue;
    }
    if (versions->supported_features.empty())
      return fail(errc::unsupported_version,
                  "node " + std::to_string(broker) + " does not support feature updates: run a newer release on it");
    for (const auto& feature : versions->supported_features)
      changes[feature.name].to = std::max(changes[feature.name].to, feature.max_version);
    for (const auto& feature : versions->finalized_features)
      changes[feature.name].from = std::max(changes[feature.name].from, feature.max_version_level);
  }
  if (changes.empty())
    return fail(unreachable.code, unreachable.detail);
  return changes;
}

bool reaches(const upgrade_plan& changes, metadata::metadata_level gate) {
  const auto level = changes.find(std::string{metadata::metadata_version_feature});
  const auto number = static_cast<std::int16_t>(gate);
  return level != changes.end() && level->second.from < number && level->second.to >= number;
}

/// The controller knows a node without a broker only while that runs, and could not let an older one return.
result<void> check_programs_are_running(admin_client& client) {
  const auto workers = admin_requests::list_workers(client);
  const auto actors = admin_requests::list_actors(client);
  if (!workers || !actors) { // finalizing needs no permission to list them
    const auto& why = workers ? actors.error() : workers.error();
    return admin_requests::is_unavailable(why) ? fail(why.code, why.detail) : result<void>{};
  }
  for (const auto& [name, actor] : *actors) {
    const auto has_type = [&](const auto& host) { return std::ranges::contains(host.types, actor.type); };
    if (!actor.paused && !builtin_traits(actor) && std::ranges::none_of(*workers, has_type))
      return fail(errc::busy, std::format("nothing was changed: no running node has the type of actor '{0}', so it is "
                                          "unknown whether its program is upgraded. Start that program, or pause the "
                                          "actor with `troupe actor pause {0}`",
                                          name));
  }
  return {};
}

std::vector<std::string> borrowing_notes(admin_client& client) {
  std::vector<std::string> notes;
  for (const auto& topic : operations::borrowing_topics(
           admin_requests::describe_tiers(client, std::nullopt).value_or(admin_requests::tier_overview{})))
    notes.push_back("restored topic '" + topic.name + "' borrows up to "
                    + operations::bytes_for_people(static_cast<double>(topic.remote_bytes))
                    + " in the object store. After the upgrade it copies what it borrows within this cluster; objects "
                      "of other clusters wait for `troupe tier copy`");
  return notes;
}

/// The data that the cluster starts to copy or upload once the upgrade is final.
std::vector<std::string> upgrade_notes(admin_client& client, const upgrade_plan& changes) {
  std::vector<std::string> notes;
  if (reaches(changes, metadata::metadata_level::copied_restores))
    notes = borrowing_notes(client);
  if (!reaches(changes, metadata::metadata_level::backups_of_every_topic))
    return notes;
  if (auto note = operations::first_backups_text(client); !note.empty())
    notes.push_back(std::move(note));
  return notes;
}

std::string upgrade_as_json(const upgrade_plan& changes, const std::vector<std::string>& notes, bool is_dry_run) {
  auto features = json::array();
  for (const auto& [feature, change] : changes)
    features.push_back({{"name", feature}, {"from", change.from}, {"to", change.to}});
  json line{{"dry_run", is_dry_run}, {"features", features}};
  if (!notes.empty())
    line["notes"] = notes;
  return to_line(line);
}

std::string upgrade_as_text(const upgrade_plan& changes, const std::vector<std::string>& notes, bool is_dry_run) {
  const std::string verb = is_dry_run ? "can be upgraded from " : "upgraded from ";
  text_table table;
  for (const auto& [feature, change] : changes) {
    auto lead = change.from == change.to ? "already at " : verb + std::to_string(change.from) + " to ";
    table.row({feature, lead + std::to_string(change.to)});
  }
  auto text = table.str();
  for (const auto& note : notes)
    text += "Note: " + note + ".\n";
  return text;
}

int upgrade_cluster(const upgrade_arguments& arguments, const streams& to, admin_client& client) {
  auto changes = plan_upgrade(client);
  if (!changes)
    return report(to, changes.error());
  if (reaches(*changes, metadata::metadata_level::latest))
    if (const auto known = check_programs_are_running(client); !known)
      return report(to, known.error());
  const auto notes = upgrade_notes(client, *changes);
  wire::update_features_request request{client.options().wire_timeout_ms(), {}, arguments.is_dry_run};
  for (const auto& [feature, change] : *changes)
    request.feature_updates.push_back({feature, change.to});
  auto response = client.call_any<wire::update_features_response>(request);
  if (!response)
    return report(to, response.error());
  if (response->error_code != 0)
    return report(to, kafka_error_text(response->error_code, response->error_message));
  to.out << (arguments.is_json ? upgrade_as_json : upgrade_as_text)(*changes, notes, arguments.is_dry_run);
  return exit_done;
}

} // namespace

void add_upgrade_command(CLI::App& cluster, invocation& chosen) {
  auto added = add_client_command(
      cluster, chosen, "upgrade",
      "Finalize a rolling upgrade: raise metadata.version to the newest level. Fails while a node runs an older\n"
      "release. Afterwards the cluster cannot roll back.",
      "  troupe cluster upgrade --dry-run\n"
      "  troupe cluster upgrade\n",
      upgrade_cluster);
  added->add_flag("--dry-run", added.arguments->is_dry_run, "Check every node and show the levels, but change nothing");
  add_json_flag(*added.app, added.arguments->is_json, "Print one JSON object");
}

} // namespace troupe::command
