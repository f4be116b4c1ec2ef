#include "cli/topology/actor_wait_command.hpp"

#include "actors/application/actor_wait.hpp"
#include "cli/common/client_command.hpp"
#include "cli/common/json.hpp"

namespace troupe::command {

namespace {

struct actor_wait_arguments {
  connection_arguments connection;
  bool is_json = false;
  std::vector<std::string> names;
  std::int64_t give_up_ms = 600'000;
};

int wait_for_actors(const actor_wait_arguments& arguments, const streams& to, admin_client& admin) {
  const auto stages = await_actors(admin, arguments.names, arguments.give_up_ms);
  if (!stages)
    return report(to, stages.error());
  if (stages->empty())
    to.err << "the cluster has no actors\n";
  for (const auto& name : *stages)
    to.out << (arguments.is_json ? to_line(json{{"name", name}}) : "actor " + name + " has caught up\n");
  return exit_done;
}

} // namespace

void add_actor_wait_command(CLI::App& actor, invocation& chosen) {
  auto added = add_listing_command(
      actor, chosen, "wait",
      "Wait until actors have handled everything that has arrived so far.\n"
      "That includes the actors before them, followed files, open calls and the windows that are due.",
      "  troupe actor wait\n  troupe actor wait daily --give-up 1h\n", wait_for_actors);
  added->add_option("ACTOR", added.arguments->names, "The actors; all if none is named");
  add_duration(*added.app, "--give-up", added.arguments->give_up_ms, "Fail after waiting this long");
}

} // namespace troupe::command
