#include "runtime/worker/intake/rescale_cuts.hpp"

#include "runtime/worker/commit/input_mark.hpp"
#include "runtime/worker/intake/input_lanes.hpp"
#include "runtime/worker/placement/homes.hpp"

namespace troupe::worker {

std::optional<std::int32_t> former_homes_of(const cuts_by_stage& cuts) {
  const auto stage = cuts.empty() ? forwarded_stage : cuts.begin()->first;
  return stage < forwarded_stage && stage != INT32_MIN ? std::optional{-stage} : std::nullopt;
}

void add_stage(client::offset_map& commits, std::int32_t stage, const partition_offsets& cuts,
               std::int32_t former_homes) {
  std::set<std::int32_t> stages;
  for (const auto& [input, position] : commits) {
    for (const auto& earlier : parse_input_mark(position.metadata).cuts)
      stages.insert(earlier.first);
    if (cuts.contains(input) && position.next < cuts.at(input))
      stages.insert(stage);
  }
  for (auto& [input, position] : commits) {
    auto mark = parse_input_mark(position.metadata);
    // A rescale that is repeated keeps the cuts of its input, because it can no longer tell the earlier records.
    if (stages.contains(stage) && cuts.contains(input) && (stage == forwarded_stage || !mark.cuts.contains(stage)))
      mark.cuts[stage] = cuts.at(input).value();
    if (const auto read = mark.lanes.find(lane_of_foreign_keys(former_homes));
        stage == forwarded_stage && stages.contains(stage) && read != mark.lanes.end())
      mark.cuts.try_emplace(stage, read->second);
    for (const auto pending : stages)
      mark.cuts.try_emplace(pending, position.next.value());
    position.metadata = to_metadata(mark);
  }
}

std::int64_t backlog_of_stage(const client::offset_map& commits, std::int32_t stage, const partition_offsets& ends) {
  std::int64_t backlog = 0;
  for (const auto& [input, position] : commits)
    if (const auto end = ends.find(input); end != ends.end()) { // a truncated partition may end before its cut
      const auto cut = std::min(parse_input_mark(position.metadata).cuts[stage], end->second.value());
      backlog += std::max<std::int64_t>(cut - position.next.value(), 0);
    }
  return backlog;
}

bool may_pass_stage(const reached_stage& reached, client::offset_map commits, const partition_offsets& ends) {
  auto is_handled = true;
  std::set<partition_id> in_stage;
  for (const auto& [input, end] : ends) {
    if (input.topic != reached.repartition_topic) {
      if (parse_input_mark(commits[input].metadata).cuts.contains(reached.stage))
        in_stage.insert(input.partition);
    } else if (reached.has_lanes || input.partition.value() == reached.instance) {
      is_handled &= std::max(commits[input].next, offset{0}) >= end;
    }
  }
  return is_handled || (reached.has_lanes && std::ssize(in_stage) < reached.homes);
}

void cut_finder::add(offset at, std::string_view key) {
  if (home_of(key, former_count_) == partition_)
    return;
  if (home_of(key, count_) != partition_)
    has_other_partitioner_ = true;
  else if (!first_moved_)
    first_moved_ = at;
}

} // namespace troupe::worker
