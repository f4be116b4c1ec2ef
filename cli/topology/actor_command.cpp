// troupe actor list|describe|pause|resume|restart
#include "actors/admin_client/actor_admin.hpp"
#include "actors/admin_client/actor_recovery.hpp"
#include "actors/admin_client/tier_admin.hpp"
#include "actors/operations/actor/actor_replay.hpp"
#include "actors/operations/actor_obstacles.hpp"
#include "actors/operations/actor_traits.hpp"
#include "actors/operations/moment.hpp"
#include "cli/commands.hpp"
#include "cli/common/client_command.hpp"
#include "cli/common/json.hpp"
#include "cli/common/text_table.hpp"
#include "cli/topology/actor_adopt_command.hpp"
#include "cli/topology/actor_call_command.hpp"
#include "cli/topology/actor_delete_command.hpp"
#include "cli/topology/actor_history_command.hpp"
#include "cli/topology/actor_move_command.hpp"
#include "cli/topology/actor_recovery_command.hpp"
#include "cli/topology/actor_wait_command.hpp"
#include "cli/topology/close_windows_command.hpp"
#include "cli/topology/open_calls_command.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/metadata/actor_secrets.hpp"
#include "runtime/metadata/topic_owner.hpp"
#include "runtime/topology/actor_status.hpp"
#include "runtime/topology/builtin_plan.hpp"
#include "runtime/worker/failures/diagnostic.hpp"

#include <ostream>

