// troupe link create, alter, pause and resume
#include "cli/link/link_report.hpp"
#include "cli/link/link_watch.hpp"

namespace troupe::command {

namespace {

constexpr std::int64_t first_round_within_ms = 5'000;

/// A pattern that matches nothing and a topic that exists here already are best noticed at once.
void report_first_round(link_arguments arguments, const streams& to, admin_client& admin) {
  arguments.give_up_ms = first_round_within_ms;
  link_watch watch{admin, arguments, to.err};
  if (!watch.await([](const links::link_status& now) { return now.link.sync.has_value(); }))
    return;
  auto problems = watch.status().problems;
  std::erase_if(problems, [](const links::problem& one) { return !one.has_failed; });
  report_link_problems(to, problems);
  for (const auto& note : watch.status().notes)
    report(to, "note: " + note);
}

int set_link_paused(const link_arguments& arguments, const streams& to, admin_client& admin, bool is_paused) {
  auto status = read_link(admin, arguments);
  if (!status)
    return report(to, status.error());
  std::vector<std::string> topics;
  for (const auto& topic : status->topics)
    if (topic.is_mirror)
      topics.push_back(topic.name);
  if (topics.empty() && (!arguments.topics.empty() || status->link.is_promoted))
    return report(to, "none of the topics is a mirror; see `troupe link status " + arguments.name + '`');
  auto done = alter_link(admin, is_paused ? metadata::link_action::pause : metadata::link_action::resume,
                         {.name = arguments.name, .topics = arguments.topics.empty() ? arguments.topics : topics});
  if (!done)
    return report(to, done.error());
  print_link_result(arguments, to, is_paused ? "pause" : "resume", true,
                    (is_paused ? "paused " : "resumed ") + link_subject(arguments, topics.size()),
                    {{"topics", topics}});
  return exit_done;
}

} // namespace

int create_link(const link_arguments& arguments, const streams& to, admin_client& admin) {
  auto done =
      alter_link(admin, metadata::link_action::create,
                 {.name = arguments.name, .settings = arguments.settings(), .validate_only = arguments.only_shows});
  if (!done)
    return report(to, done.error());
  print_link_result(arguments, to, "create", !arguments.only_shows,
                    (arguments.only_shows ? "would create " : "created ") + link_subject(arguments, 0));
  if (!arguments.only_shows)
    report_first_round(arguments, to, admin);
  return exit_done;
}

int reconfigure_link(const link_arguments& arguments, const streams& to, admin_client& admin) {
  if (arguments.edits.empty())
    return report_usage(to, {errc::invalid_argument, "nothing to change: see `troupe link alter --help`"});
  auto is_promoted = false;
  auto done = read_link(admin, arguments).and_then([&](const links::link_status& status) {
    is_promoted = status.link.is_promoted;
    return alter_link(admin, metadata::link_action::alter,
                      {.name = arguments.name,
                       .settings = arguments.settings(status.link.settings),
                       .validate_only = arguments.only_shows});
  });
  if (!done)
    return report(to, done.error());
  print_link_result(arguments, to, "alter", !arguments.only_shows,
                    (arguments.only_shows ? "would alter " : "altered ") + link_subject(arguments, 0));
  if (is_promoted)
    report(to, "note: the link is promoted, so it copies no new topics");
  return exit_done;
}

int pause_link(const link_arguments& arguments, const streams& to, admin_client& admin) {
  return set_link_paused(arguments, to, admin, true);
}

int resume_link(const link_arguments& arguments, const streams& to, admin_client& admin) {
  return set_link_paused(arguments, to, admin, false);
}

} // namespace troupe::command
