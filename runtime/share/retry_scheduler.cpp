#include "runtime/share/retry_scheduler.hpp"

namespace troupe::share {

namespace {

constexpr std::int64_t lane_pause_ms = 50;

std::optional<offset_run> first_from(const run_table& table, const std::set<offset>& runs, offset from,
                                     const auto& accepts) {
  for (auto at = runs.upper_bound(from); at != runs.end(); ++at)
    if (const auto run = table.part_of(*at, from); accepts(run))
      return run;
  return std::nullopt;
}

/// An empty run at the end of the table if that may grow.
std::optional<offset_run> next_fresh(const run_table& table, offset limit, offset from) {
  const auto found = table.index().fresh.upper_bound(from);
  if (found != table.index().fresh.end()) {
    const auto run = table.part_of(*found, from);
    return run.first < limit ? std::optional{run} : std::nullopt;
  }
  const auto may_grow = table.runs().empty() || table.end() < limit;
  return may_grow ? std::optional{offset_run{table.end(), table.end()}} : std::nullopt;
}

std::optional<offset_run> lower_of(const std::optional<offset_run>& one, const std::optional<offset_run>& other) {
  return !other || (one && one->first < other->first) ? one : other;
}

bool is_skipped(const run_table& table, const offset_run& run, std::optional<timestamp_ms> skips_spent_since) {
  return skips_spent_since && table.is_spent(run.retries) && run.retries.last >= *skips_spent_since;
}

/// Spares a fetch from reading through many due runs that it skips.
bool skips_all_due(const run_table& table, std::optional<timestamp_ms> skips_spent_since) {
  const auto& index = table.index();
  if (!skips_spent_since || std::ssize(index.due) > index.due_spent_runs)
    return false;
  return index.spent.empty() || index.spent.begin()->first >= *skips_spent_since;
}

} // namespace

// --- read_lane ---

std::optional<offset_run> read_lane::choose(const run_table& table, const std::set<offset>& runs, offset from,
                                            std::int64_t now_ms, const filter& accepts) const {
  if (runs.empty() || is_paused(now_ms))
    return std::nullopt;
  if (below_)
    for (auto at = std::make_reverse_iterator(runs.upper_bound(*below_)); at != runs.rend(); ++at)
      if (const auto run = table.part_of(*at, table.start()); accepts(run))
        return run;
  if (const auto run = first_from(table, runs, from, accepts))
    return run;
  return first_from(table, runs, table.start(), accepts);
}

void read_lane::defer(offset at, read_delay why, std::int64_t now_ms) {
  paused_until_ms_ = now_ms + lane_pause_ms;
  // A download is asked for again until it arrives. To pass on would start others, which could evict it from the cache.
  const auto passes_on = why == read_delay::failed && below_ && at < *below_;
  below_ = passes_on ? at : max_offset;
}

void read_lane::served(offset first) {
  if (below_ && first < *below_)
    below_ = first;
  else
    reset();
}

// --- choices ---

/// A new leader's high watermark, `log_end`, may still be below a record that its predecessor has delivered.
std::optional<offset_run> retry_scheduler::choose_ordinary(const run_table& table, offset limit, offset log_end,
                                                           std::int64_t now_ms) const {
  auto is_in_log = [log_end](const offset_run& run) { return run.first < log_end; };
  auto fresh = next_fresh(table, limit, table.start());
  if (fresh && (fresh_.is_paused(now_ms) || !is_in_log(*fresh)))
    fresh.reset();
  return lower_of(fresh, released_.choose(table, table.index().released, table.start(), now_ms, is_in_log));
}

std::optional<offset_run> retry_scheduler::choose_postponed(const run_table& table, offset log_end, std::int64_t now_ms,
                                                            std::optional<timestamp_ms> skips_spent_since) const {
  if (table.index().due.empty() || skips_all_due(table, skips_spent_since))
    return std::nullopt;
  return postponed_.choose(table, table.index().due, next_retry_, now_ms, [&](const offset_run& run) {
    return run.first < log_end && !is_skipped(table, run, skips_spent_since);
  });
}

std::optional<offset_run> retry_scheduler::choose_next(const run_table& table, offset limit, offset log_end,
                                                       std::int64_t now_ms, const fetch_budget* fetch) {
  const auto order = fetch ? fetch->order : retry_order::by_partition;
  const auto skips_spent_since = fetch ? fetch->skips_spent_since : std::nullopt;
  const auto ordinary = choose_ordinary(table, limit, log_end, now_ms);
  debt_.set_load(table.index().held_retries, table.index().held_others, now_ms);
  if (!ordinary)
    debt_.forgive();

  const auto prefers_retry =
      order == retry_order::retries_first || (order == retry_order::by_partition && debt_.is_paid());
  std::optional<offset_run> postponed;
  if (order != retry_order::new_only && (prefers_retry || !ordinary))
    postponed = choose_postponed(table, log_end, now_ms, skips_spent_since);
  const auto chosen = postponed ? postponed : ordinary;
  turn_ = {.is_for_postponed = postponed.has_value(),
           .from = chosen ? chosen->first : table.start(),
           .skips_spent_since = skips_spent_since};
  return chosen;
}

std::optional<offset_run> retry_scheduler::choose_dead(const run_table& table, const window_context& context) {
  if (table.index().dead.empty()) {
    dead_.reset();
    return std::nullopt;
  }
  return dead_.choose(table, table.index().dead, table.start(), context.now_ms,
                      [&](const offset_run& run) { return table.runs().at(run.end).status.write <= context.stored; });
}

std::optional<offset_run> retry_scheduler::next_available(const run_table& table, offset limit, offset from) const {
  from = std::max(from, turn_.from);
  if (turn_.is_for_postponed)
    return first_from(table, table.index().due, from,
                      [&](const offset_run& run) { return !is_skipped(table, run, turn_.skips_spent_since); });
  const auto released = first_from(table, table.index().released, from, [](const offset_run&) { return true; });
  return lower_of(next_fresh(table, limit, from), released);
}

// --- events ---

read_lane& retry_scheduler::lane_of(const offset_run& run) {
  if (run.state != record_state::available)
    return dead_;
  if (run.deliveries > 0)
    return released_;
  return run.retries.postponed > 0 ? postponed_ : fresh_;
}

void retry_scheduler::acquired(const offset_run& run) {
  lane_of(run).served(run.first);
  if (!turn_.is_for_postponed)
    return;
  next_retry_ = run.end;
  debt_.start_retry();
}

void retry_scheduler::defer(const offset_run& run, read_delay why, std::int64_t now_ms) {
  lane_of(run).defer(run.first, why, now_ms);
}

std::int64_t retry_scheduler::due_ms(std::int64_t now_ms) const {
  auto due_ms = coordinator::no_deadline_ms;
  for (const auto* lane : {&fresh_, &released_, &postponed_, &dead_})
    if (lane->is_paused(now_ms))
      due_ms = std::min(due_ms, lane->paused_until_ms());
  return due_ms;
}

} // namespace troupe::share
