#include "runtime/share/run_table.hpp"

namespace troupe::share {

std::int64_t run_status::pause_ms(const metadata::share_config& config) const {
  if (deliveries > 0)
    return config.backoff_after(deliveries);
  return config.pause_after(retries.postponed, retries.last.value());
}

void run_status::move_to(record_state next, int more_deliveries) {
  *this = {.state = next,
           .deliveries = static_cast<std::int16_t>(deliveries + more_deliveries),
           .retries = retries,
           .is_in_snapshot = is_in_snapshot};
}

offset_run run_table::part_of(offset end, offset from) const {
  const auto& [first, status] = runs_.at(end);
  return {std::max(from, first), end, status.deliveries, status.state, status.retries};
}

void run_table::update(run_index& index, const run_map::value_type& entry, tally how) const {
  const auto end = entry.first;
  const auto& status = entry.second.status;
  const auto count = static_cast<std::int64_t>(how) * (end - entry.second.first);
  auto list = [how](auto& set, const auto& key) {
    const auto has_changed = how == tally::add ? set.insert(key).second : set.erase(key) == 1;
    CHECK(has_changed, "a run changes only while it is not in the index");
  };

  if (status.state == record_state::finished)
    index.finished += count;
  else if (status.is_dead())
    list(index.dead, end);
  else if (status.state != record_state::available)
    list(index.deadlines, std::pair{status.due_ms, end});
  else if (status.deliveries > 0)
    list(index.released, end);
  else if (status.was_postponed())
    list(index.due, end);
  else
    list(index.fresh, end);

  if (status.state == record_state::acquired && status.was_postponed())
    index.held_retries += count;
  else if (status.state == record_state::acquired)
    index.held_others += count;
  else if (!status.is_dead() && (status.deliveries > 0 || status.was_postponed()))
    index.awaiting_retry += count;

  if (status.retries.first != no_timestamp && !status.is_dead()) {
    list(index.first_failures, std::pair{status.retries.first, end});
    index.failing += count;
  }
  if (is_spent(status.retries) && !status.is_dead()) {
    list(index.spent, std::pair{status.retries.last, end});
    if (status.state == record_state::available && status.deliveries == 0)
      index.due_spent_runs += static_cast<std::int64_t>(how);
  }
  if (!status.is_in_snapshot)
    list(index.changed, end);
}

run_index run_table::build_index() const {
  run_index index;
  for (const auto& entry : runs_)
    update(index, entry, tally::add);
  return index;
}

void run_table::set_delivery_limit(std::int64_t limit) {
  if (limit == delivery_limit_)
    return;
  delivery_limit_ = limit;
  spent_below_ = start_;
  index_ = build_index();
}

offset run_table::find_first_unspent() {
  spent_below_ = std::max(spent_below_, start_);
  for (auto at = runs_.upper_bound(spent_below_); at != runs_.end(); ++at) {
    if (const auto& status = at->second.status; status.state != record_state::finished && !is_spent(status.retries))
      break;
    spent_below_ = at->first;
  }
  return spent_below_;
}

void run_table::append(offset end, const run_status& status) {
  CHECK(end > end_, "no run is empty");
  const auto added = runs_.emplace_hint(runs_.end(), end, run{end_, status});
  end_ = end;
  update(index_, *added, tally::add);
}

void run_table::split(offset at) {
  const auto upper = runs_.upper_bound(at);
  if (upper == runs_.end() || upper->second.first >= at)
    return;
  update(index_, *upper, tally::remove);
  const auto lower = runs_.emplace_hint(upper, at, upper->second);
  upper->second.first = at;
  update(index_, *lower, tally::add);
  update(index_, *upper, tally::add);
}

void run_table::merge_with_previous(run_map::iterator at) {
  if (at == runs_.begin())
    return;
  const auto previous = std::prev(at);
  if (previous->second.status != at->second.status)
    return;
  update(index_, *previous, tally::remove);
  at->second.first = previous->second.first;
  runs_.erase(previous);
}

void run_table::drop_finished_start() {
  while (!runs_.empty() && runs_.begin()->second.status.state == record_state::finished) {
    update(index_, *runs_.begin(), tally::remove);
    start_ = runs_.begin()->first;
    runs_.erase(runs_.begin());
  }
}

void run_table::truncate(offset end) {
  split(end);
  for (auto at = runs_.upper_bound(end); at != runs_.end(); at = runs_.erase(at))
    update(index_, *at, tally::remove);
  start_ = std::min(start_, end);
  end_ = std::min(end_, end);
  spent_below_ = std::min(spent_below_, end);
}

void run_table::check_invariants() const {
  auto next = start_;
  for (const auto& entry : runs_) {
    const auto& [first, status] = entry.second;
    CHECK(first == next && first < entry.first, "the runs follow each other, and none is empty");
    CHECK(status.holder.empty() || status.state == record_state::acquired, "only a lock has a holder");
    CHECK(first >= spent_below_ || status.state == record_state::finished || is_spent(status.retries),
          "no record stops being spent");
    next = entry.first;
  }
  CHECK(next == end_, "the runs reach the end of the window");
  CHECK(build_index() == index_, "the index follows from the runs");
}

} // namespace troupe::share
