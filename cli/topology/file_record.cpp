#include "cli/topology/file_record.hpp"

#include "actors/admin_client/declaration_admin.hpp"
#include "actors/admin_client/tier_admin.hpp"
#include "cli/topology/checkout.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/metadata/topic_owner.hpp"

#include <filesystem>
#include <ranges>

namespace troupe::command {

namespace {

std::set<std::string> entries_declared_by(const config::topology& file) {
  using metadata::declared_entry;
  std::set<std::string> entries;
  for (const auto& topic : file.topics)
    entries.insert(declared_entry("topic", topic.name));
  for (const auto& actor : file.actors)
    entries.insert(declared_entry("actor", actor.definition.name));
  for (const auto& [name, group] : file.groups)
    entries.insert(declared_entry("group", name));
  for (const auto& [name, user] : file.users)
    entries.insert(declared_entry("user", name));
  for (const auto& acl : file.acls)
    entries.insert(declared_entry(acl));
  for (const auto& [entity, values] : file.quotas)
    entries.insert(declared_entry("quota", metadata::deletion_name(entity)));
  for (const auto& [name, link] : file.links)
    entries.insert(declared_entry("link", name));
  for (const auto& schema : file.schemas)
    entries.insert(declared_entry("schema", schema.subject));
  return entries;
}

topology::file_identity identity_of(const config::topology& file) {
  topology::file_identity identity{
      .name = file.name, .path = file.path, .repository_path = repository_path_of(file.path)};
  // The file with the controllers is copied to every machine, into any folder.
  if (identity.name.empty() && file.declares_all_nodes)
    identity.name = std::filesystem::path{file.path}.filename().string();
  return identity;
}

std::set<std::string> recorded_file_names(const metadata::owners_by_entry& recorded) {
  std::set<std::string> names;
  for (const auto& [entry, owners] : recorded)
    for (const auto& owner : owners)
      if (owner.starts_with(metadata::file_owner_prefix))
        names.insert(owner.substr(metadata::file_owner_prefix.size()));
  return names;
}

/// `given` is a recorded name, or a path that may be relative.
result<std::string> find_recorded_file(const metadata::owners_by_entry& recorded, const std::string& given) {
  const auto names = recorded_file_names(recorded);
  std::error_code ignored;
  const auto path = std::filesystem::absolute(given, ignored).lexically_normal().string();
  for (const auto& name : {given, repository_path_of(path), path})
    if (names.contains(name))
      return name;
  return fail(errc::invalid_request, "--renamed-from: the cluster has no record of the file '" + given + "'; it knows "
                                         + (names.empty() ? "no file" : strings::join(names, ", ")));
}

/// A starting node does not create these again, so it must not claim one that is then created by hand.
result<void> leave_out_deleted(admin_client& admin, metadata::owners_by_entry& entries) {
  if (entries.empty())
    return {};
  for (const auto* kind : {"topic", "actor", "user", "acl", "quota", "link"}) {
    const auto deleted = admin_requests::names_deleted(admin, kind);
    if (!deleted)
      return fail(deleted.error().code, deleted.error().detail);
    for (const auto& name : *deleted)
      entries.erase(metadata::declared_entry(kind, name));
  }
  return {};
}

result<topology::file_ownership> without_record(const error& why, const reconcile_options& options,
                                                reconciliation& made) {
  if (why != errc::unsupported_version && why != errc::permission_denied)
    return fail(why.code, why.detail);
  const auto cause = why == errc::permission_denied ? "reading that record needs Describe on the cluster" : why.detail;
  if (options.prune || !options.renamed_from.empty())
    return fail(errc::invalid_request, std::string{options.prune ? "--prune" : "--renamed-from"}
                                           + " needs the cluster's record of the file: " + cause);
  if (options.revokes)
    made.warnings.push_back({{}, "no user, ACL or quota is revoked", cause});
  return topology::file_ownership{};
}

/// Only the user knows whether a file has moved. If it has, a removal that went on would leave what the user has
/// dropped, such as a login.
void explain_namesakes(const topology::file_ownership& ownership, bool removes, reconciliation& made) {
  const auto& paths = ownership.namesakes();
  if (paths.empty())
    return;
  const auto larger = std::ranges::find_if(paths, [&](const auto& path) { return ownership.lacks_entry_of(path); });
  const auto& path = larger == paths.end() ? paths.front() : *larger;
  const auto is_error = removes && larger != paths.end();
  auto& list = is_error ? made.problems : made.warnings;
  list.push_back(
      {{},
       path + " has the same base name as this file, and declares some of the same resources",
       "write topology_name = \"...\" at the top, which identifies this file in any folder; if it has moved, "
       "apply it once with --renamed-from "
           + path,
       !is_error});
}

void explain_identity(const topology::file_ownership& ownership, const reconcile_options& options,
                      reconciliation& made) {
  const auto removes = options.prune || options.revokes;
  if (ownership.owner().empty()) {
    if (removes || !options.renamed_from.empty())
      made.problems.push_back({{},
                               "the cluster cannot tell what a file from a pipe has declared before",
                               "write topology_name = \"...\" at its top"});
    return;
  }
  for (const auto& name : ownership.predecessors())
    made.warnings.push_back({{}, "this file takes over what was applied as " + name, {}, true});
  explain_namesakes(ownership, removes, made);
  if (options.prune && ownership.is_new() && ownership.namesakes().empty())
    made.warnings.push_back({{},
                             "this file has not been applied under its current name, so --prune deletes nothing",
                             "if it was renamed or moved, add --renamed-from with its former name",
                             true});
}

enum class ownership_age : std::uint8_t { any, current, retired };

/// Finds the existing topics whose recorded owner is one of some actors.
struct owned_topic_visitor {
  admin_client& admin;
  const topology::cluster_state& actual;

