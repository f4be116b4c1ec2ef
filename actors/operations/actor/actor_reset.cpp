#include "actors/operations/actor/actor_reset.hpp"

#include "actors/admin_client/actor_recovery.hpp"
#include "actors/admin_client/group_commits.hpp"
#include "actors/admin_client/tier_admin.hpp"
#include "actors/operations/actor/actor_replay.hpp"
#include "actors/operations/actor/handled_inputs.hpp"
#include "actors/operations/actor/owned_topics.hpp"
#include "actors/operations/actor/repeats.hpp"
#include "actors/operations/actor_traits.hpp"
#include "actors/operations/permission_check.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/metadata/configs/failed_jobs_topic.hpp"
#include "runtime/topology/kept_rows.hpp"
#include "runtime/worker/commit/input_mark.hpp"
#include "runtime/worker/failures/replayed_letter.hpp"

#include <format>
#include <ranges>

namespace troupe::operations {

namespace {

/// Another reset may have finished while this one was stalled, and the actor may have built new state since. The late
/// commit would then count inputs twice. Marking it with the deleted changelog makes the actor wait for a reset.
result<void> check_reset_is_not_overtaken(admin_client& admin, const actor_reset& plan) {
  auto ends = admin.list_offsets(plan.changelog->name, admin_client::latest, true);
  auto commits = ends.and_then([&](const auto&) { return fetch_group_commits(admin, plan.name, false); });
  if (!commits)
    return fail(std::move(commits));
  const auto has_records = std::ranges::any_of(*ends, [](const auto& one) { return one.second > offset{0}; });
  auto own_commits = *commits;
  for (const auto role : plan.emptied_roles) // this reset has committed nothing for those
    std::erase_if(own_commits,
                  [&](const auto& one) { return one.first.topic == metadata::owned_topic(plan.name, role); });
  const auto has_run_since = std::ranges::any_of(
      own_commits, [](const auto& one) { return worker::parse_input_mark(one.second.metadata).changelog.has_value(); });
  if (!has_records || has_run_since)
    return {};
  const worker::changelog_mark deleted{plan.topic_ids.at(metadata::topic_role::changelog), offset{1}};
  for (auto& [input, position] : *commits)
    position.metadata = worker::with_changelog(position.metadata, deleted);
  return store_group_commits(admin, plan.name, *commits).and_then([]() -> result<void> {
    return fail(errc::busy, "another reset has finished meanwhile, so the state does not match the new offsets; the "
                            "actor waits until you run the command again");
  });
}

/// A source has its commit on the changelog. Without one, a node that saw the old changelog would report a loss.
result<void> commit_empty_changelog(admin_client& admin, const actor_reset& plan, bool is_source) {
  return is_source ? admin.commit_offsets(plan.name, {{plan.changelog->name, {{partition_id{0}, offset{0}}}}})
                   : result<void>{};
}

result<void> create_changelog_again(admin_client& admin, const actor_reset& plan, bool is_source) {
  auto created = create_owned_topic(admin, plan.name, metadata::topic_role::changelog, *plan.changelog);
  if (!created && created.error() == errc::topic_already_exists)
    return check_reset_is_not_overtaken(admin, plan).and_then([&] {
      return commit_empty_changelog(admin, plan, is_source);
    });
  if (!created)
    return fail(created.error().code, "state and offsets are reset, but topic '" + plan.changelog->name
                                          + "' was not created again with its settings: " + created.error().detail);
  return commit_empty_changelog(admin, plan, is_source);
}

/// One commit also passes the dead letters, whose records are read again. A reset needs no permission for their topic.
result<void> store_reset_commits(admin_client& admin, const actor_reset& plan, const client::offset_map& commits) {
  auto with_letters = commits;
  if (!plan.dead_letter_topic.empty())
    for (const auto& [partition, end] :
         admin.list_offsets(plan.dead_letter_topic, admin_client::latest).value_or(admin_client::partition_offsets{}))
      if (end > offset{0})
        with_letters[{plan.dead_letter_topic, partition}] = {end};
  return store_group_commits(admin, plan.name, with_letters).or_else([&](const error& why) -> result<void> {
    if (why == errc::topic_authorization_failed || why == errc::permission_denied)
      return store_group_commits(admin, plan.name, commits);
    return fail(why.code, why.detail);
  });
}

/// Inputs that are read again are repartitioned again. An entity forwards records only if it finds the topic.
result<void> empty_topic(admin_client& admin, const actor_reset& plan, metadata::topic_role role,
                         client::offset_map& commits) {
  const auto topic = metadata::owned_topic(plan.name, role);
  std::erase_if(commits, [&](const auto& one) { return one.first.topic == topic; });
  auto settings = admin.describe_topic(topic).and_then(
      [&](const auto& found) { return admin_requests::settings_of_topic(admin, found); });
  if (auto deleted = admin_requests::delete_known_topic(admin, topic, plan.topic_ids.at(role)); !deleted)
    return fail(deleted.error().code, "cannot delete topic '" + topic + "': " + deleted.error().detail);
  if (!settings || role == metadata::topic_role::replay) // the next replay creates that one
    return {};
  if (plan.changelog)
    settings->partitions = plan.changelog->partitions;
  settings->configs.erase(std::string{metadata::copied_from_key});
  (void)create_owned_topic(admin, plan.name, role, *settings); // else the actor says what it lacks
  return {};
}

/// Adds the topic to the plan if it is the actor's. The changelog is created again with `instances` partitions, if
/// given.
result<void> plan_topic_reset(admin_client& admin, const metadata::actor_definition& actor, metadata::topic_role role,
                              std::optional<std::int32_t> instances, actor_reset& plan) {
  const auto is_changelog = role == metadata::topic_role::changelog;
  const auto topic = metadata::owned_topic(actor.name, role);
  if (role == metadata::topic_role::failed) // its letters may be the only copies
    return {};
  if (!is_changelog && (!plan.offsets || plan.offsets->contains(topic)))
    return {};
  auto standing = standing_of(admin, actor, role);
  if (!standing || !standing->topic)
    return standing.transform([](const auto&) {});
  if (standing->is == topic_standing::kind::unverified && !plan.unverified_role)
    plan.unverified_role = role;
  if (!standing->is_actors()) {
    plan.warnings.push_back("topic '" + topic + "' is left alone, because it does not belong to actor '" + actor.name
                            + "'");
    if (role == metadata::topic_role::repartition)
      plan.may_reorder = false;
    return {};
  }
  if (auto unshared = check_no_other_writer(admin, actor.name, role); !unshared)
    return unshared;
  plan.topic_ids[role] = standing->topic->id;
  if (!is_changelog) {
    plan.emptied_roles.push_back(role);
    return {};
  }
  return admin_requests::settings_of_topic(admin, *standing->topic).transform([&](admin_client::new_topic copy) {
    copy.partitions = instances.value_or(copy.partitions);
    copy.configs.erase(std::string{metadata::copied_from_key}); // nothing of its former inputs is left
    plan.changelog = std::move(copy);
  });
}

/// A denial halfway would leave offsets without their state.
result<void> check_may_empty_topics(admin_client& admin, const actor_reset& plan) {
  std::vector<needed_permission> needed;
  if (plan.changelog)
    for (const auto operation : {acl_operation::remove, acl_operation::create})
      needed.push_back({operation, acl_resource::topic, plan.changelog->name});
  for (const auto role : plan.emptied_roles)
    needed.push_back({acl_operation::remove, acl_resource::topic, metadata::owned_topic(plan.name, role)});
  return check_permissions(admin, needed);
}

/// A reset keeps what callers were told, so that an ask that has failed has no effect when it is read again.
std::string words_after_reset(const client::group_offset& before, std::int64_t reset_ms, std::int64_t partitions) {
  const auto mark = worker::parse_input_mark(before.metadata);
  return to_metadata(worker::input_mark{.first_partitions = partitions,
                                        .reset = reset_ms,
                                        .failed_asks = mark.failed_asks,
                                        .answered = std::max(mark.answered, before.next.value()),
                                        .incarnations = mark.incarnations});
}

/// The watermark starts again with the state.
std::string words_without_time(const client::group_offset& before) {
  auto mark = worker::parse_input_mark(before.metadata);
  mark.changelog.reset();
  mark.forget_event_times();
  return to_metadata(mark);
}

/// A later reset of some keys must not bring back the inputs that this one leaves out.
void note_start_of_state(client::offset_map& commits) {
  for (auto& [input, position] : commits) {
    auto mark = worker::parse_input_mark(position.metadata);
    mark.state_begins = position.next.value();
    position.metadata = to_metadata(mark);
  }
}

void note_dropped_calls(admin_client& admin, const metadata::actor_definition& actor, actor_reset& plan) {
  if (std::ranges::any_of(admin_requests::list_workers(admin).value_or(std::vector<worker::node_report>{}),
                          [&](const auto& host) {
                            return (host.has_tasks || known_traits(actor, {host}).value_or(handler_traits{}).has_tasks)
                                   && std::ranges::count(host.types, actor.type) > 0;
                          }))
    plan.warnings.emplace_back(
        "open calls are dropped, and records that are read again call their tasks again, with new ids");
}

/// For a plan that deletes the changelog. `rebuilds`: it reads the inputs again.
void note_missing_inputs(admin_client& admin, const metadata::actor_definition& actor, bool rebuilds,
                         actor_reset& plan) {
  const auto has_records = [](const auto& offsets) {
    return std::ranges::any_of(offsets, [](const auto& one) { return one.second > offset{0}; });
  };
  const auto has_state = admin.list_offsets(plan.changelog->name, admin_client::latest).transform(has_records);
  auto& notes = rebuilds && has_state.value_or(true) ? plan.risks : plan.warnings;
  for (const auto& input : actor.inputs)
    if (auto starts = admin.list_offsets(input, admin_client::earliest); !starts)
      notes.push_back("it is unknown whether topic '" + input
                      + "' still has the records to rebuild the state: " + starts.error().detail);
    else if (has_records(*starts))
      notes.push_back("the oldest records of topic '" + input
                      + "' are deleted, so the state cannot be rebuilt from it");
    else if (const auto is_compacted = is_compacted_topic(admin, input); !is_compacted)
      (admin_requests::is_unavailable(is_compacted.error()) ? notes : plan.warnings)
          .push_back("it is unknown whether topic '" + input + "' is compacted: " + is_compacted.error().detail);
    else if (*is_compacted)
      notes.push_back("topic '" + input + "' is compacted, so it may lack records that have built the state");
}

/// For a plan that reads the inputs again.
result<void> note_repeated_outputs(admin_client& admin, actor_reset& plan) {
  auto receivers = receivers_of(admin, plan.name);
  if (!receivers && admin_requests::is_unavailable(receivers.error()))
    return fail(std::move(receivers));
  for (const auto& one : receivers.value_or(std::vector<repeat_receiver>{}))
    if (one.name == plan.name)
      plan.risks.emplace_back("its outputs can come back to it, so it would get each of those twice");
    else
      plan.warnings.push_back("actor '" + one.name + "' gets the results of these inputs a second time");
  return {};
}

bool skips_any_input(const admin_client::topic_offsets& starts) {
  return std::ranges::any_of(starts | std::views::values | std::views::join,
                             [](const auto& start) { return start.second > offset{0}; });
}

/// Whether a reset to `starts` is known to handle the record of this dead letter again. One of a timer or a window has
/// no record. One of a call, or of a record in a topic of the actor's own, does not have the offset of its input.
bool is_read_again(const client::received_record& letter, admin_client::topic_offsets& starts,
                   admin_client::topic_offsets& ends, const std::set<std::string>& input_ids) {
  std::map<std::string_view, std::string_view> last;
  for (const auto& header : letter.headers())
    last[header.key] = header.value.value_or("");
  if (last.contains(worker::input_id_header) && !input_ids.contains(std::string{last[worker::input_id_header]}))
    return false;
  const std::string topic{last["troupe.origin.topic"]};
  const auto at = strings::to_number<std::int64_t>(last["troupe.origin.offset"]);
  if (!at || !starts.contains(topic))
    return topic.empty() || !skips_any_input(starts);
  const partition_id partition{strings::to_number<std::int32_t>(last["troupe.origin.partition"]).value_or(-1)};
  return starts[topic][partition] <= offset{*at} && offset{*at} < ends[topic][partition]; // it may be a new topic
}

/// Whether a replay has sent letters to a topic that the plan empties, where the actor has not handled them yet.
result<bool> has_unhandled_replays(admin_client& admin, const actor_reset& plan) {
  auto commits = fetch_group_commits(admin, plan.name, false);
  auto read = commits.transform([](const auto&) {});
  auto has_replays = false;
  const auto check = [&](const client::received_record& record) {
    has_replays |= std::ranges::contains(record.headers(), worker::replay_header, &message_header::key);
  };
  for (const auto role : plan.emptied_roles)
    read = read.and_then([&] {
      return visit_unhandled_records(admin, metadata::owned_topic(plan.name, role), *commits,
                                     role == metadata::topic_role::repartition, check);
    });
  return read.transform([&] { return has_replays; });
}

/// Whether a plan that passes the dead letters may not read the record of one again.
result<bool> has_abandoned_letters(admin_client& admin, const metadata::actor_definition& actor,
                                   admin_client::topic_offsets starts) {
  admin_client::topic_offsets ends;
  std::set<std::string> input_ids;
  for (const auto& input : actor.inputs) {
    auto topic = admin.describe_topic(input);
    auto listed = topic.and_then([&](const auto& found) { return admin.list_offsets(found, admin_client::latest); });
    if (!listed)
      return fail(std::move(listed));
    ends[input] = std::move(*listed);
    input_ids.insert(topic->id.to_string());
  }
  auto abandons_any = false;
  auto check = [&](partition_id, const client::received_record& letter, bool can_be_sent) {
    abandons_any |= can_be_sent && !is_read_again(letter, starts, ends, input_ids);
  };
  return count_waiting_letters(admin, actor, {.letters_max = SIZE_MAX, .on_letter = check})
      .transform(
          [&](const letter_count& count) { return abandons_any || (!count.is_complete && skips_any_input(starts)); });
}

/// For a plan that moves the offsets. A user who may not read the dead letters does not pass them either.
result<void> note_abandoned_letters(admin_client& admin, const metadata::actor_definition& actor, actor_reset& plan) {
  const auto has_letters =
      plan.dead_letter_topic.empty() ? result<bool>{false} : has_abandoned_letters(admin, actor, *plan.offsets);
  const auto has_replays = skips_any_input(*plan.offsets) ? has_unhandled_replays(admin, plan) : result<bool>{false};
  constexpr std::array no_access{errc::permission_denied, errc::topic_authorization_failed, errc::not_found,
                                 errc::unknown_topic_or_partition};
  for (const auto* read : {&has_letters, &has_replays})
    if (!*read && !std::ranges::contains(no_access, read->error().code))
      return std::unexpected{read->error()};
  if (has_letters.value_or(false) || has_replays.value_or(false))
    plan.risks.push_back(std::format("it gives up dead letters whose records it may not read again; first skip them or "
                                     "send them back with `troupe actor replay {0}`, and run `troupe actor wait {0}`",
                                     actor.name));
  return {};
}

/// For a plan that moves the offsets. Only the latest runs of failed asks are remembered.
void note_forgotten_asks(admin_client& admin, actor_reset& plan) {
  for (const auto& [input, position] : fetch_group_commits(admin, plan.name, false).value_or(client::offset_map{})) {
    const auto runs = worker::parse_input_mark(position.metadata).failed_asks;
    const auto starts = plan.offsets->find(input.topic);
    if (runs.size() < worker::failed_ask_runs_max || starts == plan.offsets->end())
      continue;
    const auto start = starts->second.find(input.partition);
    if (start == starts->second.end() || start->second >= offset{runs.begin()->first})
      continue;
    plan.risks.push_back("asks that failed before " + input.to_string() + " offset "
                         + std::to_string(runs.begin()->first)
                         + " are no longer known, and may take effect when they are read again");
  }
}

/// Without a definition and a changelog, only its commits tell a cluster::run() from another application's group.
result<void> check_commits_are_an_actors(admin_client& admin, const std::string& name) {
  auto commits = fetch_group_commits(admin, name, false);
  if (!commits)
    return fail(std::move(commits));
  if (std::ranges::any_of(*commits, [](const auto& one) { return worker::is_input_mark(one.second.metadata); }))
    return {};
  return fail(errc::not_found, "there is no actor '" + name
                                   + "', only a consumer group of that name: `troupe group reset-offsets " + name
                                   + "` moves its offsets");
}

} // namespace

result<actor_reset> plan_actor_reset(admin_client& admin, const std::string& name,
                                     const std::optional<admin_requests::start_point>& where) {
  auto target = admin_requests::find_recovery_target(admin, name);
  if (!target)
    return fail(std::move(target));
  const auto& actor = target->actor;
  if (actor.is_queue() && !where)
    return fail(errc::invalid_argument, "actor '" + name + "' is a queue and has no state: leave out --keep-offsets");
  actor_reset plan{name, actor.is_queue()};
  if (where && where->where != admin_requests::start_point::kind::end && actor.may_have_letters())
    plan.dead_letter_topic = metadata::letter_topic(actor);
  if (const auto hidden = admin.describe_topic(metadata::repartition_topic(name)); where && hidden)
    plan.may_reorder = hidden->partitions.size() > 1 && where->where != admin_requests::start_point::kind::end;
  if (where)
    plan.offsets.emplace();
  std::int32_t instances = 1;
  for (const auto& input : actor.inputs) {
    auto topic = admin.await_topic(input);
    if (!topic)
      return fail(std::move(topic));
    auto offsets = where ? admin_requests::new_offsets(admin, *topic, *where) : admin_requests::offsets_by_partition{};
    if (!offsets)
      return fail(std::move(offsets));
    if (where)
      (*plan.offsets)[input] = std::move(*offsets);
    if (actor.placement != metadata::actor_placement::singleton)
      instances = std::max(instances, static_cast<std::int32_t>(topic->partitions.size()));
  }
  if (actor.is_queue())
    return plan;
  const auto partitions = target->is_placed ? std::optional{instances} : std::nullopt;
  for (const auto role : metadata::topic_roles)
    if (auto planned = plan_topic_reset(admin, actor, role, partitions, plan); !planned)
      return fail(std::move(planned));
  if (auto known = target->is_placed || plan.changelog ? result<void>{} : check_commits_are_an_actors(admin, name);
      !known)
    return fail(std::move(known));
  const auto reads_again = where && where->where != admin_requests::start_point::kind::end && !actor.inputs.empty();
  if (plan.changelog) {
    note_missing_inputs(admin, actor, reads_again, plan);
    note_dropped_calls(admin, actor, plan);
  }
  if (where)
    note_forgotten_asks(admin, plan);
  if (auto noted = where ? note_abandoned_letters(admin, actor, plan) : result<void>{}; !noted)
    return fail(std::move(noted));
  if (auto noted = reads_again && target->is_placed ? note_repeated_outputs(admin, plan) : result<void>{}; !noted)
    return fail(std::move(noted));
  if (reads_again && topology::writes_rows(read_traits(admin, actor)))
    plan.warnings.emplace_back("the actor writes its input to the other system again, so a table that it appends to "
                               "gets each row twice unless you empty it first");
  return plan;
}

result<void> reset_actor(admin_client& admin, const actor_reset& plan) {
  if (auto allowed = check_may_empty_topics(admin, plan); !allowed)
    return allowed;
  return admin_requests::while_stopped(admin, plan.name, "reset", [&]() -> result<void> {
    if (plan.is_queue)
      return admin.alter_share_offsets(plan.name, *plan.offsets);
    auto commits = fetch_group_commits(admin, plan.name, true);
    // Storing them unchanged shows that the user may commit, before the state is gone.
    if (auto allowed = commits.and_then([&](const auto& all) { return store_group_commits(admin, plan.name, all); });
        !allowed)
      return allowed;
    if (auto deleted = plan.changelog ? admin_requests::delete_known_topic(
                           admin, plan.changelog->name, plan.topic_ids.at(metadata::topic_role::changelog))
                                      : result<void>{};
        !deleted)
      return fail(deleted.error().code,
                  "cannot delete topic '" + plan.changelog->name + "': " + deleted.error().detail);
    auto is_source = commits->erase({metadata::changelog_topic(plan.name), partition_id{0}}) > 0;
    for (const auto role : plan.emptied_roles)
      if (auto emptied = empty_topic(admin, plan, role, *commits); !emptied)
        return emptied;
    // An offset outside the inputs is a position in the dead-letter topic, so there are replayed letters.
    const auto has_replays = plan.offsets && std::ranges::any_of(*commits, [&](const auto& one) {
                               return !plan.offsets->contains(one.first.topic);
                             });
    const auto reset_ms = has_replays ? admin_requests::wall_ms_of(admin) : 0;
    auto before = *commits;
    for (auto& [input, position] : *commits)
      position.metadata = plan.offsets ? "" : words_without_time(position);
    for (const auto& [topic, offsets] : plan.offsets.value_or(admin_client::topic_offsets{}))
      for (auto [partition, next] : offsets)
        (*commits)[{topic, partition}] = {next, no_leader_epoch,
                                          words_after_reset(before[{topic, partition}], reset_ms, std::ssize(offsets))};
    // An interrupted reset may have deleted the changelog already.
    const auto had_state = std::ranges::any_of(before, [](const auto& one) {
      const auto mark = worker::parse_input_mark(one.second.metadata);
      return mark.changelog || mark.state_begins > 0;
    });
    if (plan.changelog || had_state)
      note_start_of_state(*commits);
    if (auto stored = store_reset_commits(admin, plan, *commits); !stored)
      return stored;
    return plan.changelog ? create_changelog_again(admin, plan, is_source) : result<void>{};
  });
}

} // namespace troupe::operations
