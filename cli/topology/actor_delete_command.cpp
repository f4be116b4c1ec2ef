#include "cli/topology/actor_delete_command.hpp"

#include "actors/operations/actor/actor_deletion.hpp"
#include "actors/operations/actor_traits.hpp"
#include "cli/common/client_command.hpp"
#include "cli/common/confirmation.hpp"
#include "cli/common/json.hpp"

namespace troupe::command {

namespace {

struct actor_delete_arguments {
  connection_arguments connection;
  bool is_json = false;
  bool is_dry_run = false;
  bool is_confirmed = false;
  bool deletes_state = false;
  bool is_forced = false;
  std::string name;
};

std::vector<std::string> deletion_notes(const operations::actor_deletion& plan) {
  std::vector<std::string> notes{"if a topology file or the Helm chart's `topology` declares it, remove it there, or "
                                 "the next `troupe apply` or `helm upgrade` creates it again"};
  if (!plan.deletes_state)
    notes.emplace_back("a new actor of this name continues with what is kept, until the offsets expire after "
                       "offsets_retention_minutes; --delete-state deletes it all");
  for (const auto& topic : plan.unowned_topics)
    notes.push_back("topic '" + topic + "' is left alone, because it does not belong to the actor");
  return notes;
}

void show_deletion_plan(const streams& to, const operations::actor_deletion& plan, const handler_traits& traits) {
  const std::string verb = plan.deletes_state ? "delete" : "keep";
  const std::string mark = plan.deletes_state ? "  [DISCARDS DATA]" : "";
  to.out << "delete actor " << plan.actor.name << '\n';
  if (traits.retires)
    to.out << "  " << (traits.deletion_note.empty() ? "it calls retire() first" : traits.deletion_note)
           << (plan.is_forced ? "; if that fails, it is deleted anyway  [DISCARDS DATA]" : "") << '\n';
  for (const auto& group : plan.groups)
    to.out << verb << " group " << group << mark << '\n';
  for (const auto& topic : plan.topics)
    to.out << verb << " topic " << topic << mark << '\n';
  to.out << "Its inputs, outputs and dead_letter_topic stay, and so do its ACLs unless grant_acls has created them."
         << std::endl;
  for (const auto& note : deletion_notes(plan))
    to.err << "note: " << note << '\n';
}

int delete_one_actor(const actor_delete_arguments& arguments, const streams& to, admin_client& admin) {
  const plan_subjects subjects{admin, {}, {arguments.name}};
  auto plan = operations::plan_actor_deletion(admin, arguments.name, arguments.deletes_state);
  if (!plan)
    return report(to, plan.error());
  plan->is_forced = arguments.is_forced;
  if (!arguments.is_json)
    show_deletion_plan(to, *plan, operations::read_traits(admin, plan->actor));
  if (!arguments.is_dry_run && !arguments.is_confirmed
      && !ask_for_yes(to, admin, "Type yes to delete actor '" + arguments.name + "': "))
    return report(to, "nothing was changed: confirm the deletion on a terminal or with --yes");
  if (auto same = subjects.check_unchanged(); !same)
    return report(to, same.error());
  const auto left_behind =
      arguments.is_dry_run ? operations::check_may_delete_actor(admin, *plan).transform([] { return std::string{}; })
                           : operations::run_actor_deletion(admin, *plan);
  if (!left_behind)
    return report(to, left_behind.error());
  if (!left_behind->empty())
    to.err << "warning: " << *left_behind << '\n';
  if (arguments.is_json)
    to.out << to_line(json{{"name", arguments.name},
                           {"groups", plan->groups},
                           {"topics", plan->topics},
                           {"deletes_state", plan->deletes_state},
                           {"notes", deletion_notes(*plan)},
                           {"changed", !arguments.is_dry_run}});
  else if (!arguments.is_dry_run)
    to.out << "actor " << arguments.name << ": deleted\n";
  return exit_done;
}

} // namespace

void add_actor_delete_command(CLI::App& actor, invocation& chosen) {
  auto added = add_listing_command(
      actor, chosen, "delete",
      "Delete an actor, and keep its state and offsets unless told otherwise.\n"
      "It shows its plan and asks first.",
      "  troupe actor delete counter\n  troupe actor delete counter --delete-state --yes\n", delete_one_actor);
  added->add_option("ACTOR", added.arguments->name, "The name of the actor")->required();
  added->add_flag("--delete-state", added.arguments->deletes_state,
                  "Also delete its offsets and the topics that it owns");
  added->add_flag("--force", added.arguments->is_forced,
                  "Delete it even if it cannot finish its work outside the cluster, such as dropping a slot");
  added->add_flag("-y,--yes", added.arguments->is_confirmed, "Delete it without asking");
  add_dry_run_flag(*added.app, added.arguments->is_dry_run);
}

} // namespace troupe::command
