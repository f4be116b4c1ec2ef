#include "cli/topology/close_windows_command.hpp"

#include "actors/admin_client/actor_admin.hpp"
#include "actors/admin_client/group_commits.hpp"
#include "actors/admin_client/poll_timer.hpp"
#include "actors/application/actor_wait.hpp"
#include "actors/application/actor_windows.hpp"
#include "actors/operations/moment.hpp"
#include "actors/operations/permission_check.hpp"
#include "cli/common/client_command.hpp"
#include "cli/common/offsets.hpp"
#include "cli/topic/discard_prompt.hpp"
#include "runtime/worker/commit/input_mark.hpp"

namespace troupe::command {

namespace {

struct close_windows_arguments {
  connection_arguments connection;
  bool is_json = false;
  bool is_dry_run = false;
  bool is_confirmed = false;
  std::vector<std::string> names;
  std::int64_t until_ms = INT64_MAX;
  std::int64_t give_up_ms = 600'000;
};

result<void> check_can_close_windows(admin_client& admin, const std::string& name) {
  auto actor = admin_requests::find_actor(admin, name);
  if (!actor)
    return fail(std::move(actor));
  if (actor->is_queue() || actor->inputs.empty())
    return fail(errc::invalid_argument, "actor '" + name + "' has no windows, because it reads no stream");
  if (actor->paused)
    return fail(errc::invalid_argument, "actor '" + name + "' is paused: run `troupe actor resume " + name + "` first");
  return {};
}

result<void> close_windows_and_wait(admin_client& admin, const std::string& name,
                                    const close_windows_arguments& arguments) {
  constexpr std::int64_t poll_interval_ms = 100;
  if (auto requested = application_support::close_windows(admin, name, arguments.until_ms); !requested)
    return requested;
  for (const poll_timer timer{&admin, arguments.give_up_ms}; timer.pause(poll_interval_ms);)
    if (!application_support::is_closing_windows(admin, name).value_or(true))
      return {};
  return fail(errc::busy,
              "actor '" + name
                  + "' is still waiting for its input, and closes its windows afterwards; see `troupe actor describe "
                  + name + "`");
}

/// Whether the next window to close, at any instance, has a start of which `is_wanted` holds.
bool has_window(admin_client& admin, const std::string& name, const std::function<bool(std::int64_t)>& is_wanted) {
  return std::ranges::any_of(fetch_group_commits(admin, name, false).value_or(client::offset_map{}),
                             [&](const auto& commit) {
                               const auto window = worker::parse_input_mark(commit.second.metadata).time.next_window;
                               return window && is_wanted(window->start.value());
                             });
}

void note_future_windows(const streams& to, admin_client& admin, const std::string& name) {
  auto is_ahead = [&](std::int64_t start_ms) { return start_ms > operations::wall_time(admin).value(); };
  if (has_window(admin, name, is_ahead))
    to.err << "actor " << name << " has windows that begin after the present time, which stay open; --until closes "
           << "them too, and all records before that time are then late\n";
}

int close_actor_windows(const close_windows_arguments& arguments, const streams& to, admin_client& admin) {
  for (const auto& name : arguments.names)
    if (auto possible = check_can_close_windows(admin, name); !possible)
      return report(to, possible.error());
  const auto actors = admin_requests::list_actors(admin);
  if (!actors)
    return report(to, actors.error());
  auto is_open = [&](std::int64_t start_ms) { return start_ms < arguments.until_ms; };
  std::vector<std::string> stages;
  for (const auto& name : application_support::with_upstream(*actors, arguments.names))
    if (std::ranges::count(arguments.names, name) > 0)
      stages.push_back(name);
    else if (has_window(admin, name, is_open))
      to.err << "warning: the earlier stage " << name
             << " has open windows, whose results may be late unless you close them too\n";
  auto discards = [] {
    return operations::discard_list{"Records that arrive later for the closed windows are not counted."};
  };
  if (!discard_prompt{arguments.is_confirmed, arguments.is_dry_run, arguments.is_json}.allows(to, discards, &admin))
    return exit_failed;
  for (const auto& name : stages) {
    const auto done = arguments.is_dry_run
                          ? operations::check_may_change_actor(admin, operations::actor_change::skip, name)
                          : close_windows_and_wait(admin, name, arguments);
    if (!done)
      return report(to, done.error());
    if (arguments.is_json)
      to.out << to_line(json{{"name", name}, {"changed", !arguments.is_dry_run}});
    else
      to.out << "actor " << name << (arguments.is_dry_run ? ": would close" : ": closed") << " its windows\n";
    if (!arguments.is_dry_run && arguments.until_ms == INT64_MAX)
      note_future_windows(to, admin, name);
  }
  return exit_done;
}

} // namespace

void add_close_windows_command(CLI::App& actor, invocation& chosen) {
  auto added = add_listing_command(
      actor, chosen, "close-windows",
      "Close the open windows of actors, as after an import.\n"
      "Each actor is paused for a moment, handles the records that have arrived, and sends its results.",
      "  troupe actor close-windows daily weekly\n  troupe actor close-windows daily --until @2026-02-01T00:00:00Z\n",
      close_actor_windows);
  auto& arguments = *added.arguments;
  added->add_option("ACTOR", arguments.names, "The actors, in any order")->required();
  auto set_until = [&arguments](const std::string& text) {
    const auto until = operations::parse_start(text);
    if (!until || until->where != admin_requests::start_point::kind::at_time)
      throw CLI::ValidationError("--until", "'" + text + "' is not a time such as @2026-01-31T12:00:00Z or @-1h");
    arguments.until_ms = until->number;
  };
  added
      ->add_option_function<std::string>("--until", set_until,
                                         "The windows that end by this time; by default those that have begun")
      ->type_name("@TIME");
  add_duration(*added.app, "--give-up", arguments.give_up_ms, "Stop waiting for an actor after this time");
  add_dry_run_flag(*added.app, arguments.is_dry_run);
  add_discard_confirmation(*added.app, arguments.is_confirmed);
}

} // namespace troupe::command
