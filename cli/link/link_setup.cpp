// troupe link create, alter, pause and resume
#include "actors/operations/link/link_change.hpp"
#include "cli/link/link_report.hpp"
#include "cli/topic/discard_prompt.hpp"
#include "runtime/topology/discards.hpp"

namespace troupe::command {

namespace {

int pause_or_resume(const link_arguments& arguments, const streams& to, admin_client& admin, bool is_paused) {
  auto topics = operations::read_link(admin, arguments.link()).and_then([&](const auto& status) {
    return operations::set_link_paused(admin, arguments.link(), status, is_paused, arguments.only_shows);
  });
  if (!topics)
    return report(to, topics.error());
  const std::string verb = is_paused ? "pause" : "resume";
  print_link_result(arguments, to, verb, !arguments.only_shows,
                    (arguments.only_shows ? "would " + verb : verb + 'd') + ' '
                        + link_subject(arguments, topics->size()),
                    {{"topics", *topics}});
  return exit_done;
}

} // namespace

int create_link(const link_arguments& arguments, const streams& to, admin_client& admin) {
  auto done = admin_requests::alter_link(
      admin, metadata::link_action::create,
      {.name = arguments.name, .settings = arguments.settings(), .validate_only = arguments.only_shows});
  if (!done)
    return report(to, done.error());
  print_link_result(arguments, to, "create", !arguments.only_shows,
                    (arguments.only_shows ? "would create " : "created ") + link_subject(arguments, 0));
  const auto first = arguments.only_shows ? mirror::link_status{} : operations::first_round_of(admin, arguments.link());
  report_link_problems(to, first.problems);
  for (const auto& note : first.notes)
    report(to, "note: " + note);
  return exit_done;
}

int reconfigure_link(const link_arguments& arguments, const streams& to, admin_client& admin) {
  if (arguments.edits.empty())
    return report_usage(to, {errc::invalid_argument, "nothing to change: see `troupe link alter --help`"});
  const auto status = operations::read_link(admin, arguments.link());
  if (!status)
    return report(to, status.error());
  const auto settings = arguments.settings(status->link.settings);
  const auto losses =
      topology::discards_of(topology::link_transition{status->link.settings.keeps_deleted, settings.keeps_deleted});
  const discard_prompt prompt{arguments.is_confirmed, arguments.only_shows, arguments.is_json};
  if (!prompt.allows_alteration(to, losses, admin))
    return exit_failed;
  const auto done =
      admin_requests::alter_link(admin, metadata::link_action::alter,
                                 {.name = arguments.name, .settings = settings, .validate_only = arguments.only_shows});
  if (!done)
    return report(to, done.error());
  print_link_result(arguments, to, "alter", !arguments.only_shows,
                    (arguments.only_shows ? "would alter " : "altered ") + link_subject(arguments, 0));
  if (status->link.is_promoted)
    report(to, "note: the link is promoted, so it copies no new topics");
  return exit_done;
}

int pause_link(const link_arguments& arguments, const streams& to, admin_client& admin) {
  return pause_or_resume(arguments, to, admin, true);
}

int resume_link(const link_arguments& arguments, const streams& to, admin_client& admin) {
  return pause_or_resume(arguments, to, admin, false);
}

} // namespace troupe::command
