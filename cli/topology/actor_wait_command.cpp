#include "cli/topology/actor_wait_command.hpp"

#include "actors/application/actor_wait.hpp"
#include "actors/operations/actor_obstacles.hpp"
#include "actors/operations/moment.hpp"
#include "cli/common/client_command.hpp"
#include "cli/common/json.hpp"
#include "runtime/worker/failures/diagnostic.hpp"

namespace troupe::command {

namespace {

struct actor_wait_arguments {
  connection_arguments connection;
  bool is_json = false;
  std::vector<std::string> names;
  std::int64_t give_up_ms = 600'000;
  std::function<bool()> gives_up_at_timeout; ///< once the command line is parsed
};

/// Names the problems that the wait goes on through, because they may end without an operator.
class obstacle_reporter {
public:
  obstacle_reporter(const streams& to, const admin_client& admin)
      : to_(to), impatient_(admin.access(), {.timeout_ms = interval_ms}) {}

  void check(const metadata::actor_definition& actor) {
    if (operations::monotonic_ms() < due_ms_)
      return;
    if (const auto workers = admin_requests::list_workers(impatient_).transform(worker::with_record_text)) {
      auto found = operations::actor_obstacles(actor, *workers, operations::describe_full_disks(impatient_));
      if (auto hold = operations::describe_restore_hold(impatient_, actor); !hold.empty())
        found.push_back(std::move(hold));
      for (const auto& one : found)
        if (std::ranges::count(reported_, one) == 0)
          report(to_, "still waiting: " + one);
      if (!found.empty())
        reported_ = found;
    }
    due_ms_ = operations::monotonic_ms() + interval_ms;
  }

private:
  static constexpr std::int64_t interval_ms = 2'000;

  const streams& to_;
  admin_client impatient_;
  std::int64_t due_ms_ = operations::monotonic_ms() + interval_ms;
  std::vector<std::string> reported_;
};

int wait_for_actors(const actor_wait_arguments& arguments, const streams& to, admin_client& admin) {
  obstacle_reporter obstacles{to, admin};
  const auto give_up_ms = arguments.gives_up_at_timeout() ? arguments.connection.timeout_ms : arguments.give_up_ms;
  std::set<std::string> with_open_windows;
  const auto stages = application_support::await_actors(
      admin, arguments.names, give_up_ms,
      {.is_waiting = [&](const auto& actor) { obstacles.check(actor); },
       .awaits_newer_record = [&](const std::string& name) { with_open_windows.insert(name); }});
  if (!stages)
    return report(to, stages.error());
  if (stages->empty())
    to.err << "the cluster has no actors\n";
  for (const auto& name : *stages)
    to.out << (arguments.is_json ? to_line(json{{"name", name}}) : "actor " + name + " has caught up\n");
  for (const auto& name : with_open_windows)
    to.err << "actor " << name
           << " has windows of old records that stay open until a newer record arrives; if the import "
           << "is complete, run `troupe actor close-windows " << name << "`\n";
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
  const auto* give_up = add_duration(*added.app, "--give-up", added.arguments->give_up_ms,
                                     "Fail after waiting this long; defaults to --timeout if that is given");
  const auto* timeout = added.app->get_option("--timeout");
  added.arguments->gives_up_at_timeout = [give_up, timeout] { return give_up->empty() && !timeout->empty(); };
}

} // namespace troupe::command
