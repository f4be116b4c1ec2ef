#include "cli/topology/waiting_copies.hpp"

#include "actors/admin_client/group_commits.hpp"
#include "actors/admin_client/tier_admin.hpp"
#include "actors/operations/actor/actor_replay.hpp"
#include "actors/operations/actor/handled_inputs.hpp"
#include "runtime/metadata/topic_owner.hpp"

namespace troupe::command {

namespace {

result<void> mark_abandoned_letters(admin_client& admin, const metadata::actor_definition& actor,
                                    topology::change& what) {
  return operations::count_waiting_letters(admin, actor, {.letters_max = 1}).transform([&](const auto& waiting) {
    if (waiting.letters > 0)
      what.discard(
          std::format("a replay sends no dead letters back that wait in a former topic, or are of a former input; "
                      "first send them back or skip them with `troupe {} replay {}`",
                      actor.is_queue() ? "group" : "actor", actor.name));
  });
}

/// NAME-replay has the partitions of the former inputs, which the new instances may not cover.
result<void> refuse_stranded_replays(admin_client& admin, const std::string& actor, topology::plan& planned) {
  auto has_replays = false;
  const auto topic = metadata::owned_topic(actor, metadata::topic_role::replay);
  const auto read = fetch_group_commits(admin, actor, false).and_then([&](const client::offset_map& commits) {
    return operations::visit_unhandled_records(admin, topic, commits, false, [&](const auto&) { has_replays = true; });
  });
  if (has_replays)
    planned.problems.push_back({"actor", actor, "inputs",
                                "actor '" + actor + "' cannot have fewer partitions while records wait in " + topic,
                                "let it handle them with its present inputs first, or delete that topic"});
  return read;
}

/// Of its widest input. A topic whose partitions the file does not state counts as having one.
std::size_t input_partitions(const metadata::actor_definition& actor, const topology::desired_state& desired,
                             const topology::cluster_state& actual) {
  std::size_t count = 1;
  for (const auto& input : actor.inputs) {
    if (actual.topics.contains(input))
      count = std::max(count, actual.topics.at(input).partitions.size());
    if (desired.topics.contains(input))
      count = std::max(count, static_cast<std::size_t>(std::max(desired.topics.at(input).partitions, 1)));
  }
  return count;
}

} // namespace

result<void> review_waiting_copies(admin_client& admin, const topology::desired_state& desired,
                                   const topology::cluster_state& actual, topology::plan& planned) {
  for (auto& [what, how] : planned.changes) {
    const auto is_renamed = !actual.actors.contains(what.name) && desired.former_names.contains(what.name);
    const auto& name = is_renamed ? desired.former_names.at(what.name) : what.name;
    if (!std::holds_alternative<topology::configure_actor>(how) || !actual.actors.contains(name))
      continue;
    const auto& before = actual.actors.at(name);
    const auto& after = desired.actors.at(what.name);
    const auto is_kept = [&](const std::string& input) { return std::ranges::contains(after.inputs, input); };
    const auto moves_letters =
        (before.dead_letter_topic != after.dead_letter_topic
         || (before.uses_failed_topic() && !after.uses_failed_topic()) || !std::ranges::all_of(before.inputs, is_kept))
        && (before.is_queue() || before.may_have_letters());
    const auto shrinks = input_partitions(after, desired, actual) < input_partitions(before, desired, actual);
    for (const auto& checked : {moves_letters ? mark_abandoned_letters(admin, before, what) : result<void>{},
                                shrinks ? refuse_stranded_replays(admin, name, planned) : result<void>{}}) {
      if (!checked && admin_requests::is_unavailable(checked.error()))
        return checked;
      if (!checked && checked.error() == errc::permission_denied)
        what.discard("dead letters or replayed records may be left behind, which cannot be checked: "
                     + checked.error().detail);
    }
  }
  return {};
}

} // namespace troupe::command
