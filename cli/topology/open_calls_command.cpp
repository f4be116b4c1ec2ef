#include "cli/topology/open_calls_command.hpp"

#include "actors/admin_client/actor_recovery.hpp"
#include "actors/application/open_calls.hpp"
#include "actors/builtin/http_record.hpp"
#include "actors/operations/actor_traits.hpp"
#include "actors/operations/permission_check.hpp"
#include "cli/common/client_command.hpp"
#include "cli/common/confirmation.hpp"
#include "cli/common/json.hpp"
#include "cli/common/text_table.hpp"
#include "runtime/worker/calls/call_ids.hpp"

#include <ostream>

namespace troupe::command {

namespace {

struct open_calls_arguments {
  connection_arguments connection;
  bool is_json = false;
  bool is_dry_run = false;
  bool is_confirmed = false;
  std::string name;
  application_support::call_filter filter;
};

/// Nothing unless the actor's calls post its input records.
std::optional<metadata::actor_definition> find_posting_actor(admin_client& admin, const std::string& name) {
  const auto target = admin_requests::find_recovery_target(admin, name);
  if (!target || !operations::read_traits(admin, target->actor).posts_records)
    return std::nullopt;
  return target->actor;
}

void add_posted_record(json& line, std::string_view argument) {
  const auto posted = builtin::posted_record::decode(argument);
  set_bytes(line, "topic", posted.topic);
  set_bytes(line, "value", posted.decoded ? posted.decoded : posted.record.value);
  line["headers"] = json::array();
  for (const auto& header : posted.record.headers) {
    auto& added = line["headers"].emplace_back(json::object());
    set_bytes(added, "key", header.key);
    set_bytes(added, "value", header.value);
  }
}

void print_calls(const std::vector<application_support::listed_call>& calls, const open_calls_arguments& arguments,
                 const streams& to, admin_client& admin) {
  const auto is_json = arguments.is_json;
  const auto shows_records = is_json && find_posting_actor(admin, arguments.name);
  const auto now_ms = admin_requests::wall_ms_of(admin);
  auto seconds = [](std::int64_t span_ms) { return std::to_string(std::max<std::int64_t>(span_ms, 0) / 1'000) + " s"; };
  text_table table;
  if (!is_json)
    table.row({"ID", "KEY", "TASK", "AGE", "DEADLINE-IN", "FAILURES", "LAST-ERROR"});
  for (const auto& [instance, key, id, row] : calls)
    if (is_json) {
      json line{{"id", id},
                {"instance", instance},
                {"task", row.task},
                {"ordered", worker::is_ordered_call(id)},
                {"made_ms", row.made_ms},
                {"deadline_ms", row.deadline_ms},
                {"failures", row.failed_attempts},
                {"last_error", row.error}};
      set_bytes(line, "key", key);
      if (shows_records && row.task == builtin::post_task)
        add_posted_record(line, row.argument);
      set_bytes(line, "argument", row.argument);
      to.out << to_line(line);
    } else {
      table.row({id, key, row.task, seconds(now_ms - row.made_ms), seconds(row.deadline_ms - now_ms),
                 std::to_string(row.failed_attempts), row.error.empty() ? "-" : row.error});
    }
  to.out << table.str();
}

int show_open_calls(const open_calls_arguments& arguments, const streams& to, admin_client& admin) {
  const auto calls = application_support::list_calls(admin, arguments.name, arguments.filter);
  if (!calls)
    return report(to, calls.error());
  print_calls(*calls, arguments, to, admin);
  return exit_done;
}

int cancel_open_calls(const open_calls_arguments& arguments, const streams& to, admin_client& admin) {
  auto calls = application_support::list_calls(admin, arguments.name, arguments.filter);
  if (!calls)
    return report(to, calls.error());
  if (calls->empty())
    return report(to, "no open call of actor '" + arguments.name + "' matches; `troupe actor calls` lists them");
  auto count = [&] { return std::to_string(calls->size()) + (calls->size() == 1 ? " call" : " calls"); };
  if (const auto actor = find_posting_actor(admin, arguments.name); actor && !actor->may_have_letters())
    report(to, "warning: the actor has no dead_letter_topic, so cancelled records are dropped");
  if (!arguments.is_dry_run) {
    if (!arguments.is_confirmed && !ask_for_yes(to, admin, "This cancels " + count() + ". Type yes to continue: "))
      return report(to, "nothing was changed: to cancel " + count() + ", confirm it on a terminal or with --yes");
    if (calls = application_support::cancel_calls(admin, arguments.name, std::move(*calls)); !calls)
      return report(to, calls.error());
  } else if (auto allowed = operations::check_may_change_actor(admin, operations::actor_change::cancel, arguments.name);
             !allowed) {
    return report(to, allowed.error());
  }
  if (arguments.is_json)
    print_calls(*calls, arguments, to, admin);
  else
    to.out << "actor " << arguments.name << (arguments.is_dry_run ? ": would cancel " : ": cancelled ") << count()
           << '\n';
  return exit_done;
}

} // namespace

void add_open_calls_commands(CLI::App& actor, invocation& chosen) {
  auto list =
      add_listing_command(actor, chosen, "calls", "List an actor's open calls to outside services, oldest first.",
                          "  troupe actor calls sales --key s1\n", show_open_calls);
  auto cancel = add_listing_command(
      actor, chosen, "cancel",
      "Cancel an actor's open calls to outside services. Each key gets a call_failed. The actor is paused\n"
      "for a moment.",
      "  troupe actor cancel sales --key s1 --yes\n", cancel_open_calls);
  for (const auto& added : {list, cancel}) {
    auto& filter = added.arguments->filter;
    added->add_option("ACTOR", added.arguments->name, "The name of the actor")->required();
    // CLI11 would leave an optional unset for an empty value, which would select all calls.
    auto add_filter = [&](const std::string& name, std::optional<std::string>& into, const std::string& description) {
      return added->add_option_function<std::string>(
          name, [&into](const std::string& text) { into = text; }, description);
    };
    add_filter("--id", filter.id, "Only this call")->type_name("ID");
    add_filter("--key", filter.key, "Only the calls of this key")->type_name("KEY");
    add_filter("--task", filter.task, "Only the calls of this task")->type_name("TASK");
  }
  add_dry_run_flag(*cancel.app, cancel.arguments->is_dry_run);
  cancel->add_flag("-y,--yes", cancel.arguments->is_confirmed, "Cancel without asking");
}

} // namespace troupe::command
