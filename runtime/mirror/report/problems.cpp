#include "runtime/mirror/report/problems.hpp"

#include "runtime/metadata/topic_name.hpp"
#include "runtime/mirror/fault_text.hpp"

#include <algorithm>

namespace troupe::mirror {

namespace {

using metadata::mirror_fault;

constexpr std::int64_t round_grace_ms = 60'000;

/// Without --topics, a failover would end the whole link.
std::string topic_command_text(const std::string& action, const topic_status& topic, const link_status& status) {
  std::string pattern;
  for (auto one : topic.name)
    pattern += one == '.' ? std::string{"\\."} : std::string{one};
  return "`troupe link " + action + ' ' + status.link.name + " --topics '" + pattern + "'`";
}

std::string fault_advice(mirror_fault fault, const topic_status& topic, const link_status& status) {
  auto repair = command_text("repair", status);
  auto failover = topic_command_text("failover", topic, status);
  switch (fault) {
  case mirror_fault::diverged:
  case mirror_fault::source_behind:
    return repair + " discards the mirror's extra records" + (topic.can_truncate ? "" : " by copying it again")
           + ", and " + failover + " keeps them";
  case mirror_fault::records_lost:
    return repair + " skips them; raise the source's retention or the link's rate limit";
  case mirror_fault::old_format:
  case mirror_fault::too_large:
    return "delete those records at the source and run " + repair + ", or exclude the topic";
  default:
    return repair + " deletes the mirror and copies it again, and " + failover + " keeps it as it is";
  }
}

/// Partitions of a topic with the same problem share an entry.
void add_partition_problem(problem found, std::int32_t partition, std::vector<problem>& of_topic) {
  auto same = std::ranges::find(of_topic, found.message, &problem::message);
  (same == of_topic.end() ? of_topic.emplace_back(std::move(found)) : *same).partitions.push_back(partition);
}

std::vector<problem> partition_problems(const topic_status& topic, const link_status& status) {
  std::vector<problem> found;
  std::int32_t number = 0;
  for (const auto& partition : topic.partitions) {
    const auto& report = partition.described.report;
    auto add = [&](bool has_failed, std::string message, std::string advice) {
      add_partition_problem({topic.name, {}, has_failed, std::move(message), std::move(advice)}, number, found);
    };
    if (partition.fault() != mirror_fault::none && topic.state == topic_state::failed)
      add(true, fault_text(partition), fault_advice(partition.fault(), topic, status));
    else if (partition.described.leader_id < 0)
      add(false, "the mirror has no leader", "start its brokers; see `troupe status`");
    else if (report && report->differs)
      add(true, report->problem, "if that lasts for 30 s the mirror fails, and the status then names the remedy");
    else if (report && !report->problem.empty() && (!status.link.sync || status.link.sync->is_source_reachable))
      add(false, report->problem, "the link keeps trying");
    ++number;
  }
  return found;
}

bool is_paused_beyond_source(const topic_status& topic, const wire::topic_sync_report& round) {
  return topic.state == topic_state::paused && std::ranges::any_of(round.partitions, wire::is_mirror_longer);
}

std::string topic_advice(const topic_status& topic, const wire::topic_sync_report& round, const link_status& status) {
  if (topic.can_fail_back())
    return command_text("failback", status) + " shows what this cluster must discard to mirror it";
  if (topic.restart)
    return command_text("repair", status) + " replaces the mirror with the new topic, and "
           + topic_command_text("failover", topic, status) + " keeps it";
  if (is_paused_beyond_source(topic, round))
    return (status.link.is_paused ? command_text("resume", status) : topic_command_text("resume", topic, status))
           + " finds where they differ, and discards nothing";
  if (!round.has_failed)
    return "the link keeps trying";
  if (topic.is_mirror && !round.partitions.empty()) // a config, whose remedy is in the message
    return {};
  if (topic.is_mirror)
    return "keep the records with " + topic_command_text("failover", topic, status) + ", or delete the mirror";
  if (topic.name == metadata::schemas_topic_name)
    return {}; // excluding it would hide the problem
  return "see --exclude-topics of " + command_text("alter", status);
}

void add_source_problems(const wire::link_sync_report& round, link_status& into) {
  const auto& source = into.link.settings.source;
  if (round.is_another_cluster) {
    into.problems.push_back({{},
                             {},
                             true,
                             round.problems.empty() ? source + " is another cluster" : round.problems.front(),
                             "correct --source with " + command_text("alter", into) + ", or keep the records with "
                                 + command_text("failover", into)});
  } else if (!round.is_source_reachable) {
    into.problems.push_back({{},
                             {},
                             false,
                             round.problems.empty() ? "cannot reach the source" : round.problems.front(),
                             "check its address and login or, if it is gone, run " + command_text("failover", into)});
  } else {
    for (const auto& message : round.problems)
      into.problems.push_back({{}, {}, false, message, "the link keeps trying"});
  }
}

} // namespace

std::string command_text(std::string_view action, const link_status& status) {
  return "`troupe link " + std::string{action} + ' ' + status.link.name + '`';
}

std::string fault_text(const partition_status& partition) {
  const auto& described = partition.described;
  return explain({partition.fault(), offset{described.fault_from}, offset{described.fault_until}});
}

void add_link_problems(const overview& all, link_status& into) {
  for (const auto& message : all.unreachable)
    into.problems.push_back({{}, {}, false, message, "its partitions are missing from this report"});
  for (const auto& message : all.sick)
    into.problems.push_back({{}, {}, false, message, "see `troupe status`"});
  if (!into.link.sync) {
    if (into.state() == "active")
      into.notes.emplace_back("the link's coordinator has not finished a sync round yet");
    return;
  }
  const auto& round = *into.link.sync;
  into.notes = round.notes;
  if (into.link.is_promoted)
    into.notes.emplace_back("after a promotion or failover, a link copies no new topics; create another link for them");
  if (into.link.is_promoted && std::ranges::none_of(all.topics, [&](const wire::described_mirror& topic) {
        return topic.link == into.link.name && static_cast<topic_state>(topic.state) != topic_state::promoted;
      }))
    return; // the source may have been shut down
  add_source_problems(round, into);
  if (round.age_ms > 2 * into.link.settings.sync_interval_ms + round_grace_ms)
    into.problems.push_back({{},
                             {},
                             false,
                             "the last finished sync round began " + std::to_string(round.age_ms / 1000) + " s ago",
                             "see the log of broker " + std::to_string(into.link.coordinator_id)});
}

problem group_problem(const wire::group_sync_report& group, const link_status& status) {
  return {{},
          {},
          false,
          "group '" + group.name + "': " + (group.problem.empty() ? group.obstacle : group.problem),
          "to go on without the group, add it to --exclude-groups with " + command_text("alter", status)};
}

void add_topic_problems(const topic_status& topic, const wire::topic_sync_report& round, link_status& into) {
  if (topic.has_left_records_behind())
    into.problems.push_back(
        {topic.name,
         {},
         false,
         "the source has " + std::to_string(topic.progress.left_behind)
             + " offset(s) that were not copied before the promotion",
         "stop its producers, and read those records there from each partition's promotion offset"});
  if (topic.state == topic_state::promoted)
    return;
  if (!round.problem.empty() || round.has_failed)
    into.problems.push_back({topic.name,
                             {},
                             round.has_failed || is_paused_beyond_source(topic, round),
                             round.problem,
                             topic_advice(topic, round, into)});
  if (topic.is_mirror)
    std::ranges::move(partition_problems(topic, into), std::back_inserter(into.problems));
}

} // namespace troupe::mirror
