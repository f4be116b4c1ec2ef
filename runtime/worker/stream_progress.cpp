#include "runtime/worker/stream_progress.hpp"

#include <algorithm>
#include <utility>

namespace troupe::worker {

namespace {

// Beyond these numbers, a survey replaces the latest one that is not reached yet.
constexpr std::size_t input_marks_max = 2;
constexpr std::size_t repartition_marks_max = 1'000;
/// A busy partition whose event time stands still for this long, as under a load of asks, follows the others.
constexpr std::int64_t event_standstill_ms = 5'000;

progress_times later_of(const progress_times& a, const progress_times& b) {
  return {std::max(a.handled_ms, b.handled_ms), std::max(a.timers_ms, b.timers_ms), std::max(a.event_ms, b.event_ms)};
}

} // namespace

bool stream_progress::lane::add(const surveyed_partition& found, const progress_times& times, std::int64_t now_ms,
                                std::size_t marks_max) {
  if (std::exchange(last, found).event_ms != found.event_ms)
    event_moved_ms = now_ms;
  while (!marks.empty() && (marks.back().first >= found.end || marks.size() == marks_max))
    marks.pop_back();
  marks.emplace_back(found.end, times);
  move_to(position);
  if (marks.empty() || waits_for_transaction()) { // a transaction has a timeout of its own
    blocked_since_ms.reset();
    is_stalled = false;
    return false;
  }
  blocked_since_ms = blocked_since_ms.value_or(now_ms);
  return now_ms - *blocked_since_ms >= timer_patience_ms && !std::exchange(is_stalled, true);
}

void stream_progress::lane::move_to(offset next) {
  if (std::exchange(position, next) != next) {
    blocked_since_ms.reset();
    is_stalled = false;
  }
  for (; !marks.empty() && marks.front().first <= position; marks.erase(marks.begin()))
    passed = later_of(passed, marks.front().second);
}

progress_times stream_progress::lane::reached() const {
  return is_stalled ? later_of(passed, {.timers_ms = marks.back().second.timers_ms}) : passed;
}

progress_times stream_progress::earliest(const lanes& all) {
  auto found = all.empty() ? progress_times{} : progress_times{INT64_MAX, INT64_MAX, INT64_MAX};
  for (const auto& [input, one] : all) {
    const auto times = one.reached();
    found = {std::min(found.handled_ms, times.handled_ms), std::min(found.timers_ms, times.timers_ms),
             std::min(found.event_ms, times.event_ms)};
  }
  return found;
}

std::vector<client::named_partition> stream_progress::add(const input_survey& survey, std::int64_t now_ms) {
  if (survey.is_shared && forwarded_)
    return add_shared(survey, *forwarded_, now_ms);
  std::vector<client::named_partition> stalled;
  for (const auto& [input, found] : survey.partitions)
    if (own_[input].add(found, {survey.wall_ms, survey.wall_ms, survey.held_event_ms}, now_ms, input_marks_max))
      stalled.push_back(input);
  return stalled;
}

/// An instance that is behind may still forward records from its event time on, so that bounds the watermark of all.
std::vector<client::named_partition>
stream_progress::add_shared(const input_survey& survey, const client::named_partition& forwarded, std::int64_t now_ms) {
  // The ends of a survey that overlaps the previous one may be older than the commits that are known.
  if (survey.began_ms <= last_shared_ms_ || !survey.partitions.contains(forwarded))
    return {};
  last_shared_ms_ = now_ms;
  std::int64_t latest_ms = 0;
  for (const auto& [input, found] : survey.partitions)
    latest_ms = std::max(latest_ms, found.event_ms);
  std::vector<client::named_partition> stalled;
  auto event_ms = latest_ms;
  for (const auto& [input, found] : survey.partitions) {
    if (input.topic == forwarded.topic)
      continue;
    auto& one = inputs_[input];
    one.move_to(found.committed.value_or(one.position));
    if (one.add(found, {survey.wall_ms, survey.wall_ms, latest_ms}, now_ms, input_marks_max))
      stalled.push_back(input);
    const auto follows = one.marks.empty() || now_ms - one.event_moved_ms >= event_standstill_ms;
    event_ms = std::min(event_ms, std::max(found.event_ms, follows ? one.passed.event_ms : 0));
  }
  auto times = earliest(inputs_);
  times.event_ms = event_ms;
  if (repartition_.add(survey.partitions.at(forwarded), times, now_ms, repartition_marks_max))
    stalled.push_back(forwarded);
  return stalled;
}

void stream_progress::move_to(const client::offset_map& positions) {
  for (const auto& [input, position] : positions) {
    own_[input].move_to(position.next);
    if (input == forwarded_)
      repartition_.move_to(position.next);
  }
}

bool stream_progress::needs_shared_survey(bool exchanges_records) const {
  return forwarded_ && (exchanges_records || repartition_.reached().timers_ms == INT64_MIN);
}

progress_times stream_progress::reached(bool exchanges_records) const {
  const auto shared = repartition_.reached();
  return needs_shared_survey(exchanges_records) ? shared : later_of(shared, reached_alone());
}

bool stream_progress::is_behind() const {
  return std::ranges::any_of(own_, [](const auto& one) { return !one.second.marks.empty(); });
}

bool stream_progress::hides_records(const client::named_partition& current) const {
  return std::ranges::any_of(own_, [&](const auto& one) {
    return one.second.waits_for_transaction() && one.first != current && one.first != forwarded_;
  });
}

} // namespace troupe::worker
