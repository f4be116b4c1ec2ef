#include "runtime/worker/instance/instance_offsets.hpp"

#include "runtime/worker/intake/intake.hpp"

namespace troupe::worker {

void instance_offsets::load(client::offset_map committed, const client::partition_set& partitions,
                            std::int64_t incarnation) {
  positions_ = std::move(committed);
  for (const auto& input : partitions) {
    const auto [position, is_new] = positions_.try_emplace(input, client::group_offset{offset{0}});
    marks_[input] = is_new ? input_mark{.unread = true} : parse_input_mark(position->second.metadata);
    add_incarnation(marks_[input], incarnation);
  }
}

void instance_offsets::note_partitions(const std::string& topic, std::int64_t count, const client::offset_map& group) {
  for (const auto& [input, position] : group)
    if (const auto first = input.topic == topic ? parse_input_mark(position.metadata).first_partitions : 0; first > 0)
      count = std::min(count, first);
  for (auto& [input, mark] : marks_)
    if (input.topic == topic) {
      mark.first_partitions = count;
      mark.unread &= input.partition.value() < count;
    }
}

std::optional<std::pair<partition_id, offset>> instance_offsets::pending_repeats() const {
  for (const auto& [input, mark] : marks_)
    if (mark.repeats_end > 0)
      return std::pair{input.partition, offset{mark.repeats_end}};
  return std::nullopt;
}

void instance_offsets::note_repeats_handled() {
  for (auto& [input, mark] : marks_)
    mark.repeats_end = 0;
}

void instance_offsets::note_step(const handler_step& step) {
  if (!step.cursor)
    return;
  const auto& input = step.cursor->input();
  // The lanes of the repartition partition are not handled in the order of their offsets, so they form no runs.
  if (step.result.has_passed_ask || input.topic == repartition_topic_)
    open_runs_.erase(input);
  if (step.result.failed_ask && *step.result.failed_ask >= marks_[input].answered) {
    const auto first = open_runs_.try_emplace(input, *step.result.failed_ask).first->second;
    uncommitted_runs_[{input, first}] = *step.result.failed_ask - first + 1;
  }
}

void instance_offsets::note_truncation(const client::named_partition& input, offset next) {
  auto& mark = marks_[input];
  mark.failed_asks.erase(mark.failed_asks.lower_bound(next.value()), mark.failed_asks.end());
  for (auto& [first, length] : mark.failed_asks)
    length = std::min(length, next.value() - first);
  mark.answered = std::min(mark.answered, next.value());
  mark.state_begins = std::min(mark.state_begins, next.value());
  open_runs_.erase(input);
}

void instance_offsets::move_to(const client::offset_map& handled, const time_mark& time, intake* lanes) {
  for (const auto& [input, position] : handled) {
    positions_[input] = position;
    marks_[input].unread = false;
  }
  for (auto& [input, mark] : marks_) {
    mark.time = time;
    mark.lanes = lanes != nullptr ? lanes->partition(input).lanes_ahead_of(positions_.at(input).next) : lane_offsets{};
  }
  for (const auto& [start, length] : std::exchange(uncommitted_runs_, {})) {
    auto& runs = marks_[start.first].failed_asks;
    runs[start.second] = length;
    if (runs.size() > failed_ask_runs_max)
      runs.erase(runs.begin());
  }
}

input_mark instance_offsets::mark(const client::named_partition& input, const crash_tracker& crashes) const {
  const auto& own = marks_.at(input);
  const auto next = positions_.at(input).next;
  auto mark = crashes.mark(input, next);
  mark.unread = own.unread;
  mark.lanes = own.lanes;
  mark.time = own.time;
  mark.repeats_end = own.repeats_end;
  mark.state_begins = own.state_begins;
  mark.first_partitions = own.first_partitions;
  mark.failed_asks = own.failed_asks;
  mark.incarnations = own.incarnations;
  mark.answered = own.answered > next.value() ? own.answered : 0;
  return mark;
}

} // namespace troupe::worker