  /// Both functions get the topic's declared entry. `is_wanted` saves the request for its owner.
  result<void> visit(const std::set<std::string>& actors, ownership_age age,
                     const std::function<bool(const std::string&)>& is_wanted,
                     const std::function<void(const std::string&)>& take) const {
    for (const auto& [actor, role] : std::views::cartesian_product(actors, metadata::topic_roles)) {
      const auto topic = metadata::owned_topic(actor, role);
      const auto entry = metadata::declared_entry("topic", topic);
      if (!actual.topics.contains(topic) || !is_wanted(entry))
        continue;
      const auto configs = admin.describe_configs({admin_client::resource_type::topic, topic});
      if (!configs)
        return fail(configs.error().code, configs.error().detail);
      const auto found = std::ranges::find(*configs, metadata::owner_key, &admin_client::config_entry::name);
      const auto owner = found == configs->end() ? "" : found->value.value_or("");
      const auto its_age = metadata::is_current_owner(owner) ? ownership_age::current : ownership_age::retired;
      if (metadata::is_owner_of(owner, topic) && (age == ownership_age::any || age == its_age))
        take(entry);
    }
    return {};
  }
};

} // namespace

result<topology::file_ownership> read_ownership(admin_client& admin, const config::topology& file,
                                                const reconcile_options& options, reconciliation& made) {
  if (options.scope == topology::plan_scope::placement)
    return topology::file_ownership{};
  auto recorded = admin_requests::list_declarations(admin);
  if (!recorded)
    return without_record(recorded.error(), options, made);
  auto identity = identity_of(file);
  auto declared = entries_declared_by(file);
  if (options.scope < topology::plan_scope::placement)
    return topology::file_ownership::for_startup(std::move(*recorded), identity, std::move(declared));
  if (!options.renamed_from.empty()) {
    auto former = find_recorded_file(*recorded, options.renamed_from);
    if (!former)
      return fail(std::move(former));
    identity.former_name = std::move(*former);
  }
  auto ownership = topology::file_ownership::for_apply(std::move(*recorded), identity, std::move(declared));
  explain_identity(ownership, options, made);
  return ownership;
}

result<void> claim_abandoned_topics(admin_client& admin, const config::topology& file,
                                    const topology::cluster_state& actual, topology::file_ownership& ownership) {
  using metadata::declared_entry;
  if (ownership.owner().empty())
    return {};
  auto leaving = ownership.dropped("actor");
  std::set<std::string> renamed;
  std::set<std::string> arriving;
  const auto added = ownership.additions();
  for (const auto& entry : file.actors) {
    const auto& name = entry.definition.name;
    if (added.contains(declared_entry("actor", name)))
      arriving.insert(name);
    if (entry.renamed_from.empty())
      continue;
    if (arriving.contains(name)) // later, the retired topics of that name may be another actor's
      renamed.insert(entry.renamed_from);
    if (!actual.actors.contains(name) && !ownership.has_other_file(declared_entry("actor", entry.renamed_from)))
      leaving.insert(entry.renamed_from);
  }
  const auto is_free = [&](const std::string& entry) { return !ownership.has_other_file(entry); };
  const auto claim = [&](const std::string& entry) { ownership.add(entry, ownership.owner()); };
  const auto end_claims = [&](const std::string& entry) {
    for (const auto& other : ownership.other_files(entry))
      ownership.release(entry, std::string{metadata::file_owner_prefix} + other);
  };
  const owned_topic_visitor topics{admin, actual};
  return topics.visit(leaving, ownership_age::any, is_free, claim)
      .and_then([&] { return topics.visit(renamed, ownership_age::retired, is_free, claim); })
      .and_then([&] { return topics.visit(arriving, ownership_age::current, std::not_fn(is_free), end_claims); });
}

void mark_changes_of_other_files(const planning& plan, std::vector<step>& steps) {
  for (auto& [what, run, check] : steps) {
    using metadata::declared_entry;
    const auto is_update = what.action == topology::change_action::update;
    std::vector<std::string> entries;
    if (is_update || what.kind == "group") // a config that is new to a group replaces its default
      entries.push_back(declared_entry(what.kind, what.deletion_name.empty() ? what.name : what.deletion_name));
    if (is_update && what.kind == "actor" && plan.desired.former_names.contains(what.name))
      entries.push_back(declared_entry("actor", plan.desired.former_names.at(what.name)));
    // An actor declares the group of its name.
    if (what.kind == "group")
      entries.push_back(declared_entry("actor", what.name));
    if (what.kind == "actor" && plan.desired.actors.contains(what.name))
      entries.push_back(declared_entry("group", what.name));
    if (is_update && what.kind == "user" && plan.ownership.is_recorded() && !plan.ownership.was_recorded(entries[0]))
      what.discard("overwrites a user that no file has declared, whose present password would stop working");
    std::set<std::string> others;
    for (const auto& entry : entries)
      for (auto& other : plan.ownership.other_files(entry))
        others.insert(std::move(other));
    if (!others.empty())
      what.discard("overwrites the " + (is_update || what.kind != "actor" ? what.kind : "group") + " that "
                   + strings::join(others, ", ") + " declares; if this file has moved from there, add --renamed-from "
                   + *others.begin());
  }
}

void complete_ownership(admin_client& admin, topology::file_ownership ownership, const reconcile_options& options,
                        reconciliation& made) {
  if (options.scope != topology::plan_scope::everything) {
    made.record_owners = [&admin, added = ownership.additions()]() mutable {
      return leave_out_deleted(admin, added).and_then([&] { return admin_requests::alter_declarations(admin, added); });
    };
    return;
  }
  std::map<std::string, std::size_t> kept_by_file;
  for (const auto& entry : ownership.release_shared())
    for (const auto& other : ownership.other_files(entry))
      ++kept_by_file[other];
  for (const auto& [name, count] : kept_by_file)
    made.warnings.push_back({{},
                             name + " also declares " + std::to_string(count)
                                 + " of the resources that this file no longer declares, so they stay",
                             "if that is a former name of this file, apply once with --renamed-from " + name,
                             true});
  made.record_owners = [&admin, added = ownership.additions(), removed = ownership.removals()] {
    return admin_requests::alter_declarations(admin, added, removed);
  };
}

} // namespace troupe::command
