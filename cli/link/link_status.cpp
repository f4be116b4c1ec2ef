// troupe link list and status
#include "cli/common/text_table.hpp"
#include "cli/link/link_report.hpp"
#include "cli/link/link_watch.hpp"
#include "runtime/mirror/report/problems.hpp"
#include "runtime/mirror/report/promotion.hpp"
#include "runtime/mirror/report/status_json.hpp"

#include <ostream>

namespace troupe::command {

namespace {

std::string link_lag_text(const mirror::copy_progress& progress) {
  return progress.lag ? operations::with_commas(static_cast<std::uint64_t>(*progress.lag)) : "unknown";
}

std::string link_rate_text(std::int64_t bytes_per_second) {
  return operations::bytes_for_people(static_cast<double>(bytes_per_second)) + "/s";
}

std::string link_time_left_text(const mirror::copy_progress& progress) {
  if (!progress.seconds_left)
    return "unknown";
  auto seconds = *progress.seconds_left;
  if (seconds < 120)
    return std::to_string(seconds) + 's';
  return seconds < 7'200 ? std::to_string((seconds + 30) / 60) + 'm' : std::to_string((seconds + 1'800) / 3'600) + 'h';
}

std::string link_progress_text(const mirror::copy_progress& progress) {
  return "lag " + link_lag_text(progress) + ", " + link_rate_text(progress.bytes_per_second) + ", time left "
         + link_time_left_text(progress);
}

std::string link_selection_text(const std::vector<std::string>& included, const std::vector<std::string>& excluded) {
  return (included.empty() ? "none" : CLI::detail::join(included, ", "))
         + (excluded.empty() ? "" : " except " + CLI::detail::join(excluded, ", "));
}

std::string link_heading_text(const mirror::link_status& status) {
  const auto& link = status.link;
  const auto& settings = link.settings;
  text_table table;
  table.row({"Link", link.name + ", " + std::string{status.state()}});
  table.row({"Source", settings.source + ", cluster " + link.source_cluster_id
                           + (link.sync && !link.sync->is_source_reachable ? ", unreachable" : "")});
  if (!settings.source_config.empty())
    table.row({"Source config", settings.source_config});
  table.row({"Topics", link_selection_text(settings.topics, settings.excluded_topics)
                           + (settings.keeps_deleted ? " (deleted records are kept)" : "")});
  table.row({"Groups", link_selection_text(settings.groups, settings.excluded_groups)});
  if (!settings.acl_principals.empty())
    table.row({"ACLs", (status.state() == "active" && link.sync && link.sync->is_source_reachable
                            ? std::to_string(link.sync->acls) + " of "
                            : "")
                           + link_selection_text(settings.acl_principals, {})});
  if (settings.bytes_per_second > 0)
    table.row({"Rate limit", link_rate_text(settings.bytes_per_second)});
  if (!link.is_promoted)
    table.row({"Progress", link_progress_text(status.progress)});
  return table.str();
}

std::string link_status_text(const mirror::link_status& status) {
  text_table topics;
  topics.row({"TOPIC", "STATE", "PARTITIONS", "LAG", "RATE", "TIME LEFT"});
  for (const auto& topic : status.topics) {
    std::vector<std::string> row{topic.name, std::string{name_of(topic.state)},
                                 topic.partitions.empty() ? "" : std::to_string(topic.partitions.size())};
    if (topic.is_mirror)
      row.insert(row.end(), {link_lag_text(topic.progress), link_rate_text(topic.progress.bytes_per_second),
                             link_time_left_text(topic.progress)});
    topics.row(std::move(row));
  }
  text_table groups;
  groups.row({"GROUP", "STATE", "PARTITIONS", "LAG", "CAN MOVE"});
  for (const auto& group : status.groups) {
    auto is_current = status.has_complete_round() && group.report.stale_ms == 0;
    groups.row(
        {group.report.name,
         is_current || group.state != mirror::group_state::synced ? std::string{name_of(group.state)} : "unconfirmed",
         std::to_string(group.report.partitions), operations::with_commas(static_cast<std::uint64_t>(group.report.lag)),
         is_current && group.can_move() ? "yes" : "no"});
  }
  text_table notes;
  for (const auto& note : status.notes)
    notes.row({"Note:", note});
  return link_heading_text(status) + (status.topics.empty() ? "" : '\n' + topics.str())
         + (status.groups.empty() ? "" : '\n' + groups.str()) + (notes.empty() ? "" : '\n' + notes.str());
}

std::vector<mirror::problem> link_group_obstacles(const mirror::link_status& status, const link_arguments& arguments) {
  std::vector<mirror::problem> found;
  for (const auto& group : arguments.groups)
    if (auto obstacle = mirror::group_obstacle(status, group))
      found.push_back(std::move(*obstacle));
  return found;
}

/// Ends early if waiting cannot help. Groups are judged by a new round, since they may have committed a moment ago.
/// A busy source is ahead when a round ends, so the mirrors have until the next one to reach the ends that it has seen.
result<void> await_link_status(link_watch& watch, const link_arguments& arguments) {
  result<void> outcome;
  auto refuse_paused = [&](const std::string& what) {
    outcome = fail(errc::invalid_request, what + " is paused; run " + mirror::command_text("resume", watch.status()));
    return true;
  };
  auto is_decided = [&](const mirror::link_status& now) {
    auto is_paused = [](const mirror::topic_status& topic) {
      return topic.state == mirror::topic_state::paused && !topic.progress.is_caught_up;
    };
    if (now.link.is_paused)
      return refuse_paused("the link");
    auto obstacles = link_group_obstacles(now, arguments);
    if (!arguments.waits || (arguments.groups.empty() ? now.progress.is_caught_up : obstacles.empty())
        || std::ranges::any_of(arguments.groups.empty() ? now.problems : obstacles, &mirror::problem::has_failed))
      return true;
    if (auto paused = std::ranges::find_if(now.topics, is_paused); paused != now.topics.end() && obstacles.empty())
      return refuse_paused(paused->name);
    watch.waits_for(obstacles.empty()
                        ? "waiting for the mirrors: "
                              + (now.problems.empty() ? link_progress_text(now.progress) : now.problems.front().text())
                        : "waiting because " + obstacles.front().message);
    return false;
  };
  auto waited = watch.status().link.is_paused ? result<void>{} : watch.await_round();
  if (waited && !is_decided(watch.status()))
    waited = watch.await(is_decided);
  // An earlier round may have copied the groups' offsets only as far as the mirrors had come.
  const auto& caught_up = watch.status();
  const auto awaits_offsets = arguments.waits && arguments.groups.empty() && !caught_up.link.settings.groups.empty();
  if (waited && outcome && awaits_offsets && !caught_up.has_failed()) {
    watch.waits_for("waiting for the offsets of the groups");
    waited = watch.await_round();
  }
  return waited ? outcome : waited;
}

} // namespace

