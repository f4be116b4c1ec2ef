#include "cli/topology/actor_move_command.hpp"

#include "actors/admin_client/actor_recovery.hpp"
#include "actors/admin_client/group_commits.hpp"
#include "actors/operations/actor/actor_moves.hpp"
#include "actors/operations/actor/repeats.hpp"
#include "actors/operations/moment.hpp"
#include "actors/operations/permission_check.hpp"
#include "cli/common/client_command.hpp"
#include "cli/common/json.hpp"
#include "cli/common/replay_arguments.hpp"
#include "cli/topic/discard_prompt.hpp"
#include "runtime/base/limits.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/metadata/actor_definition.hpp"
#include "runtime/worker/commit/input_mark.hpp"

#include <ostream>

namespace troupe::command {

namespace {

struct actor_move_arguments {
  connection_arguments connection;
  bool is_json = false;
  bool only_shows = false;
  std::string name;
  std::string new_name;
  std::int32_t partitions = 0;
  std::vector<std::string> moved_stores;
  std::vector<std::string> left_stores;
  std::vector<std::string> kept;
  bool is_in_place = false;
};

result<worker::rescale_choices> rescale_choices_of(const actor_move_arguments& arguments) {
  worker::rescale_choices choices{arguments.partitions,
                                  {arguments.moved_stores.begin(), arguments.moved_stores.end()},
                                  {arguments.left_stores.begin(), arguments.left_stores.end()}};
  choices.is_in_place = arguments.is_in_place;
  if (choices.is_in_place && (!choices.moved_stores.empty() || !arguments.kept.empty()))
    return fail(errc::invalid_argument, "--in-place moves nothing, so it cannot be combined with --move or --keep");
  for (const auto& store : choices.left_stores)
    if (choices.moved_stores.contains(store) || store == "state")
      return fail(errc::invalid_argument, "--leave " + printable(store) + ": that store moves");
  for (const auto& text : arguments.kept) {
    const auto equals = text.rfind('=');
    const auto instance = strings::to_number<std::int32_t>(text.substr(equals + 1));
    if (equals == std::string::npos || !instance)
      return fail(errc::invalid_argument, "--keep " + printable(text) + ": write KEY=INSTANCE");
    choices.kept[text.substr(0, equals)] = *instance;
  }
  return choices;
}

void note_pause(const streams& to, const std::string& name, bool stays_paused) {
  if (stays_paused)
    to.err << "the actor is paused until `troupe actor resume " << name << "`\n";
}

int rescale_actor_state(const actor_move_arguments& arguments, const streams& to, admin_client& admin) {
  auto choices = rescale_choices_of(arguments);
  if (!choices)
    return report_usage(to, choices.error());
  auto done = operations::rescale_actor(admin, arguments.name, std::move(*choices), arguments.only_shows);
  if (done && arguments.only_shows)
    done = operations::check_may_change_actor(admin, operations::actor_change::rescale, arguments.name).transform([&] {
      return *done;
    });
  if (!done)
    return report(to, done.error());
  if (arguments.is_json)
    to.out << to_line(json{{"name", arguments.name},
                           {"instances_before", done->instances_before},
                           {"instances", done->instances},
                           {"moved_entries", done->moved_entries},
                           {"discarded_entries", done->discarded_entries},
                           {"changed", !arguments.only_shows}});
  else
    to.out << "actor " << arguments.name << (arguments.only_shows ? ": would go from " : ": went from ")
           << done->instances_before << " to " << done->instances
           << " instances; entries moved: " << done->moved_entries << ", discarded: " << done->discarded_entries
           << '\n';
  if (done->backlog > 0)
    to.err << "to keep each key's order, newer input waits until a backlog of " << done->backlog
           << " is handled; `troupe status` shows what is left\n";
  if (arguments.partitions > done->instances_before && !arguments.only_shows)
    to.err << "if a topology declares its inputs, set partitions = " << done->instances << " there too\n";
  note_pause(to, arguments.name, done->stays_paused);
  return exit_done;
}

int rename_actor_state(const actor_move_arguments& arguments, const streams& to, admin_client& admin) {
  auto stays_paused = operations::rename_actor(admin, arguments.name, arguments.new_name, arguments.only_shows);
  if (stays_paused && arguments.only_shows)
    stays_paused =
        operations::check_may_change_actor(admin, operations::actor_change::rename, arguments.name, arguments.new_name)
            .transform([&] { return *stays_paused; });
  if (!stays_paused)
    return report(to, stays_paused.error());
  if (arguments.is_json)
    to.out << to_line(json{{"name", arguments.new_name}, {"renamed_from", arguments.name}, {"paused", *stays_paused}});
  else if (arguments.only_shows)
    to.out << "actor " << arguments.name << " would become " << arguments.new_name << ", with its state and offsets\n";
  else
    to.out << "actor " << arguments.name << " is now " << arguments.new_name
           << ", with its state and offsets; the topics of its old name can be deleted\n";
  note_pause(to, arguments.new_name, *stays_paused && !arguments.only_shows);
  return exit_done;
}

/// -1 if the actor does not use event time.
std::int64_t watermark_of_actor(admin_client& admin, const std::string& name) {
  std::int64_t latest_ms = -1;
  for (const auto& node : admin_requests::list_workers(admin).value_or(std::vector<worker::node_report>{}))
    for (const auto& instance : node.instances)
      if (instance.actor == name)
        latest_ms = std::max(latest_ms, instance.watermark_ms);
  if (latest_ms < 0) // it may be paused
    for (const auto& [input, position] : fetch_group_commits(admin, name, false).value_or(client::offset_map{}))
      if (const auto time = worker::parse_input_mark(position.metadata).time; time.has_record_events)
        latest_ms = std::max(latest_ms, time.latest.value_or(worker::event_epoch).value());
  return latest_ms;
}

bool has_letters_to_send(const replay_arguments& arguments, admin_client& admin) {
  auto first_only = arguments.options;
  first_only.only_checks = true;
  first_only.count = 1;
  return !operations::replay_dead_letters(admin, arguments.name, first_only)
              .value_or(operations::replay_report{})
              .records.empty();
}

operations::discard_list overwrite_warnings(const replay_arguments& arguments, admin_client& admin) {
  auto warnings = operations::letter_overwrite_warnings(admin, arguments.name);
  if (!warnings.empty() && !has_letters_to_send(arguments, admin))
    warnings.clear();
  return warnings;
}

void warn_of_late_letters(const replay_arguments& arguments, const streams& to, admin_client& admin) {
  const auto watermark_ms = watermark_of_actor(admin, arguments.name);
  if (watermark_ms >= 0 && has_letters_to_send(arguments, admin))
    to.err
        << "warning: the watermark of actor " << arguments.name << " is at "
        << operations::utc_text(timestamp_ms{watermark_ms})
        << ". A replayed record whose window has closed is late: it goes to the `late` topic, or stays a dead letter "
           "unless late_records is drop. To count such records, run `troupe actor reset "
        << arguments.name << "` instead\n";
}

int replay_actor_letters(const replay_arguments& arguments, const streams& to, admin_client& admin) {
  const auto only_shows = arguments.options.only_checks;
  const auto skips = arguments.options.skips;
  if (!skips)
    warn_of_late_letters(arguments, to, admin);
  const discard_prompt prompt{arguments.is_confirmed, only_shows, arguments.is_json};
  if (!skips && !prompt.allows_risk(to, "may overwrite newer data", overwrite_warnings(arguments, admin), admin))
    return exit_failed;
  auto done = run_replay(arguments, to, admin, operations::replay_dead_letters);
  if (done && only_shows)
    done = operations::check_may_replay(admin, arguments.name, arguments.name, *done).transform([&] { return *done; });
  if (!done)
    return report(to, done.error());
  for (const auto& [topic, count] : done->records)
    if (arguments.is_json)
      to.out << to_line(json{{"name", arguments.name}, {"topic", topic}, {"records", count}, {"changed", !only_shows}});
    else if (skips)
      to.out << "actor " << arguments.name << (only_shows ? ": would skip " : ": skipped ") << count
             << (count == 1 ? " dead letter" : " dead letters") << " from " << topic << '\n';
    else
      to.out << "actor " << arguments.name << (only_shows ? ": would send " : ": sent ") << count
             << (count == 1 ? " dead letter" : " dead letters") << " from " << topic << " back to the actor" << '\n';
  if (done->records.empty() && done->refused == 0)
    to.err << "actor " << arguments.name << " has no new dead letters to send back\n";
  if (done->asks > 0)
    to.err << "failed asks are not sent back, because their callers may have repeated them: " << done->asks << '\n';
  if (done->orphans > 0)
    to.err << "letters of a former input, and records that an output of a source has refused, are not sent back, "
              "because no input "
              "takes them; they stay in the dead-letter topic: "
           << done->orphans << '\n';
  if (done->timers > 0)
    to.err << "letters of timers and windows are not sent back without an input that is not compacted: " << done->timers
           << '\n';
  return done->refused > 0 ? exit_failed : exit_done;
}

} // namespace

void add_actor_move_commands(CLI::App& actor, invocation& chosen) {
  auto rescale = add_listing_command(
      actor, chosen, "rescale",
      "Add partitions to an actor's inputs, and move each key's state to its new instance. Without\n"
      "--partitions, finish or repair: after `topic alter`, an interruption or an upgrade. The actor is\n"
      "paused meanwhile.",
      "  troupe actor rescale accounts --partitions 12\n  troupe actor rescale accounts --keep ada=2\n",
      rescale_actor_state);
  auto rename = add_listing_command(actor, chosen, "rename",
                                    "Give an actor another name, with its state and offsets. It is paused meanwhile.",
                                    "  troupe actor rename bank accounts\n", rename_actor_state);
  auto replay = add_listing_command(
      actor, chosen, "replay",
      "Send an actor's dead letters back to it, each of them once. They go through its topic ACTOR-replay,\n"
      "so other readers of its inputs do not get them again.",
      "  troupe actor replay accounts --dry-run\n", replay_actor_letters);
  replay->add_option("ACTOR", replay.arguments->name, "The name of the actor")->required();
  replay.arguments->add_to(*replay.app);
  replay->add_flag("--skip", replay.arguments->options.skips,
                   "Send nothing, and let no later replay send these letters. They stay in their topic");
  replay->add_flag("-y,--yes", replay.arguments->is_confirmed,
                   "Do not ask, although the letters may overwrite newer rows");
  for (const auto& added : {rescale, rename})
    added->add_option("ACTOR", added.arguments->name, "The name of the actor")->required();
  for (const auto& added : {rescale, rename})
    added->add_flag("--dry-run", added.arguments->only_shows, "Show what would change, and change nothing");
  rename->add_option("NEW_NAME", rename.arguments->new_name, "Its new name")->required();
  auto& arguments = *rescale.arguments;
  rescale->add_option("-p,--partitions", arguments.partitions, "The number of partitions and instances")
      ->check(CLI::Range(1, limits::partitions_per_topic_max))
      ->type_name("N");
  auto add_list = [&](const std::string& name, auto& into, const std::string& type, const std::string& description) {
    rescale->add_option(name, into, description)->type_name(type)->allow_extra_args(false);
  };
  add_list("--move", arguments.moved_stores, "STORE", "A further store whose keys are those of the records");
  add_list("--leave", arguments.left_stores, "STORE", "A further store that stays with its instance");
  rescale->add_flag("--in-place", arguments.is_in_place,
                    "Move nothing: for a type without key_of() whose state does not belong to keys");
  add_list("--keep", arguments.kept, "KEY=INSTANCE",
           "Of a key with several states, keep this one and discard the others");
}

} // namespace troupe::command
