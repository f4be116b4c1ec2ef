#include "cli/topology/actor_adopt_command.hpp"

#include "actors/operations/actor/owned_topics.hpp"
#include "cli/common/client_command.hpp"
#include "cli/common/confirmation.hpp"
#include "cli/common/json.hpp"

namespace troupe::command {

namespace {

struct actor_adopt_arguments {
  connection_arguments connection;
  bool is_json = false;
  bool is_dry_run = false;
  bool is_confirmed = false;
  std::string name;
  std::string topic;
};

int adopt_one_topic(const actor_adopt_arguments& arguments, const streams& to, admin_client& admin) {
  const auto plan = operations::plan_topic_adoption(admin, arguments.name, arguments.topic);
  if (!plan)
    return report(to, plan.error());
  const auto changes = !plan->is_owned && !arguments.is_dry_run;
  const auto effect = "actor '" + arguments.name + "' will write to topic '" + arguments.topic
                      + "', and a reset of the actor deletes all of its records";
  if (changes && !arguments.is_confirmed && !ask_for_yes(to, admin, "Warning: " + effect + ". Type yes to continue: "))
    return report(to, "nothing was changed: " + effect + "; confirm it on a terminal or with --yes");
  if (const auto done = changes ? operations::adopt_topic(admin, *plan) : result<void>{}; !done)
    return report(to, done.error());
  const std::string role{metadata::role_name(plan->role)};
  if (arguments.is_json) {
    to.out << to_line(json{{"name", arguments.name}, {"topic", arguments.topic}, {"role", role}, {"changed", changes}});
    return exit_done;
  }
  const auto* verb = changes ? "adopted" : "would adopt";
  to.out << "actor " << arguments.name << ": " << (plan->is_owned ? "already owns" : verb) << " topic "
         << arguments.topic << '\n';
  return exit_done;
}

} // namespace

void add_actor_adopt_command(CLI::App& actor, invocation& chosen) {
  auto added = add_listing_command(
      actor, chosen, "adopt",
      "Hand an existing topic over to an actor, as its changelog, repartition topic or replay topic.\n"
      "The actor takes its records as its own, and a reset deletes them.",
      "  troupe actor adopt counter counter-changelog\n", adopt_one_topic);
  added->add_option("ACTOR", added.arguments->name, "The name of the actor")->required();
  added->add_option("TOPIC", added.arguments->topic, "ACTOR-changelog, ACTOR-repartition or ACTOR-replay")->required();
  added->add_flag("-y,--yes", added.arguments->is_confirmed, "Hand it over without asking");
  add_dry_run_flag(*added.app, added.arguments->is_dry_run);
}

} // namespace troupe::command