int list_links(const link_arguments& arguments, const streams& to, admin_client& admin) {
  auto all = admin_requests::describe_links(admin);
  if (!all)
    return report(to, all.error());
  text_table table;
  table.row({"LINK", "STATE", "SOURCE", "TOPICS", "LAG", "RATE", "PROBLEMS"});
  for (const auto& link : all->links) {
    auto status = mirror::status_of(*all, link);
    if (arguments.is_json)
      to.out << to_line(mirror::summary_json(status));
    table.row({link.name, std::string{status.state()}, link.settings.source, std::to_string(status.topics.size()),
               link_lag_text(status.progress), link_rate_text(status.progress.bytes_per_second),
               std::to_string(status.problems.size())});
  }
  if (!arguments.is_json && !all->links.empty())
    to.out << table.str();
  return exit_done;
}

int show_link_status(const link_arguments& arguments, const streams& to, admin_client& admin) {
  mirror::link_status status;
  result<void> waited;
  {
    link_watch watch{admin, arguments, to.err};
    if (auto read = watch.await([](const auto&) { return true; }); !read)
      return report(to, read.error());
    if (arguments.waits || !arguments.groups.empty())
      waited = await_link_status(watch, arguments);
    status = watch.status();
  }
  if (auto selected = operations::check_link_selection(status, arguments.topics); !selected)
    return report(to, selected.error());
  auto obstacles = link_group_obstacles(status, arguments);
  auto has_failed = arguments.groups.empty() ? status.has_failed() : !obstacles.empty();
  std::ranges::move(obstacles, std::back_inserter(status.problems));
  if (arguments.is_json) {
    to.out << to_line(mirror::status_json(status));
  } else {
    to.out << link_status_text(status);
    report_link_problems(to, status.problems);
  }
  if (!waited)
    return report(to, waited.error());
  return has_failed ? exit_failed : exit_done;
}

} // namespace troupe::command
