#include "cli/topology/selective_reset_command.hpp"

#include "actors/operations/actor/selective_reset.hpp"
#include "cli/common/confirmation.hpp"
#include "cli/common/json.hpp"
#include "cli/common/offsets.hpp"
#include "cli/common/replay_arguments.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"

namespace troupe::command {

namespace {

result<operations::reset_selection> read_reset_selection(const selection_arguments& given, const streams& to) {
  operations::reset_selection selection{
      .keys = {given.keys.begin(), given.keys.end()},
      .conditions = given.conditions,
      .takes_whole_keys = given.takes_whole_keys,
      .allows_gaps = given.allows_gaps,
      .forgotten_stores = {given.forgotten_stores.begin(), given.forgotten_stores.end()},
      .left_stores = {given.left_stores.begin(), given.left_stores.end()}};
  for (const auto& [text, bound] :
       {std::pair{&given.from, &selection.from}, std::pair{&given.until, &selection.until}}) {
    if (!*text)
      continue;
    auto point = read_start(to, **text);
    if (!point)
      return fail(std::move(point));
    *bound = *point;
  }
  if (selection.is_empty())
    return fail(errc::invalid_argument, "select the inputs with --key, --where, --from or --until");
  return selection;
}

std::string reset_count(std::size_t count, const std::string& one, const std::string& several) {
  return std::to_string(count) + ' ' + (count == 1 ? one : several);
}

std::string describe_selective_reset(const operations::selective_reset& plan, bool is_done) {
  const auto subject = "actor " + plan.actor.name + ": ";
  const auto keys = reset_count(plan.keys, "key", "keys");
  std::string text;
  if (plan.has_state)
    text += subject + (is_done ? "forgot " : "would forget ") + reset_count(plan.entries, "entry", "entries") + " and "
            + reset_count(plan.timers, "timer", "timers") + " of " + keys + '\n';
  text += subject + (is_done ? "will handle " : "would handle ") + reset_count(plan.inputs->size(), "input", "inputs")
          + " of " + keys + " again\n";
  if (!plan.actor.outputs.empty())
    text += "topics that get outputs a second time: " + strings::join(plan.actor.outputs, ", ") + '\n';
  if (!plan.receivers.empty())
    text += "actors that get them: "
            + strings::join(plan.receivers, ", ",
                            [](const auto& one) { return one.name + " (" + printable(one.type) + ')'; })
            + '\n';
  return text;
}

void show_selective_reset(const selective_reset_request& request, const streams& to,
                          const operations::selective_reset& plan) {
  if (!request.is_json) {
    to.out << describe_selective_reset(plan, !request.is_dry_run);
    return;
  }
  auto receivers = json::array();
  for (const auto& one : plan.receivers)
    receivers.push_back({{"name", one.name}, {"type", one.type}});
  to.out << to_line(json{{"name", plan.actor.name},
                         {"keys", plan.keys},
                         {"records", plan.inputs->size()},
                         {"entries", plan.entries},
                         {"timers", plan.timers},
                         {"outputs", plan.actor.outputs},
                         {"receivers", receivers},
                         {"warnings", plan.warnings},
                         {"changed", !request.is_dry_run}});
}

} // namespace

void selection_arguments::add_to(CLI::App& reset, const std::vector<CLI::Option*>& of_whole_reset) {
  auto add_list = [&reset](const char* name, std::vector<std::string>& values, const char* type, const char* help) {
    return reset.add_option(name, values, help)->type_name(type)->allow_extra_args(false);
  };
  const std::array added{
      add_list("--key", keys, "KEY",
               "Only this key: forget its state and timers, and handle its inputs again; may be repeated"),
      add_list("--where", conditions, "CONDITION",
               "Only JSON inputs with such a field, as in 'total>100'; may be repeated")
          ->check(condition_problem),
      reset.add_option("--from", from, "Only inputs from this position on; written like --to")->type_name("WHERE"),
      reset.add_option("--until", until, "Only inputs before this position")->type_name("WHERE"),
      reset.add_flag(
          "--whole-keys", takes_whole_keys,
          "For an actor with state: reset each key that has an input which --where, --from and --until select"),
      reset.add_flag("--allow-gaps", allows_gaps, "Also reset keys whose earlier inputs may be gone"),
      add_list("--forget", forgotten_stores, "STORE",
               "A named store whose keys are those of the records; may be repeated"),
      add_list("--leave", left_stores, "STORE", "A named store that stays as it is; may be repeated")};
  for (auto* option : added)
    for (auto* other : of_whole_reset)
      option->excludes(other);
}

int reset_actor_selection(const selective_reset_request& request, const streams& to, admin_client& admin) {
  auto selection = read_reset_selection(request.selection, to);
  if (!selection)
    return report_usage(to, selection.error());
  auto plan = operations::plan_selective_reset(admin, request.name, std::move(*selection));
  if (auto allowed = plan.and_then([&](const auto& found) { return check_may_reset_selection(admin, found); });
      !allowed)
    return report(to, allowed.error());
  for (const auto& warning : plan->warnings)
    to.err << "warning: " << warning << '\n';
  if (!request.is_dry_run && !request.is_confirmed) {
    to.err << describe_selective_reset(*plan, false);
    if (!ask_for_yes(to, admin, "Type yes to continue: "))
      return report(to, "nothing was changed: confirm the reset on a terminal or with --yes");
  }
  using enum operations::newer_inputs;
  if (!request.is_dry_run)
    plan = operations::run_selective_reset(admin, std::move(*plan), request.is_confirmed ? include : refuse);
  if (!plan)
    return report(to, plan.error());
  show_selective_reset(request, to, *plan);
  if (!request.is_dry_run && admin_requests::find_actor(admin, plan->actor.name).value_or(plan->actor).paused)
    to.err << "note: the actor stays paused until `troupe actor resume " << plan->actor.name << "`\n";
  return exit_done;
}

} // namespace troupe::command
