#include "runtime/mirror/report/status.hpp"

#include "runtime/metadata/link_settings.hpp"
#include "runtime/mirror/fault_text.hpp"
#include "runtime/mirror/group_plan.hpp"
#include "runtime/mirror/report/problems.hpp"

#include <algorithm>
#include <array>

namespace troupe::mirror {

namespace {

/// A newer broker may report a value that this release does not know.
template <std::size_t Size>
std::string_view name_at(const std::array<const char*, Size>& names, auto value) {
  auto index = static_cast<std::size_t>(value);
  return index < Size ? names[index] : "unknown";
}

std::string abridged(const std::vector<std::string>& names, const char* separator) {
  constexpr std::size_t shown_max = 8;
  std::string text;
  for (std::size_t i = 0; i < std::min(names.size(), shown_max); ++i)
    text += (i == 0 ? "" : separator) + names[i];
  return text + (names.size() > shown_max ? " and " + std::to_string(names.size() - shown_max) + " more" : "");
}

void add_note(link_status& into, const std::vector<std::string>& subjects, const std::string& text) {
  into.note_subjects[into.notes.emplace_back(abridged(subjects, ", ") + ": " + text)] = subjects;
}

constexpr copy_progress unknown_progress{.lag = {}, .seconds_left = {}, .is_caught_up = false};

copy_progress progress_of(const partition_status& partition, topic_state state) {
  const auto& described = partition.described;
  if (state == topic_state::promoted)
    return {.left_behind = std::max<std::int64_t>(0, partition.round.source_end
                                                         - std::max<std::int64_t>(described.promoted_at, 0))};
  if (partition.source_end < 0 || partition.local_end < 0)
    return unknown_progress;
  auto report = described.report.value_or(wire::mirror_report{});
  auto lag = std::max<std::int64_t>(0, partition.source_end - partition.local_end);
  copy_progress progress{.lag = lag, .bytes_per_second = report.bytes_per_second, .behind_ms = report.behind_ms};
  if (lag > 0 && report.offsets_per_second > 0)
    progress.seconds_left = (lag - 1) / report.offsets_per_second + 1;
  else if (lag > 0)
    progress.seconds_left.reset();
  progress.is_caught_up = partition.round.source_end >= 0
                          && std::max(partition.round.local_end, report.high_watermark) >= partition.round.source_end
                          && partition.fault() == metadata::mirror_fault::none;
  return progress;
}

topic_status mirror_status(const wire::described_link& link, const wire::described_mirror& mirror,
                           const wire::topic_sync_report& round) {
  auto state = static_cast<topic_state>(mirror.state);
  topic_status topic{mirror.name, state, state != topic_state::promoted, mirror.can_truncate, {}, round.restart};
  auto has_failed = round.has_failed;
  for (std::size_t i = 0; i < mirror.partitions.size(); ++i) {
    partition_status one{mirror.partitions[i],
                         i < round.partitions.size() ? round.partitions[i] : wire::partition_ends{}};
    auto report = one.described.report.value_or(wire::mirror_report{});
    one.source_end = std::max(one.round.source_end, report.source_end);
    one.local_end = std::max({one.round.local_end, report.high_watermark, report.log_end});
    one.progress = progress_of(one, state);
    // The source may have grown since it was last read.
    auto is_unread = !report.problem.empty() || one.round.source_end < 0;
    if (topic.is_mirror && ((link.sync && !link.sync->is_source_reachable) || (one.progress.lag == 0 && is_unread)))
      one.progress.lag.reset();
    if (!one.progress.lag || (one.progress.lag != 0 && (state == topic_state::paused || link.is_paused)))
      one.progress.seconds_left.reset();
    if (state == topic_state::mirroring && !link.is_paused && one.is_in_doubt())
      one.progress.is_caught_up = false;
    has_failed |= one.fault() != metadata::mirror_fault::none;
    topic.progress.add(one.progress);
    topic.partitions.push_back(std::move(one));
  }
  if (topic.is_mirror && (has_failed || round.partitions.size() > mirror.partitions.size()))
    topic.progress.is_caught_up = false;
  if (state <= topic_state::paused && has_failed)
    topic.state = topic_state::failed;
  else if (state == topic_state::mirroring && link.is_paused)
    topic.state = topic_state::paused;
  return topic;
}

topic_status missing_mirror_status(const wire::topic_sync_report& round) {
  topic_status topic{.name = round.name, .restart = round.restart, .progress = unknown_progress};
  if (round.has_failed || round.restart)
    topic.state = topic_state::conflict;
  for (const auto& ends : round.partitions)
    topic.partitions.push_back({{}, ends, ends.source_end, ends.local_end, unknown_progress});
  return topic;
}

/// Whether the mirror has been created since the round, or the restart that it has offered has been carried out.
bool is_outdated(const wire::topic_sync_report& round, const wire::described_mirror& mirror) {
  if (round.problem == being_created_text)
    return true;
  return round.restart
         && (round.restart->topic != mirror.topic_id
             || (round.restart->source_topic == mirror.source_topic_id
                 && static_cast<topic_state>(mirror.state) != topic_state::promoted));
}

group_state state_of(const wire::group_sync_report& group) {
  if (group.has_moved)
    return group_state::moved;
  if (!group.problem.empty())
    return group_state::failed;
  if (group.is_active_at_source)
    return group_state::active_at_source;
  return group.is_synced ? group_state::synced : group_state::syncing;
}

bool has_skipped(const partition_status& partition) {
  return partition.described.report && partition.described.report->skipped > 0;
}

void add_groups(const wire::link_sync_report& round, link_status& into) {
  std::map<std::int64_t, std::vector<std::string>> stale_by_age;
  for (const auto& group : round.groups) {
    into.groups.push_back({group, state_of(group)});
    if (group.stale_ms > 0)
      stale_by_age[(round.age_ms + group.stale_ms) / 1'000].push_back(group.name);
    if (!group.problem.empty() || std::ranges::any_of(into.topics, [&](const topic_status& topic) {
          return topic.is_closing() && obstructs(group, topic.name);
        }))
      into.problems.push_back(group_problem(group, into));
  }
  for (const auto& [age_s, names] : stale_by_age)
    add_note(into, names, "the last known state of the group is shown, from " + std::to_string(age_s) + " s ago");
}

} // namespace

std::string_view name_of(topic_state state) {
  return name_at(
      std::array{"mirroring", "paused", "promoting", "failing_over", "promoted", "failed", "waiting", "conflict"},
      state);
}

std::string_view name_of(group_state state) {
  return name_at(std::array{"synced", "syncing", "active_at_source", "moved", "failed"}, state);
}

std::string_view name_of(metadata::mirror_fault fault) {
  return name_at(std::array{"none", "diverged", "records_lost", "source_behind", "old_format", "too_large", "stale"},
                 fault);
}

void copy_progress::add(const copy_progress& part) {
  lag = lag && part.lag ? std::optional{*lag + *part.lag} : std::nullopt;
  seconds_left = seconds_left && part.seconds_left ? std::max(seconds_left, part.seconds_left) : std::nullopt;
  bytes_per_second += part.bytes_per_second;
  behind_ms = std::max(behind_ms, part.behind_ms);
  left_behind += part.left_behind;
  is_caught_up = is_caught_up && part.is_caught_up;
}

std::string problem::text() const {
  std::vector<std::string> numbers;
  for (auto partition : partitions)
    numbers.push_back(std::to_string(partition));
  auto subject = topic + (numbers.empty() ? "" : '/' + abridged(numbers, ","));
  return (subject.empty() ? "" : subject + ": ") + message + (advice.empty() ? "" : "; " + advice);
}

std::string_view link_status::state() const {
  if (auto closing = std::ranges::find_if(topics, &topic_status::is_closing); link.is_promoted)
    return closing == topics.end() ? "promoted" : name_of(closing->state);
  return link.is_paused ? "paused" : "active";
}

bool link_status::has_complete_round() const {
  return link.sync && link.sync->is_source_reachable && !link.sync->is_another_cluster && link.sync->problems.empty();
}

bool link_status::has_failed() const {
  return std::ranges::any_of(problems, &problem::has_failed)
         || std::ranges::any_of(topics, &topic_status::has_left_records_behind)
         || ((state() == "active" || state() == "promoting") && link.sync && !link.sync->is_source_reachable);
}

link_status status_of(const overview& all, const wire::described_link& link, const std::vector<std::string>& topics) {
  const metadata::name_filter chosen{topics.empty() ? std::vector<std::string>{".*"} : topics};
  const auto round = link.sync.value_or(wire::link_sync_report{});
  struct sides {
    const wire::described_mirror* mirror = nullptr;
    wire::topic_sync_report round{};
  };
  std::map<std::string, sides> by_name;
  for (const auto& mirror : all.topics)
    if (mirror.link == link.name && chosen.matches(mirror.name))
      by_name[mirror.name].mirror = &mirror;
  for (const auto& topic : round.topics)
    if (chosen.matches(topic.name))
      if (auto& known = by_name[topic.name]; !known.mirror || !is_outdated(topic, *known.mirror))
        known.round = topic;

  link_status status{link};
  add_link_problems(all, status);
  std::map<std::string, std::vector<std::string>> topics_by_note;
  for (const auto& [name, known] : by_name) {
    auto topic = known.mirror ? mirror_status(link, *known.mirror, known.round) : missing_mirror_status(known.round);
    add_topic_problems(topic, known.round, status);
    status.progress.add(topic.state == topic_state::conflict ? copy_progress{.is_caught_up = false} : topic.progress);
    for (const auto& note : known.round.notes)
      topics_by_note[note].push_back(name);
    if (topic.is_mirror && std::ranges::any_of(topic.partitions, has_skipped))
      topics_by_note["the source deleted its oldest records ahead of the first copy, so the mirror starts later too; "
                     "if the lag does not fall, raise the rate limit"]
          .push_back(name);
    status.topics.push_back(std::move(topic));
  }
  for (const auto& [note, names] : topics_by_note)
    add_note(status, names, note);
  add_groups(round, status);
  if (!round.is_source_reachable && !link.is_promoted)
    status.progress.add(unknown_progress);
  if (!status.has_complete_round() && !link.is_promoted)
    status.progress.is_caught_up = false;
  return status;
}

} // namespace troupe::mirror
