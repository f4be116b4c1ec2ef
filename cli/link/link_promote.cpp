// troupe link promote
#include "actors/operations/link/link_closing.hpp"
#include "cli/link/link_report.hpp"
#include "cli/link/link_watch.hpp"
#include "runtime/mirror/report/losses.hpp"
#include "runtime/mirror/report/status_json.hpp"

namespace troupe::command {

namespace {

std::string promotion_text(const link_arguments& arguments, std::size_t topics, bool was_promoted) {
  if (was_promoted)
    return (arguments.topics.empty() ? "the" : "these") + (" topics of link '" + arguments.name)
           + "' are already writable; nothing was changed";
  return (arguments.only_shows ? "would promote " : "promoted ") + link_subject(arguments, topics);
}

int report_promotion(const link_arguments& arguments, const streams& to, const mirror::link_status& after,
                     const std::vector<std::string>& topics, bool was_promoted) {
  auto problems = after.problems;
  std::erase_if(problems, [](const mirror::problem& one) { return one.topic.empty(); });
  for (const auto& group : after.groups)
    if (arguments.topics.empty() && group.state == mirror::group_state::active_at_source)
      problems.push_back({{},
                          {},
                          false,
                          "group '" + group.report.name + "' still has members at the source",
                          "their commits are no longer copied"});
  print_link_result(
      arguments, to, "promote", true, promotion_text(arguments, topics.size(), was_promoted),
      {{"topics", topics}, {"left_behind", after.progress.left_behind}, {"problems", mirror::problems_json(problems)}});
  report_link_problems(to, problems);
  return after.progress.left_behind > 0 ? exit_failed : exit_done;
}

} // namespace

int promote_link(const link_arguments& arguments, const streams& to, admin_client& admin) {
  std::optional<link_watch> watch{std::in_place, admin, arguments, to.err};
  auto plan = operations::plan_promotion(admin, arguments.link(), *watch, arguments.only_shows);
  watch.emplace(admin, arguments, to.err);
  if (!plan)
    return report(to, plan.error());
  const auto& [topics, obstacles, notes, was_promoted] = *plan;
  for (const auto& note : notes)
    report(to, "note: " + note);
  if (obstacles.empty() && arguments.only_shows)
    if (auto valid = operations::request_closing(admin, arguments.link(), metadata::link_action::promote, topics, true);
        !valid)
      return report(to, valid.error());
  if (!obstacles.empty() || arguments.only_shows) {
    print_link_result(arguments, to, "promote", false,
                      obstacles.empty() ? promotion_text(arguments, topics.size(), was_promoted) : "",
                      {{"topics", topics}, {"problems", mirror::problems_json(obstacles)}});
    report_link_problems(to, obstacles);
    return obstacles.empty() ? exit_done : report(to, "nothing was promoted");
  }
  auto closed = operations::close_mirrors(admin, arguments.link(), metadata::link_action::promote, topics, *watch);
  if (!closed)
    return report(to, closed.error());
  watch->waits_for("waiting to see whether the source has more records");
  auto round = watch->await_round();
  auto after = watch->status();
  watch.reset();
  if (!round || !after.has_complete_round())
    report(to, "the source could not be checked for records that were written during the promotion");
  return report_promotion(arguments, to, after, topics, was_promoted);
}

} // namespace troupe::command