namespace troupe::command {

namespace {

struct actor_arguments {
  connection_arguments connection;
  bool is_json = false;
  bool is_dry_run = false;
  std::string name;
};

/// Records behind the committed offsets, by instance.
result<std::map<std::int32_t, std::int64_t>> instance_lags(admin_client& admin,
                                                           const metadata::actor_definition& actor) {
  if (actor.is_queue())
    return admin_requests::queue_lag(admin, actor);
  auto committed = admin.committed_offsets(actor.name);
  if (!committed)
    return fail(std::move(committed));
  std::map<std::int32_t, std::int64_t> lags{{0, 0}};
  auto topics = actor.inputs;
  for (const auto role : {metadata::topic_role::repartition, metadata::topic_role::replay})
    if (const auto hidden = metadata::owned_topic(actor.name, role);
        committed->contains(hidden) && std::ranges::count(topics, hidden) == 0)
      topics.push_back(hidden);
  for (auto& topic : topics) {
    auto first = admin.list_offsets(topic, admin_client::earliest);
    auto last = first ? admin.list_offsets(topic, admin_client::latest) : first;
    if (!last)
      return fail(std::move(last));
    for (auto [partition, end] : *last) {
      auto next = std::max((*first)[partition], (*committed)[topic][partition]);
      auto instance = actor.placement == metadata::actor_placement::singleton ? 0 : partition.value();
      lags[instance] += std::max<std::int64_t>(0, end.value() - next.value());
    }
  }
  return lags;
}

json actor_status(admin_client& admin, const metadata::actor_definition& actor,
                  const std::vector<worker::node_report>& workers) {
  return topology::actor_status(actor, workers, instance_lags(admin, actor));
}

std::string status_cell(const json& value) {
  if (value.empty() || value == "")
    return "-";
  if (value.is_array())
    return CLI::detail::join(value.get<std::vector<std::string>>());
  return value.is_string() ? value.get<std::string>() : value.dump();
}

std::string column_title(std::string key) {
  std::ranges::replace(key, '_', '-');
  return strings::upper(key);
}

/// The members of each object, up to last_error.
std::string status_table(const json& objects) {
  text_table table;
  for (auto& object : objects) {
    std::vector<std::string> heading;
    std::vector<std::string> cells;
    for (auto member = object.begin(); heading.empty() || heading.back() != "LAST-ERROR"; ++member) {
      heading.push_back(column_title(member.key()));
      cells.push_back(status_cell(member.value()));
    }
    if (table.empty())
      table.row(std::move(heading));
    table.row(std::move(cells));
  }
  return table.str();
}

/// Empty unless an instance has stored timers, uses event time or waits for something.
std::string time_table(const json& instances) {
  text_table table;
  for (auto& one : instances) {
    const auto& watermark = one["watermark_ms"];
    if (one["timers"] == 0 && watermark.is_null() && one["waits_for"] == "")
      continue;
    if (table.empty())
      table.row({"INSTANCE", "TIMERS", "WATERMARK-MS", "LATE-RECORDS", "WATERMARK", "WAITS-FOR"});
    table.row({status_cell(one["instance"]), status_cell(one["timers"]), status_cell(watermark),
               status_cell(one["late_records"]),
               watermark.is_null() || watermark == 0
                   ? "-"
                   : operations::utc_text(timestamp_ms{watermark.get<std::int64_t>()}),
               status_cell(one["waits_for"])});
  }
  return table.empty() ? "" : '\n' + table.str();
}

std::string open_call_table(const json& instances, std::int64_t now_ms) {
  text_table table;
  for (const auto& one : instances) {
    if (one["open_calls"] == 0)
      continue;
    if (table.empty())
      table.row({"INSTANCE", "OPEN-CALLS", "OLDEST", "ERROR"});
    table.row({status_cell(one["instance"]), status_cell(one["open_calls"]),
               std::to_string((now_ms - one["oldest_call_ms"].get<std::int64_t>()) / 1'000) + " s",
               status_cell(one["call_error"])});
  }
  return table.empty() ? "" : '\n' + table.str();
}

std::string instance_notes(const json& instances) {
  std::string text;
  for (const auto& one : instances) {
    if (one["problem"] != "")
      text += "\nwarning: " + status_cell(one["problem"]);
    for (const auto& [name, value] : one["gauges"].items())
      text += "\ninstance " + status_cell(one["instance"]) + ": " + name + " is " + value.dump();
    if (!one["slow_call"].is_null())
      text += "\ninstance " + status_cell(one["instance"]) + " is still handling " + status_cell(one["slow_call"]);
  }
  return text.empty() ? text : text + '\n';
}

int show_actors(const actor_arguments& arguments, const streams& to, admin_client& admin) {
  auto actors = admin_requests::list_actors(admin);
  auto workers =
      actors.and_then([&](auto&) { return admin_requests::list_workers(admin); }).transform(worker::with_record_text);
  if (!workers)
    return report(to, workers.error());
  auto all = json::array();
  for (auto& [name, actor] : *actors)
    if (auto status = actor_status(admin, actor, *workers); arguments.is_json)
      to.out << to_line(status);
    else
      all.push_back(std::move(status));
  to.out << status_table(all);
  return exit_done;
}

int show_actor(const actor_arguments& arguments, const streams& to, admin_client& admin) {
  auto actor = admin_requests::find_actor(admin, arguments.name);
  auto workers =
      actor.and_then([&](auto&) { return admin_requests::list_workers(admin); }).transform(worker::with_record_text);
  if (!workers)
    return report(to, workers.error());
  auto status = actor_status(admin, *actor, *workers);
  const auto waiting = status["lag"].is_null() ? fail(errc::busy, "its offsets cannot be read")
                                               : operations::count_waiting_letters(admin, *actor);
  const auto [letters, is_counted] = waiting.value_or(operations::letter_count{});
  const auto is_unknown = !waiting && actor->may_have_letters() && admin_requests::is_unavailable(waiting.error());
  status["letters_to_replay"] = is_unknown ? json() : json(letters);
  status["has_more_letters"] = !is_counted;
  auto problems = operations::actor_obstacles(*actor, *workers, operations::describe_full_disks(admin));
  if (auto hold = operations::describe_restore_hold(admin, *actor); !hold.empty())
    problems.push_back(std::move(hold));
  status["problems"] = problems;
  const auto runs_script = operations::known_traits(*actor, *workers).value_or(handler_traits{}).runs_script;
  text_table configs;
  for (auto& [key, value] : masked_configs(*actor))
    if (!topology::is_script_text(key) || !runs_script)
      configs.row({key, value});
    else
      for (std::string label = key; const auto line : strings::split(value, '\n'))
        configs.row({std::exchange(label, {}), std::string{line}});
  if (arguments.is_json)
    to.out << to_line(status);
  else
    to.out << status_table(json::array({status})) << '\n'
           << configs.str() << '\n'
           << status_table(status["instances"]) << time_table(status["instances"])
           << open_call_table(status["instances"], admin_requests::wall_ms_of(admin))
           << instance_notes(status["instances"]) << (status["standbys"].empty() ? "" : "\n")
           << status_table(status["standbys"]);
  if (!problems.empty() && !arguments.is_json)
    to.out << "\nproblem: " << strings::join(problems, "\nproblem: ") << '\n';
  if (is_unknown && !arguments.is_json)
    to.out << "\nthe number of its dead letters is unknown: " << waiting.error().detail << '\n';
  if ((letters > 0 || !is_counted) && !arguments.is_json)
    to.out << "\ndead letters that wait for `troupe " << (actor->is_queue() ? "group" : "actor") << " replay "
           << actor->name << "`: at least " << letters << '\n';
  return exit_done;
}

template <admin_requests::actor_control Control>
int request_control(const actor_arguments& arguments, const streams& to, admin_client& admin) {
  auto done = admin_requests::control_actor(admin, arguments.name, Control, arguments.is_dry_run);
  if (!done)
    return report(to, done.error());
  std::string verb = std::array{"pause", "resume", "restart"}[static_cast<std::size_t>(Control)];
  to.out << (arguments.is_json ? to_line(json{{"name", arguments.name}, {"requested", verb}})
                               : "actor " + arguments.name + ": " + verb + (arguments.is_dry_run ? " would be" : "")
                                     + " requested\n");
  auto describe_hold = [&](const auto& actor) { return operations::describe_restore_hold(admin, actor); };
  const auto note = Control == admin_requests::actor_control::pause
                        ? std::string{operations::read_traits(admin, arguments.name).pause_note}
                        : admin_requests::find_actor(admin, arguments.name).transform(describe_hold).value_or("");
  if (!note.empty())
    to.err << "note: " << note << '\n';
  return exit_done;
}

} // namespace

void add_actor_commands(CLI::App& app, invocation& chosen) {
  auto* actor = add_command(app, "actor", "Inspect, message, control and repair the actors that a topology has placed.",
                            "  troupe actor list\n");
  actor->require_subcommand(1);
  add_listing_command(*actor, chosen, "list", "List the actors with their state, nodes, lag, restarts and last error.",
                      "  troupe actor list --json\n", show_actors);
  auto add = [&](const std::string& name, const std::string& description, client_action<actor_arguments> action) {
    auto added =
        add_listing_command(*actor, chosen, name, description, "  troupe actor " + name + " counter\n", action);
    added->add_option("ACTOR", added.arguments->name, "The name of the actor")->required();
    if (action != show_actor)
      add_dry_run_flag(*added.app, added.arguments->is_dry_run);
  };
  add("describe", "Show an actor's definition and each of its instances.", show_actor);
  add("pause", "Make an actor commit and stop handling records until it is resumed.",
      request_control<admin_requests::actor_control::pause>);
  add("resume", "Continue a paused actor from its commits.", request_control<admin_requests::actor_control::resume>);
  add("restart", "Restart every instance of an actor from its commits, failed ones too.",
      request_control<admin_requests::actor_control::restart>);
  add_actor_call_commands(*actor, chosen);
  add_actor_history_command(*actor, chosen);
  add_actor_recovery_commands(*actor, chosen);
  add_actor_delete_command(*actor, chosen);
  add_actor_adopt_command(*actor, chosen);
  add_actor_wait_command(*actor, chosen);
  add_close_windows_command(*actor, chosen);
  add_actor_move_commands(*actor, chosen);
  add_open_calls_commands(*actor, chosen);
}

} // namespace troupe::command
