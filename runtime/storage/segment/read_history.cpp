#include "runtime/storage/segment/read_history.hpp"

#include <algorithm>

namespace troupe::storage {

namespace {

/// With its key and its node in the map.
constexpr std::size_t cursor_cost_bytes = 128;
constexpr std::size_t planned_prefetches_max = 64;

} // namespace

std::optional<read_history::cursor> read_history::find(const segment_key& segment, offset next) const {
  for (const auto* cursors : {&newer_, &older_})
    if (auto found = cursors->find({segment, next}); found != cursors->end())
      return found->second;
  return std::nullopt;
}

// Each consumer gets a part of the prefetch budget in proportion to its share of the traffic. A wide replay therefore
// prefetches nothing, since a small page cache would evict those bytes before they are used.
void read_history::advance(const segment_key& segment, cursor start, const index_entry& next,
                           std::uint64_t segment_bytes) {
  auto span = next.position - start.position;
  traffic_bytes_ += span;
  if (span > 0 && start.traffic_bytes > 0 && start.prefetch_end < next.position + span) {
    auto share = span * (budget_bytes_ / 2) / (traffic_bytes_ - start.traffic_bytes);
    auto begin = std::max(start.prefetch_end, next.position);
    auto end = std::min({std::max(next.position + span, begin + step_bytes_), next.position + share, segment_bytes});
    if (begin < end && share >= std::min<std::uint64_t>(span, step_bytes_)) {
      if (planned_.size() == planned_prefetches_max)
        planned_.pop_front();
      planned_.push_back({segment, begin, end});
      start.prefetch_end = end;
    }
  }
  if (newer_.size() * cursor_cost_bytes >= budget_bytes_ / 16)
    older_ = std::exchange(newer_, {});
  newer_[{segment, next.base}] = {next.position, start.largest_batch_bytes, start.prefetch_end, traffic_bytes_};
}

void read_history::forget(const topic_partition& partition) {
  for (auto* cursors : {&newer_, &older_}) {
    auto one = cursors->lower_bound({{partition, no_offset}, no_offset});
    while (one != cursors->end() && one->first.first.first == partition)
      one = cursors->erase(one);
  }
  std::erase_if(planned_, [&](const prefetch& plan) { return plan.segment.first == partition; });
}

std::optional<read_history::prefetch> read_history::take_prefetch(const prefetch& needed) {
  return take_step(std::ranges::find_if(planned_, [&](const prefetch& plan) {
    return plan.begin < needed.end && plan.end > needed.begin && plan.segment == needed.segment;
  }));
}

std::optional<read_history::prefetch> read_history::take_step(const std::deque<prefetch>::iterator& plan) {
  if (plan == planned_.end())
    return std::nullopt;
  auto step = *plan;
  plan->begin = step.end = std::min(step.end, step.begin + step_bytes_);
  if (plan->begin == plan->end)
    planned_.erase(plan);
  return step;
}

std::size_t read_history::size_bytes() const noexcept { return (newer_.size() + older_.size()) * cursor_cost_bytes; }

} // namespace troupe::storage
