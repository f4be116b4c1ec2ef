#include "cli/topology/namesake_topics.hpp"

#include "actors/operations/actor/owned_topics.hpp"
#include "cli/config/actor_permissions.hpp"
#include "runtime/metadata/configs/failed_jobs_topic.hpp"
#include "runtime/topology/builtin_plan.hpp"

#include <algorithm>

namespace troupe::command {

namespace {

bool creates_actor(const topology::change& what) {
  return what.kind == "actor" && what.action == topology::change_action::create;
}

/// Whether the actor has a topic of this role with records before it is created. False if the caller may not look.
result<bool> inherits_records(admin_client& admin, const metadata::actor_definition& actor, metadata::topic_role role) {
  const auto standing = operations::standing_of(admin, actor, role);
  if (!standing && standing.error() != errc::permission_denied)
    return fail(standing.error().code, standing.error().detail);
  if (!standing || !standing->is_actors())
    return false;
  const auto topic = metadata::owned_topic(actor.name, role);
  return admin.list_offsets(topic, admin_client::earliest).and_then([&](const auto& starts) {
    return admin.list_offsets(topic, admin_client::latest).transform([&](const auto& ends) { return ends != starts; });
  });
}

result<bool> reads_all_sources(admin_client& admin, const metadata::actor_definition& actor, const std::string& topic) {
  return admin.describe_configs({.name = topic}).transform([&](const auto& configs) {
    const auto found = std::ranges::find(configs, metadata::copied_from_key, &admin_client::config_entry::name);
    const auto sources = found == configs.end() ? "" : found->value.value_or("");
    return std::ranges::all_of(metadata::split_list(sources), [&](std::string_view source) {
      return std::ranges::contains(actor.inputs, source) || std::ranges::contains(actor.tables, source);
    });
  });
}

result<bool> would_get_foreign_records(admin_client& admin, const metadata::actor_definition& actor,
                                       metadata::topic_role role, bool has_offsets) {
  return inherits_records(admin, actor, role).and_then([&](bool inherits) -> result<bool> {
    if (!inherits)
      return false;
    // A link may have copied the state without the offsets. The plan then asks before the actor takes that over.
    auto continues = has_offsets ? true : inherits_records(admin, actor, metadata::topic_role::changelog);
    if (!continues || !*continues)
      return continues.transform(std::logical_not<>{});
    return reads_all_sources(admin, actor, metadata::owned_topic(actor.name, role)).transform(std::logical_not<>{});
  });
}

} // namespace

result<void> mark_inherited_state(admin_client& admin, const topology::desired_state& desired,
                                  const topology::cluster_state& actual, topology::plan& planned) {
  for (auto& [what, how] : planned.changes) {
    const auto changelog = metadata::changelog_topic(what.name);
    if (!creates_actor(what) || !actual.topics.contains(changelog) || !may_have_changelog(desired.actors.at(what.name)))
      continue;
    if (actual.topics.at(changelog).is_foreign)
      what.details.push_back("warning: it does not start, because it does not own the existing topic " + changelog
                             + "; delete that topic, or choose another name");
    auto inherits = inherits_records(admin, desired.actors.at(what.name), metadata::topic_role::changelog);
    if (!inherits)
      return fail(std::move(inherits));
    if (*inherits)
      what.discard("takes over the state in " + changelog + "; to start empty, delete that topic first");
  }
  return {};
}

void refuse_taken_letter_topics(admin_client& admin, const topology::desired_state& desired,
                                const topology::cluster_state& actual, topology::plan& planned) {
  for (auto& [what, how] : planned.changes) {
    if (!std::holds_alternative<topology::configure_actor>(how))
      continue;
    const auto& actor = desired.actors.at(what.name);
    const auto letters = metadata::letter_topic(actor);
    const auto traits = topology::traits_of(desired.traits, actor.name);
    if (!actor.uses_failed_topic() || !traits.has_windows || traits.has_late_output)
      continue;
    const auto is_foreign = [&] {
      const auto standing = operations::standing_of(admin, actor, metadata::topic_role::failed);
      return standing && standing->is == operations::topic_standing::kind::foreign;
    };
    const auto writes_it = [&](const auto& other) { return metadata::writes_topic(other.second, letters); };
    if (std::ranges::none_of(desired.actors, writes_it) && !(actual.topics.contains(letters) && is_foreign()))
      continue;
    what.is_refused = true;
    what.details.push_back("its late records would go to " + letters + ", which is not its topic");
    what.details.emplace_back("set dead_letter_topic, or late_records = \"drop\"");
  }
}

result<void> refuse_foreign_records(admin_client& admin, const topology::desired_state& desired,
                                    const topology::cluster_state& actual, topology::plan& planned) {
  for (const auto& [what, how] : planned.changes)
    for (const auto role : {metadata::topic_role::replay, metadata::topic_role::repartition}) {
      const auto topic = metadata::owned_topic(what.name, role);
      if (!creates_actor(what) || !actual.topics.contains(topic))
        continue;
      const auto is_foreign =
          would_get_foreign_records(admin, desired.actors.at(what.name), role, actual.groups.contains(what.name));
      if (!is_foreign)
        return std::unexpected{is_foreign.error()};
      if (*is_foreign)
        planned.problems.push_back({"actor", what.name, "name",
                                    "topic '" + topic + "' has records of a former actor '" + what.name + "'",
                                    "delete that topic, or choose another name"});
    }
  return {};
}

} // namespace troupe::command
