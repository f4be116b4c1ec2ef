#include "runtime/mirror/report/promotion.hpp"

#include "runtime/metadata/link_settings.hpp"
#include "runtime/mirror/group_plan.hpp"
#include "runtime/mirror/report/problems.hpp"

#include <algorithm>

namespace troupe::mirror {

namespace {

void add_end_obstacles(const topic_status* before, const topic_status& topic, std::vector<problem>& into) {
  problem unknown{topic.name, {}, false, "the end offsets are not known yet"};
  problem written{topic.name, {}, false, "producers are still writing at the source", "stop them"};
  problem open{topic.name, {}, false, "a transaction is open at the source", "commit or abort it"};
  problem unchecked{topic.name, {}, false, "the mirror's last records have not been compared with the source's yet"};
  problem behind{topic.name};
  std::int64_t lag = 0;
  auto is_known = [](const wire::partition_ends& ends) {
    return std::min({ends.source_end, ends.source_stable, ends.local_end}) >= 0;
  };
  for (std::size_t i = 0; i < topic.partitions.size(); ++i) {
    const auto& now = topic.partitions[i].round;
    auto then = before && i < before->partitions.size() ? before->partitions[i].round : wire::partition_ends{};
    auto number = static_cast<std::int32_t>(i);
    // The mirror's end is read last, so it may be ahead while the source grows.
    if (!is_known(then) || !is_known(now) || (now.local_end > now.source_end && now.source_end <= then.source_end)) {
      unknown.partitions.push_back(number);
    } else if (now.source_end != then.source_end) {
      written.partitions.push_back(number);
    } else if (now.source_stable != now.source_end) {
      open.partitions.push_back(number);
    } else if (now.local_end < now.source_end) {
      behind.partitions.push_back(number);
      lag += now.source_end - now.local_end;
    } else if (topic.partitions[i].is_in_doubt()) {
      unchecked.partitions.push_back(number);
    }
  }
  behind.message = "the mirror lags by " + std::to_string(lag) + " offset(s)";
  auto count_before = into.size();
  for (const auto& one : {unknown, written, open, behind, unchecked})
    if (!one.partitions.empty())
      into.push_back(one);
  if (into.size() == count_before && !topic.progress.is_caught_up)
    into.push_back({topic.name, {}, false, "the source has more partitions than the mirror"});
}

void add_reported_obstacles(const link_status& status, const std::string& topic, std::vector<problem>& into) {
  auto count_before = into.size();
  std::ranges::copy_if(status.problems, std::back_inserter(into),
                       [&](const problem& one) { return one.topic == topic; });
  if (into.size() == count_before)
    into.push_back(
        {topic, {}, false, topic.empty() ? "the sync round was incomplete" : "the mirror does not exist yet"});
}

void add_group_obstacles(const link_status& status, std::vector<problem>& into) {
  for (const auto& group : status.groups) {
    auto is_obstructed = [&](const topic_status& topic) {
      return topic.is_mirror && obstructs(group.report, topic.name);
    };
    // A broker of 0.3.0 reports only problems.
    if (std::ranges::any_of(status.topics, is_obstructed)
        || (group.state == group_state::failed && group.report.obstacle.empty()))
      into.emplace_back(group_problem(group.report, status)).has_failed = group.report.needs_operator;
  }
}

std::string incomplete_round_cause(const link_status& status) {
  const auto& round = status.link.sync;
  return !round                        ? "the link has not finished a sync round yet"
         : !round->is_source_reachable ? "the source is unreachable"
         : round->is_another_cluster   ? "another cluster answers at the source's address"
                                       : "the last sync round was incomplete";
}

} // namespace

std::vector<problem> promotion_obstacles(const link_status& first, const link_status& second) {
  std::vector<problem> found;
  if (second.link.is_paused)
    return {{{}, {}, true, "the link is paused", "run " + command_text("resume", second)}};
  if (!first.has_complete_round() || !second.has_complete_round()) {
    add_reported_obstacles(second.has_complete_round() ? first : second, {}, found);
    return found;
  }
  if (second.topics.empty() && !second.link.is_promoted)
    return {{{}, {}, true, "the link has no topics", "change --topics with " + command_text("alter", second)}};
  for (const auto& topic : second.topics) {
    auto before = std::ranges::lower_bound(first.topics, topic.name, {}, &topic_status::name);
    auto differs = [&](const problem& one) { return one.topic == topic.name && one.has_failed; };
    if (topic.state == topic_state::mirroring && std::ranges::none_of(second.problems, differs))
      add_end_obstacles(before != first.topics.end() && before->name == topic.name ? &*before : nullptr, topic, found);
    else if (topic.state == topic_state::paused)
      found.push_back({topic.name, {}, true, "the mirror is paused", "run " + command_text("resume", second)});
    else if (topic.state == topic_state::mirroring || topic.state >= topic_state::failed)
      add_reported_obstacles(second, topic.name, found);
  }
  add_group_obstacles(second, found);
  return found;
}

std::optional<problem> group_obstacle(const link_status& status, const std::string& group) {
  auto about = [&](bool has_failed, const std::string& message, std::string advice = {}) {
    return problem{{}, {}, has_failed, "group '" + group + "' " + message, std::move(advice)};
  };
  const auto& settings = status.link.settings;
  if (!metadata::name_filter{settings.groups, settings.excluded_groups}.matches(group))
    return about(true, "is not selected by the link", "change --groups with " + command_text("alter", status));
  auto promoted = std::ranges::count(status.topics, topic_state::promoted, &topic_status::state);
  if (promoted > 0 && promoted == std::ssize(status.topics))
    return std::nullopt;
  if (!status.has_complete_round())
    return about(false, "cannot be confirmed as synced, because " + incomplete_round_cause(status));
  auto found = std::ranges::find(status.groups, group, [](const group_status& one) { return one.report.name; });
  if (found == status.groups.end())
    return about(status.progress.is_caught_up, std::string{"has no offsets at the source for the link's "}
                                                   + (promoted > 0 ? "topics that are not promoted yet" : "topics"));
  if (found->report.stale_ms > 0)
    return about(false, "cannot be read at the source");
  if (found->can_move())
    return std::nullopt;
  if (found->report.is_active_at_source)
    return about(false, "has members at the source", "stop them");
  if (found->state == group_state::failed)
    return about(found->report.needs_operator, "cannot be synced: " + found->report.problem);
  if (found->state == group_state::syncing && !found->report.obstacle.empty())
    return about(false, "is not synced yet: " + found->report.obstacle);
  auto behind = "is " + std::to_string(found->report.lag) + " offset(s) behind its position at the source";
  if (found->state == group_state::moved)
    return about(true, "has run here, and " + behind,
                 "stop it and delete it here with `troupe group delete`, so that its offsets are copied again");
  return about(false, found->report.lag > 0 ? behind : "has other offsets here than at the source");
}

} // namespace troupe::mirror
