#include "runtime/metadata/actor_definition.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/metadata/configs/group_config.hpp"
#include "runtime/metadata/topic_name.hpp"

#include <algorithm>
#include <array>
#include <set>

namespace troupe::metadata {

namespace {

constexpr config_option actor_text(std::string_view name, std::string_view documentation,
                                   option_type type = option_type::text) {
  return {name, type, "", 0, 0, "", option_effect::full, documentation};
}

/// The choices are in the order of the enum. The first is the value of a stored definition that lacks the option.
constexpr config_option actor_choice(std::string_view name, std::string_view choices, std::string_view documentation) {
  return {name,         option_type::text, choices.substr(0, choices.find(',')), 0, 0, choices, option_effect::full,
          documentation};
}

constexpr config_option actor_number(std::string_view name, std::string_view default_value, std::int64_t least,
                                     std::int64_t most, std::string_view documentation) {
  return {name, option_type::int64, default_value, least, most, "", option_effect::full, documentation};
}

constexpr std::string_view commit_interval_key = "commit.interval.ms";
constexpr std::string_view timestamps_key = "timestamps";

constexpr std::array actor_option_rows{
    actor_text("type", "The type name under which a program registers the actor, or a built-in type."),
    actor_text("inputs", "The topics to consume. An actor without inputs has one instance.", option_type::list),
    actor_text("outputs", "The topics that the actor produces to.", option_type::list),
    actor_text("replies", "Those of the outputs that a record's reply-to header may name.", option_type::list),
    actor_choice("mode", "stream,queue",
                 "A stream is handled in order, by partition. In a queue, the instances share the records."),
    actor_number("instances", "1", 1, 1'000, "The number of a queue's workers in the whole cluster."),
    actor_choice("placement", "spread,with-leader,singleton",
                 "One instance per partition, evenly spread or beside its leader; or one instance for all partitions."),
    actor_text("nodes", "Names of the nodes that may run the actor; by default all that have its type.",
               option_type::list),
    actor_choice("guarantee", "at-least-once,exactly-once",
                 "With exactly-once, outputs, state and offsets are committed in one transaction."),
    actor_choice("restart", "always,never", "Whether a failed instance is restarted."),
    actor_number("max.restarts", "-1", -1, 10'000,
                 "An instance that fails more often in a row stays down; -1 is no limit."),
    actor_number("restart.backoff.ms", "10", 1, INT32_MAX,
                 "The delay before a restart; doubles with each failure in a row."),
    actor_number("restart.backoff.max.ms", "10000", 1, INT32_MAX, "The longest delay before a restart."),
    actor_text("dead.letter.topic", "Receives records that keep failing. Without it, a stream waits at such a record, "
                                    "and a queue uses NAME-failed."),
    actor_number("max.attempts", "3", 1, 1'000, "Attempts to handle a record before it goes to the dead-letter topic."),
    actor_number("retry.for.ms", "0", 0, INT64_MAX,
                 "A queue retries a job until its pauses add up to this. With 0, max_attempts applies."),
    actor_number("handler.timeout.ms", "30000", 1, INT32_MAX, "A handler that runs longer has failed."),
    actor_number(
        commit_interval_key, "100", 1, 30'000,
        "The longest time between commits. Unless it is set, an instance also commits when it runs out of input."),
    actor_number("store.max.bytes", "268435456", 1, INT64_MAX,
                 "The size at which an instance's state moves to disk. If store is memory or disk, it is a limit "
                 "instead; on disk, the default then means no limit."),
    actor_choice("store", "auto,memory,disk",
                 "Where an instance keeps its state. With auto, that is in memory until it outgrows store_max_bytes. "
                 "On disk, a restart reads only what is new in the changelog."),
    actor_number("standbys", "0", 0, 10,
                 "The number of other nodes that keep a copy of each instance's state, to take over at once."),
    actor_text("tables", "Topics whose latest value for each key every instance can look up.", option_type::list),
    actor_number("table.max.bytes", "268435456", 1, INT64_MAX, "The size limit of each table, which is in memory."),
    actor_choice(timestamps_key, "now,input",
                 "The timestamp of a sent record that has none: the clock's, or that of its cause. For lua and http, "
                 "the default is input."),
    actor_choice(actor_wait_for_upstream_key, "false,true",
                 "Whether a record waits until the actors that write the inputs have passed on all earlier records."),
    actor_number("max.wait.ms", "0", 0, INT32_MAX,
                 "Records, timers and windows stop waiting for an input or an earlier actor that has made no progress "
                 "for this long. With 0, they wait without limit."),
    actor_choice("on.gap", "continue,stop",
                 "What a stream does if input was deleted before it was read. `troupe actor skip` ends a stop."),
    actor_choice("late.records", "drop,keep",
                 "Whether a record that is late for its windows or its join is kept as a dead letter. Without "
                 "dead_letter_topic, it goes to NAME-failed, as does one that an operator skips or cancels."),
    actor_choice("causes", "true,false",
                 "Whether each output names its cause in the header troupe.cause, which `troupe trace` follows."),
    actor_text("principal",
               "The principal whose ACLs apply to the actor, such as User:alice; by default native_principal."),
    actor_choice(actor_paused_key, "false,true,by-command", "Set by `troupe actor pause`, or while a command runs."),
    actor_choice(actor_retiring_key, "false,true", "Set while `troupe actor delete` runs."),
    actor_number(actor_restart_epoch_key, "0", 0, INT64_MAX, "Raised by `troupe actor restart`."),
    actor_number(actor_incarnation_key, "0", 0, INT64_MAX, "Set by the controller, and written into dead letters."),
    actor_number(actor_version_key, "0", 0, INT64_MAX, "Raised by each change of the definition."),
    actor_number(actor_version_time_key, "0", 0, INT64_MAX, "When the definition was last changed."),
    actor_text(actor_version_principal_key, "The principal that has last changed the definition."),
    actor_text(actor_input_ends_key, "Where each input ended when it was added."),
};

/// Calls `visit(option, member)` for every row.
template <class Actor, class Visitor>
void visit_actor_members(Actor& a, Visitor visit) {
  [&](auto&... members) {
    static_assert(sizeof...(members) == actor_option_rows.size());
    std::size_t row = 0;
    (visit(actor_option_rows[row++], members), ...);
  }(a.type, a.inputs, a.outputs, a.replies, a.mode, a.instances, a.placement, a.nodes, a.guarantee, a.restart,
    a.max_restarts, a.restart_backoff_ms, a.restart_backoff_max_ms, a.dead_letter_topic, a.max_attempts, a.retry_for_ms,
    a.handler_timeout_ms, a.commit_interval_ms, a.store_max_bytes, a.store, a.standbys, a.tables, a.table_max_bytes,
    a.timestamps, a.wait_for_upstream, a.max_wait_ms, a.on_gap, a.late_records, a.causes, a.principal, a.paused,
    a.retiring, a.restart_epoch, a.incarnation, a.version, a.version_time_ms, a.version_principal, a.input_ends);
}

template <class T>
void read_actor_member(const config_option& option, std::string_view value, T& member) {
  if constexpr (std::is_same_v<T, std::string>) {
    member = strings::trim(value);
  } else if constexpr (std::is_same_v<T, std::int64_t>) {
    member = to_int64(value).value_or(0);
  } else if constexpr (std::is_class_v<T>) {
    for (auto part : split_list(value))
      member.emplace_back(part);
  } else {
    auto choices = split_list(option.choices);
    member = static_cast<T>(std::find(choices.begin(), choices.end(), strings::trim(value)) - choices.begin());
  }
}

template <class T, T Unset>
void read_actor_member(const config_option& option, std::string_view value, defaulted<T, Unset>& member) {
  T given{};
  read_actor_member(option, value, given);
  member = given;
}

template <class T>
std::string actor_member_text(const config_option& option, const T& member) {
  if constexpr (std::is_same_v<T, std::string>) {
    return member;
  } else if constexpr (std::is_same_v<T, std::int64_t>) {
    return std::to_string(member);
  } else if constexpr (std::is_class_v<T>) {
    std::string text;
    for (auto& part : member)
      text.append(text.empty() ? "" : ",").append(part);
    return text;
  } else {
    return std::string{split_list(option.choices).at(static_cast<std::size_t>(member))};
  }
}

template <class T, T Unset>
std::string actor_member_text(const config_option& option, const defaulted<T, Unset>& member) {
  return actor_member_text(option, static_cast<T>(member));
}

result<void> check_actor_topics(const std::string& key, const std::vector<std::string>& topics) {
  std::set<std::string_view> seen;
  for (auto& name : topics) {
    if (auto wrong = check_topic_name(name); wrong.code != errc::none)
      return fail(errc::invalid_config, key + " has an invalid topic name: " + wrong.detail);
    if (!seen.insert(name).second)
      return fail(errc::invalid_config, key + " lists topic '" + name + "' twice");
  }
  return {};
}

result<void> check_actor_mode(const actor_definition& actor) {
  if (!actor.is_queue() && actor.instances != 1)
    return fail(errc::invalid_config, "instances requires mode = \"queue\"; a stream has one instance per partition");
  if (!actor.is_queue() && actor.retry_for_ms > 0)
    return fail(errc::invalid_config, "retry.for.ms requires mode = \"queue\"");
  if (!actor.is_queue())
    return {};
  if (actor.retry_for_ms > 0 && actor.max_attempts.is_set())
    return fail(errc::invalid_config, "retry.for.ms and max.attempts both limit the retries; set only one of them");
  if (actor.inputs.empty())
    return fail(errc::invalid_config, "mode queue requires an input topic");
  if (actor.moves_warm())
    return fail(errc::invalid_config, std::string{actor.standbys > 0 ? "standbys" : "store"}
                                          + " does not apply to a queue, which has no state");
  if (actor.max_wait_ms > 0)
    return fail(errc::invalid_config, "max.wait.ms does not apply to a queue, which keeps no order");
  if (actor.on_gap == actor_on_gap::stop)
    return fail(errc::invalid_config, "on.gap does not apply to a queue, which has no position to stop at");
  if (actor.late_records == actor_late_records::keep)
    return fail(errc::invalid_config, "late.records does not apply to a queue, which has no windows");
  if (actor.wait_for_upstream)
    return fail(errc::invalid_config, "wait.for.upstream does not apply to a queue, which keeps no order");
  if (actor.guarantee != actor_guarantee::at_least_once)
    return fail(errc::invalid_config, "guarantee must be at-least-once in a queue");
  if (actor.placement != actor_placement::spread)
    return fail(errc::invalid_config, "placement must be spread in a queue; use instances and nodes");
  auto limit = *find_group_option("share.delivery.count.limit");
  limit.least = 2; // a worker may release records that it has not begun
  if (actor.max_attempts < limit.least || actor.max_attempts > limit.most)
    return fail(errc::invalid_config, "max.attempts must be " + allowed_values(limit) + " in a queue");
  return {};
}

result<void> check_actor(const actor_definition& actor) {
  if (actor.name.size() > actor_name_max_bytes || check_topic_name(actor.name).code != errc::none)
    return fail(errc::invalid_config,
                "name must have 1 to " + std::to_string(actor_name_max_bytes) + " letters, digits, '.', '_' or '-'");
  if (actor.type.empty())
    return fail(errc::invalid_config, "type is missing");
  if (actor.input_ends.size() > actor_input_ends_max_bytes)
    return fail(errc::invalid_config,
                "input.ends is larger than " + std::to_string(actor_input_ends_max_bytes) + " bytes");
  if (auto valid = check_actor_mode(actor); !valid)
    return valid;
  if (actor.inputs.empty() && actor.placement == actor_placement::with_leader)
    return fail(errc::invalid_config, "placement with-leader requires an input topic");
  if (!actor.principal.empty() && (!actor.principal.starts_with("User:") || actor.principal == "User:"))
    return fail(errc::invalid_config, "principal must have the form User:NAME");
  if (std::count(actor.inputs.begin(), actor.inputs.end(), actor.dead_letter_topic) > 0)
    return fail(errc::invalid_config, "dead.letter.topic must not be one of the inputs");
  auto changelog = changelog_topic(actor.name);
  for (auto [key, is_used] : {std::pair{"inputs", std::ranges::count(actor.inputs, changelog) > 0},
                              {"outputs", std::ranges::count(actor.outputs, changelog) > 0},
                              {"dead.letter.topic", actor.dead_letter_topic == changelog}})
    if (is_used)
      return fail(errc::invalid_config, key + (" must not name " + changelog + ", which holds the actor's state"));
  if (!actor.dead_letter_topic.empty())
    if (auto valid = check_actor_topics("dead.letter.topic", {actor.dead_letter_topic}); !valid)
      return valid;
  if (auto valid = check_actor_topics("inputs", actor.inputs); !valid)
    return valid;
  if (auto valid = check_actor_topics("tables", actor.tables); !valid)
    return valid;
  if (auto valid = check_actor_topics("replies", actor.replies); !valid)
    return valid;
  for (const auto& topic : actor.replies)
    if (std::ranges::count(actor.outputs, topic) == 0)
      return fail(errc::invalid_config, "replies names topic '" + topic + "', which must also be listed in outputs");
  return check_actor_topics("outputs", actor.outputs);
}

} // namespace

std::span<const config_option> actor_options() { return actor_option_rows; }

const config_option* find_actor_option(std::string_view key) {
  static constexpr auto own = actor_text("options", "An option for the actor's own code.");
  if (key.starts_with(actor_option_prefix) && key != actor_option_prefix)
    return &own;
  for (auto& row : actor_option_rows)
    if (row.name == key)
      return &row;
  return nullptr;
}

error unknown_actor_option(std::string_view key, bool with_hint, std::string_view value) {
  std::vector<std::string_view> names;
  for (auto& row : actor_option_rows)
    names.push_back(row.name);
  key = key.substr(0, actor_name_max_bytes);
  return {errc::invalid_config, std::string{key} + " is not an actor config"
                                    + (with_hint ? hint_suffix(suggest_option(key, value, names)) : "")};
}

result<actor_definition> parse_actor(std::string name, const actor_configs& configs) {
  actor_definition actor{std::move(name)};
  std::size_t size_bytes = 0;
  for (auto& [key, value] : configs) {
    size_bytes += is_version_stamp(key) || key == actor_input_ends_key ? 0 : key.size() + value.size();
    if (size_bytes > actor_definition_max_bytes)
      return fail(errc::invalid_config, key.substr(0, actor_name_max_bytes) + " makes the definition larger than "
                                            + std::to_string(actor_definition_max_bytes) + " bytes");
    auto* option = find_actor_option(key);
    if (!option)
      return std::unexpected(unknown_actor_option(key, true, value));
    const auto choice = key == actor_paused_key ? value.substr(0, value.find(':')) : value; // see command_pause.hpp
    if (auto valid = validate_value(*option, choice); !valid)
      return fail(std::move(valid));
    if (key.starts_with(actor_option_prefix))
      actor.options.emplace(key.substr(actor_option_prefix.size()), value);
  }
  visit_actor_members(actor, [&](const config_option& option, auto& member) {
    if (auto given = configs.find(option.name); given != configs.end())
      read_actor_member(option, given->second, member);
  });
  actor.states_default_commit_interval = configs.contains(commit_interval_key) && !actor.has_commit_interval();
  actor.states_default_timestamps = configs.contains(timestamps_key) && actor.timestamps == actor_timestamps::now;
  if (auto valid = check_actor(actor); !valid)
    return fail(std::move(valid));
  return actor;
}

actor_configs to_configs(const actor_definition& actor) {
  actor_configs configs;
  visit_actor_members(actor, [&](const config_option& option, const auto& member) {
    const auto is_stated = (option.name == commit_interval_key && actor.states_default_commit_interval)
                           || (option.name == timestamps_key && actor.states_default_timestamps);
    if (auto text = actor_member_text(option, member); is_stated || text != option.default_value)
      configs.emplace(option.name, std::move(text));
  });
  for (auto& [key, value] : actor.options)
    configs.emplace(std::string{actor_option_prefix} + key, value);
  return configs;
}

} // namespace troupe::metadata
