#include "actors/operations/actor/selective_reset.hpp"

#include "actors/admin_client/actor_recovery.hpp"
#include "actors/admin_client/group_commits.hpp"
#include "actors/application/committed_state.hpp"
#include "actors/operations/actor/actor_replay.hpp"
#include "actors/operations/actor/owned_topics.hpp"
#include "actors/operations/actor/replay_topic.hpp"
#include "actors/operations/actor_traits.hpp"
#include "actors/operations/moment.hpp"
#include "actors/operations/permission_check.hpp"
#include "actors/worker/any_thread/output_buffer.hpp"
#include "runtime/base/text.hpp"
#include "runtime/schema_client/record_filter.hpp"
#include "runtime/worker/asks/replies.hpp"
#include "runtime/worker/commit/input_mark.hpp"
#include "runtime/worker/failures/replayed_letter.hpp"
#include "runtime/worker/placement/homes.hpp"
#include "runtime/worker/rescale/rescalable.hpp"
#include "runtime/worker/rescale/row_owner.hpp"

namespace troupe::operations {

namespace {

using key_set = std::set<std::string, std::less<>>;

/// If the command is killed, its open transaction holds up the actor for this long, unless the command runs again.
constexpr std::chrono::minutes reset_transaction_timeout{2};
constexpr std::size_t listed_keys_max = 10;

std::string replay_topic_of(const metadata::actor_definition& actor) {
  return metadata::owned_topic(actor.name, metadata::topic_role::replay);
}

std::string list_of_keys(const key_set& keys) {
  const std::vector<std::string> first{
      keys.begin(), std::next(keys.begin(), static_cast<std::ptrdiff_t>(std::min(keys.size(), listed_keys_max)))};
  auto text = strings::join(first, ", ", [](const std::string& key) { return "'" + printable(key) + "'"; });
  return keys.size() > first.size() ? text + " and " + std::to_string(keys.size() - first.size()) + " more" : text;
}

key_set keys_of_inputs(const handled_inputs& inputs) {
  key_set keys;
  for (const auto& [partition, found] : inputs.found())
    for (const auto& one : found)
      if (one.record.key)
        keys.emplace(one.record.key->view());
  return keys;
}

// --- the actor ---

result<handler_traits> check_resettable(admin_client& admin, const metadata::actor_definition& actor) {
  if (actor.is_queue())
    return fail(errc::invalid_argument,
                "it is a queue; `troupe actor reset " + actor.name + " --to` moves its offsets");
  if (actor.inputs.empty())
    return fail(errc::invalid_argument, "it has no inputs to handle again");
  auto is_allowed = application_support::has_metadata_level(admin, metadata::metadata_level::selective_resets);
  if (!is_allowed)
    return fail(std::move(is_allowed));
  if (!*is_allowed)
    return fail(errc::unsupported_version,
                "a selection needs metadata.version 16: " + std::string{metadata::finalize_upgrade_hint});
  auto workers = admin_requests::list_workers(admin);
  if (!workers)
    return fail(std::move(workers));
  if (const auto traits = known_traits(actor, *workers))
    return *traits;
  return fail(errc::not_found, "no running node reports what its type " + actor.type + " does");
}

// --- the inputs ---

result<admin_client::topic_offsets> input_bounds(admin_client& admin, const metadata::actor_definition& actor,
                                                 const std::optional<admin_requests::start_point>& where) {
  admin_client::topic_offsets bounds;
  for (const auto& input : where ? actor.inputs : std::vector<std::string>{}) {
    auto offsets = admin.await_topic(input).and_then(
        [&](const auto& topic) { return admin_requests::new_offsets(admin, topic, *where); });
    if (!offsets)
      return fail(std::move(offsets));
    bounds[input] = std::move(*offsets);
  }
  return bounds;
}

/// With `skips_asks`, it leaves out the records whose senders wait for a reply.
result<handled_inputs> inputs_selected_by(admin_client& admin, const metadata::actor_definition& actor,
                                          const reset_selection& selection, bool skips_asks) {
  std::vector<schema_client::field_condition> conditions;
  for (const auto& text : selection.conditions) {
    auto condition = schema_client::field_condition::parse(text);
    if (!condition)
      return fail(std::move(condition));
    conditions.push_back(std::move(*condition));
  }
  auto from = input_bounds(admin, actor, selection.from);
  auto until = from.and_then([&](const auto&) { return input_bounds(admin, actor, selection.until); });
  if (!until)
    return fail(std::move(until));
  auto matches = [keys = selection.keys, conditions, skips_asks](const client::received_record& record) {
    if (!keys.empty() && !(record.key && keys.contains(*record.key)))
      return false;
    const auto headers = record.headers();
    const auto header = schema_client::lookup_in(headers);
    if (skips_asks && (header(worker::ask_header) || header(worker::reply_to_header)))
      return false;
    return schema_client::meets_all(conditions, record.key, record.value, header);
  };
  return handled_inputs{actor, {matches, std::move(*from), std::move(*until)}};
}

// --- the state ---

/// The rows of the selected keys, and what the other rows show about the actor.
struct selected_state {
  application_support::committed_state committed{};
  bool has_handler_state = false; ///< more than its calls and requests
  bool uses_event_time = false;
  key_set named_stores{};
};

bool is_timer_table(std::string_view table) {
  return table == worker::timer_table || table == worker::named_timer_table;
}

result<selected_state> read_selected_state(admin_client& admin, const std::string& name,
                                           const reset_selection& selection, bool is_stopped) {
  selected_state state;
  auto keeps = [&](std::string_view row) {
    const auto owner = worker::owner_of_row(row);
    state.uses_event_time |= owner.table == worker::watermark_table;
    state.has_handler_state |= !owner.table.starts_with(worker::reserved_table_prefix) || is_timer_table(owner.table);
    if (owner.named_store && !state.named_stores.contains(*owner.named_store))
      state.named_stores.emplace(*owner.named_store);
    const auto is_by_key = !owner.named_store || selection.forgotten_stores.contains(*owner.named_store);
    return owner.key && is_by_key && selection.keys.contains(*owner.key);
  };
  auto committed = application_support::read_committed_state(admin, name, is_stopped, keeps);
  if (!committed)
    return fail(std::move(committed));
  state.committed = std::move(*committed);
  return state;
}

result<void> check_state_is_by_key(const selected_state& state, const reset_selection& selection) {
  if (state.uses_event_time)
    return fail(errc::invalid_argument, "it uses event time, so its old inputs would be late: reset the whole actor");
  auto undecided = state.named_stores;
  std::erase_if(undecided, [&](const std::string& store) {
    return selection.forgotten_stores.contains(store) || selection.left_stores.contains(store);
  });
  if (undecided.empty())
    return {};
  return fail(errc::invalid_argument,
              "it is not known whether these stores have the keys of the records: " + list_of_keys(undecided)
                  + "; name each with --forget if they do, or else with --leave");
}

/// Either would make a key's inputs come in another order, or twice.
result<void> check_nothing_is_moving(admin_client& admin, const selective_reset& plan,
                                     const client::offset_map& commits) {
  const auto& actor = plan.actor;
  if (auto settled = application_support::check_no_pending_repeats(actor.name, commits); !settled)
    return settled;
  auto is_busy = std::ranges::any_of(
      commits, [](const auto& one) { return !worker::parse_input_mark(one.second.metadata).cuts.empty(); });
  if (auto read = visit_unhandled_records(admin, replay_topic_of(actor), commits, false,
                                          [&is_busy](const auto&) { is_busy = true; });
      !read)
    return read;
  auto note_letter = [&is_busy](const client::received_record& record) { // that of a forwarded record returns there
    is_busy |= std::ranges::count(record.headers(), worker::replay_header, &message_header::key) > 0;
  };
  if (auto read = plan.forwards ? visit_unhandled_records(admin, metadata::repartition_topic(actor.name), commits, true,
                                                          note_letter)
                                : result<void>{};
      !read)
    return read;
  if (!is_busy)
    return {};
  return fail(errc::busy,
              "it has yet to handle the backlog of a rescale or a replay: let it run until `troupe actor wait "
                  + actor.name + "` returns");
}

/// A later replay would handle such a letter although the reset has repeated its input.
result<void> check_no_waiting_letters(admin_client& admin, const metadata::actor_definition& actor,
                                      const std::function<bool(const client::received_record&)>& is_repeated) {
  // The ACLs also hide a missing topic, and most actors never get a NAME-failed.
  if (!actor.may_have_letters() || (actor.uses_failed_topic() && is_hidden_topic(admin, metadata::letter_topic(actor))))
    return {};
  key_set keys;
  auto note = [&](partition_id, const client::received_record& letter, bool can_be_sent) {
    if (can_be_sent && is_repeated(letter))
      keys.emplace(letter.key.value_or(""));
  };
  const auto read = replay_dead_letters(admin, actor.name, replay_options{.only_checks = true, .on_letter = note});
  if (!read)
    return fail(read.error().code, "it is unknown whether the keys have dead letters: " + read.error().detail);
  if (keys.empty())
    return {};
  const auto has_keyless = keys.contains("");
  return fail(errc::busy, "the dead letters of " + (has_keyless ? "some selected inputs" : list_of_keys(keys))
                              + " would count twice if they were replayed after the reset: first run `troupe actor "
                                "replay "
                              + actor.name + (has_keyless ? " --where CONDITION" : " --key KEY")
                              + " --skip`, or replay them");
}

result<void> check_no_letters_of_keys(admin_client& admin, const selective_reset& plan) {
  return check_no_waiting_letters(admin, plan.actor, [&](const client::received_record& letter) {
    return letter.key && plan.selection.keys.contains(*letter.key);
  });
}

/// By their content, because a letter that has failed again names the replay topic as its origin.
result<void> check_no_letters_of_inputs(admin_client& admin, const selective_reset& plan) {
  const auto text = [](const std::optional<bytes>& data) { return data ? data->view() : std::string_view{}; };
  std::set<std::pair<std::string_view, std::string_view>> repeated;
  for (const auto& [partition, inputs] : plan.inputs->found())
    for (const auto& one : inputs)
      repeated.emplace(text(one.record.key), text(one.record.value));
  return check_no_waiting_letters(admin, plan.actor, [&](const client::received_record& letter) {
    return repeated.contains({letter.key.value_or(""), letter.value.value_or("")});
  });
}

// --- inputs that are gone ---

/// The topics that are no longer inputs, and whose records have gone into the current state.
key_set former_inputs(const metadata::actor_definition& actor, const application_support::committed_state& state) {
  key_set topics;
  for (const auto& [partition, position] : state.commits) {
    const auto& topic = partition.topic;
    const auto mark = worker::parse_input_mark(position.metadata).changelog;
    const auto is_own = topic == replay_topic_of(actor) || topic == metadata::repartition_topic(actor.name)
                        || topic == metadata::letter_topic(actor) || topic == metadata::changelog_topic(actor.name);
    if (mark && state.changelog && mark->topic == state.changelog->id && position.next > offset{0} && !is_own
        && std::ranges::count(actor.inputs, topic) == 0)
      topics.insert(topic);
  }
  return topics;
}

/// The keys that have entries, although none of their inputs is left.
key_set keys_without_inputs(const application_support::committed_state& state, const handled_inputs& inputs) {
  const auto rebuilt = keys_of_inputs(inputs);
  key_set keys;
  for (const auto& rows : state.rows)
    for (const auto& [row, value] : rows)
      if (const auto owner = worker::owner_of_row(row);
          !owner.table.starts_with(worker::reserved_table_prefix) && !rebuilt.contains(*owner.key))
        keys.emplace(*owner.key);
  return keys;
}

/// Of `keys`, those that may have had records in a truncated partition of the topic.
key_set keys_in_truncated(const handled_inputs& inputs, const std::string& topic, const key_set& keys,
                          bool has_strays) {
  std::int32_t partitions = 0;
  auto is_truncated = false;
  key_set seen;
  key_set affected;
  for (const auto& [partition, found] : inputs.found()) {
    if (partition.topic != topic)
      continue;
    ++partitions;
    is_truncated |= inputs.truncated().contains(partition);
    for (const auto& one : found)
      (inputs.truncated().contains(partition) ? affected : seen).emplace(one.record.key->view());
  }
  // The retained records of a key show its partition, unless producers disagree about that.
  for (const auto& key : is_truncated ? keys : key_set{})
    if (has_strays || !seen.contains(key)
        || inputs.truncated().contains({topic, partition_id{worker::home_of(key, partitions)}}))
      affected.insert(key);
  return affected;
}

result<void> check_for_gaps(admin_client& admin, selective_reset& plan,
                            const application_support::committed_state& state, const key_set& keys, bool has_strays) {
  std::vector<std::string> problems;
  auto note_gap = [&problems](const key_set& affected, const std::string& reason) {
    if (!affected.empty())
      problems.push_back("earlier inputs of " + list_of_keys(affected) + " may be gone, because " + reason);
  };
  for (const auto& topic : plan.actor.inputs) {
    auto is_compacted = is_compacted_topic(admin, topic);
    if (!is_compacted)
      return fail(std::move(is_compacted));
    note_gap(*is_compacted ? keys : keys_in_truncated(*plan.inputs, topic, keys, has_strays),
             "topic '" + topic + (*is_compacted ? "' is compacted" : "' has lost its oldest records"));
  }
  for (const auto& topic : former_inputs(plan.actor, state))
    note_gap(keys, "topic '" + topic + "' is no longer an input");
  if (problems.empty())
    note_gap(keys_without_inputs(state, *plan.inputs), "there is state, but no input is left");
  if (!problems.empty() && !plan.selection.allows_gaps)
    return fail(errc::invalid_argument,
                problems.front() + "; --allow-gaps rebuilds the state from the inputs that are left");
  std::ranges::move(problems, std::back_inserter(plan.warnings));
  return {};
}

// --- the plan for keys ---

/// Counts the rows into the plan, and returns their keys.
key_set count_rows(const application_support::committed_state& state, selective_reset& plan) {
  key_set keys;
  std::size_t calls = 0;
  plan.entries = 0;
  plan.timers = 0;
  for (const auto& rows : state.rows)
    for (const auto& [row, value] : rows) {
      const auto owner = worker::owner_of_row(row);
      keys.emplace(*owner.key);
      plan.entries += owner.table.starts_with(worker::reserved_table_prefix) ? 0U : 1U;
      plan.timers += is_timer_table(owner.table) ? 1U : 0U;
      calls += owner.table == worker::call_table ? 1U : 0U;
    }
  if (calls > 0)
    plan.warnings.push_back("open calls of these keys are dropped: " + std::to_string(calls));
  return keys;
}

void warn_of_keys(selective_reset& plan, const key_set& known) {
  key_set unknown;
  std::ranges::set_difference(plan.selection.keys, known, std::inserter(unknown, unknown.end()));
  if (!unknown.empty())
    plan.warnings.push_back("the actor has neither state nor handled inputs for " + list_of_keys(unknown));
  if (!plan.selection.left_stores.empty())
    plan.warnings.push_back("the repeated inputs may count twice in these stores: "
                            + list_of_keys(plan.selection.left_stores));
}

/// Brings the plan up to this state.
result<void> plan_keys(admin_client& admin, selective_reset& plan, const selected_state& state) {
  const auto& commits = state.committed.commits;
  auto repartition = standing_of(admin, plan.actor, metadata::topic_role::repartition);
  if (!repartition)
    return fail(std::move(repartition));
  plan.forwards = repartition->is_actors() && plan.actor.placement != metadata::actor_placement::singleton;
  auto followed =
      check_state_is_by_key(state, plan.selection)
          .and_then([&] { return check_nothing_is_moving(admin, plan, commits); })
          .and_then([&] { return check_no_letters_of_keys(admin, plan); })
          .and_then([&] { return plan.inputs->follow(admin, commits); })
          .and_then([&] { return plan.forwards ? plan.inputs->drop_waiting(admin, commits) : result<void>{}; });
  if (!followed)
    return followed;
  plan.warnings.clear();
  auto keys = count_rows(state.committed, plan);
  keys.merge(keys_of_inputs(*plan.inputs));
  plan.keys = keys.size();
  warn_of_keys(plan, keys);
  const auto has_strays = std::ranges::any_of(commits, [&](const auto& one) {
    return one.first.topic == metadata::repartition_topic(plan.actor.name) && one.second.next > offset{0};
  });
  return check_for_gaps(admin, plan, state.committed, keys, has_strays);
}

/// Makes the selection a set of keys.
result<void> select_whole_keys(admin_client& admin, selective_reset& plan) {
  auto& selection = plan.selection;
  if (!selection.filters_inputs())
    return {};
  if (!selection.takes_whole_keys)
    return fail(errc::invalid_argument, "it has state, in which the selected inputs would count twice: name keys with "
                                        "--key alone, or add --whole-keys to reset each key that has a selected input");
  auto inputs = inputs_selected_by(admin, plan.actor, selection, false);
  auto followed = inputs.and_then([&](const auto&) { return fetch_group_commits(admin, plan.actor.name, false); })
                      .and_then([&](const auto& commits) { return inputs->follow(admin, commits); });
  if (!followed)
    return followed;
  selection.keys = keys_of_inputs(*inputs);
  selection.conditions.clear();
  selection.from.reset();
  selection.until.reset();
  if (selection.keys.empty())
    return fail(errc::not_found, "the selection has no input with a key that the actor has handled");
  return {};
}

result<void> plan_with_state(admin_client& admin, selective_reset& plan, const handler_traits& traits) {
  if (traits.repartitions)
    return fail(
        errc::invalid_argument,
        "it computes the keys of its state from its records, so only a reset of the whole actor can rebuild them");
  if (std::ranges::count(plan.receivers, plan.actor.name, &repeat_receiver::name) > 0)
    return fail(errc::invalid_argument,
                "its outputs can come back to it, so what the repeated inputs send would count twice in its state");
  if (auto selected = select_whole_keys(admin, plan); !selected)
    return selected;
  auto inputs = inputs_selected_by(admin, plan.actor, plan.selection, false);
  if (!inputs)
    return fail(std::move(inputs));
  plan.inputs = std::move(*inputs);
  return read_selected_state(admin, plan.actor.name, plan.selection, false).and_then([&](const selected_state& state) {
    return plan_keys(admin, plan, state);
  });
}

result<void> plan_without_state(admin_client& admin, selective_reset& plan, const handler_traits& traits) {
  // The response to a posted ask is its reply, and would go to the outputs instead.
  auto inputs = inputs_selected_by(admin, plan.actor, plan.selection, traits.posts_records);
  auto followed = inputs.and_then([&](const auto&) { return fetch_group_commits(admin, plan.actor.name, false); })
                      .and_then([&](const auto& commits) { return inputs->follow(admin, commits); });
  if (!followed)
    return followed;
  if (!traits.is_stateless) // it remembers the idempotency keys, and would take each copy for a retry
    inputs->drop_retries();
  plan.keys = keys_of_inputs(*inputs).size();
  plan.inputs = std::move(*inputs);
  return check_no_letters_of_inputs(admin, plan);
}

/// A type that may use stores counts as one without state until it has stored something.
result<bool> has_state_by_key(admin_client& admin, const std::string& name, const handler_traits& traits) {
  if (!worker::may_store_by_key(traits) || traits.is_keyed())
    return worker::may_store_by_key(traits);
  return read_selected_state(admin, name, {}, false).transform([](const selected_state& state) {
    return state.has_handler_state || state.uses_event_time;
  });
}

// --- writing ---

application_support::atomic_write reset_transaction(const selective_reset& plan, admin_client::topic_info replays,
                                                    std::int32_t instances, timestamp_ms now) {
  auto destination = [&](const client::named_partition& from, const handled_inputs::input& input) {
    if (plan.forwards)
      return partition_id{worker::home_of(input.record.key->view(), instances)};
    // A singleton's inputs share its state, so they must be merged.
    const auto is_merged = plan.has_state && plan.actor.placement == metadata::actor_placement::singleton;
    return is_merged ? partition_id{0} : from.partition;
  };
  application_support::atomic_write write{.transactional_id = application_support::move_transaction(plan.actor.name),
                                          .records = {},
                                          .group = plan.actor.name,
                                          .offsets = [](const auto&) { return client::offset_map{}; },
                                          .timeout = reset_transaction_timeout};
  write.records[replays.name] = plan.inputs->copies(destination, now);
  write.new_topics.push_back(std::move(replays));
  return write;
}

/// Adds the deletion of the rows, and the commits that make the instances begin with the copies.
void add_forgetting(const selective_reset& plan, const application_support::committed_state& state,
                    application_support::atomic_write& write) {
  auto& deletions = write.records[state.changelog->name];
  for (std::int32_t instance = 0; instance < std::ssize(state.rows); ++instance) {
    const auto& rows = state.rows[static_cast<std::size_t>(instance)];
    for (const auto& [row, value] : rows)
      deletions.push_back(worker::to_record({.key = row, .partition = instance}));
  }
  const auto replays = replay_topic_of(plan.actor);
  auto commits = state.commits;
  std::erase_if(commits, [&](const auto& one) { // such as its position in the dead letters
    const auto& topic = one.first.topic;
    return topic != replays && topic != metadata::repartition_topic(plan.actor.name)
           && std::ranges::count(plan.actor.inputs, topic) == 0;
  });
  write.expected_offsets = commits;
  write.offsets = [commits, replays, changelog = *state.changelog, ends = state.ends](const auto& written) {
    auto marked = application_support::with_marks(commits, changelog, ends, written);
    for (auto& [input, position] : marked)
      if (const auto end = written.find({replays, input.partition}); end != written.end()) {
        auto mark = worker::parse_input_mark(position.metadata);
        mark.repeats_end = end->second.value();
        position.metadata = to_metadata(mark);
      }
    return marked;
  };
}

result<void> reset_stopped_keys(admin_client& admin, selective_reset& plan, const admin_client::topic_info& replays,
                                newer_inputs newer) {
  const auto counted = plan.inputs->size();
  auto state = read_selected_state(admin, plan.actor.name, plan.selection, true);
  if (auto planned = state.and_then([&](const auto& found) { return plan_keys(admin, plan, found); }); !planned)
    return planned;
  if (plan.inputs->size() != counted && newer == newer_inputs::refuse)
    return fail(errc::busy, "nothing was changed: the keys now have " + std::to_string(plan.inputs->size())
                                + " inputs, and the plan has counted " + std::to_string(counted)
                                + "; run the command again, after `troupe actor pause " + plan.actor.name
                                + "` if they keep getting more");
  if (!state->committed.changelog)
    return fail(errc::not_found, "its changelog was deleted");
  auto write = reset_transaction(plan, replays, application_support::partitions_of(state->committed.changelog),
                                 wall_time(admin));
  add_forgetting(plan, state->committed, write);
  return application_support::write_atomically(admin, std::move(write));
}

error selective_reset_error(const std::string& name, const error& why) {
  return {why.code, "cannot reset a selection of actor '" + name + "': " + why.detail};
}

} // namespace

result<selective_reset> plan_selective_reset(admin_client& admin, const std::string& name, reset_selection selection) {
  auto actor = admin_requests::find_actor(admin, name);
  if (!actor)
    return fail(std::move(actor));
  selective_reset plan{std::move(*actor), std::move(selection)};
  auto plan_for = [&](const handler_traits& traits) {
    return check_replay_topic_is_free(admin, plan.actor)
        .and_then([&] { return has_state_by_key(admin, name, traits); })
        .and_then([&](bool has_state) {
          plan.has_state = has_state;
          return has_state ? plan_with_state(admin, plan, traits) : plan_without_state(admin, plan, traits);
        });
  };
  const auto planned = receivers_of(admin, name)
                           .and_then([&](const std::vector<repeat_receiver>& receivers) {
                             plan.receivers = receivers;
                             return check_resettable(admin, plan.actor);
                           })
                           .and_then(plan_for);
  if (!planned)
    return std::unexpected{selective_reset_error(name, planned.error())};
  if (plan.keys == 0 && plan.inputs->size() == 0)
    return std::unexpected{
        selective_reset_error(name, {errc::not_found, "it has handled no such input that is still retained"})};
  return plan;
}

result<void> check_may_reset_selection(admin_client& admin, const selective_reset& plan) {
  const auto& name = plan.actor.name;
  const auto replays = replay_topic_of(plan.actor);
  std::vector<needed_permission> needed{
      {acl_operation::write, acl_resource::topic, replays},
      {acl_operation::write, acl_resource::transactional_id, application_support::move_transaction(name)}};
  if (!application_support::topic_if_any(admin, replays).value_or(std::nullopt))
    needed.push_back({acl_operation::create, acl_resource::topic, replays});
  // Like the cancellation of a call, it pauses the actor and writes to its changelog.
  return check_permissions(admin, needed).and_then([&] {
    return plan.has_state ? check_may_change_actor(admin, actor_change::cancel, name) : result<void>{};
  });
}

result<selective_reset> run_selective_reset(admin_client& admin, selective_reset plan, newer_inputs newer) {
  const auto name = plan.actor.name;
  auto write = [&](const admin_client::topic_info& replays) {
    if (!plan.has_state)
      return application_support::write_atomically(admin, reset_transaction(plan, replays, 0, wall_time(admin)));
    return admin_requests::while_stopped(admin, name, "reset of a selection",
                                         [&] { return reset_stopped_keys(admin, plan, replays, newer); });
  };
  const auto done = check_may_reset_selection(admin, plan)
                        .and_then([&] { return open_replay_topic(admin, plan.actor); })
                        .and_then([&] { return admin.await_topic(replay_topic_of(plan.actor)); })
                        .and_then(write);
  if (!done)
    return std::unexpected{selective_reset_error(name, done.error())};
  return plan;
}

} // namespace troupe::operations
