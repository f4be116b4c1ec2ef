#include "runtime/share/retry_scheduler.hpp"

namespace troupe::share {

namespace {

std::optional<offset_run> next_postponed(const run_table& table, offset from) {
  const auto found = table.index().due.upper_bound(from);
  return found == table.index().due.end() ? std::nullopt : std::optional{table.part_of(*found, from)};
}

std::optional<offset_run> next_ordinary(const run_table& table, offset limit, offset from) {
  const auto& available = table.index().available;
  for (auto at = available.upper_bound(from); at != available.end(); ++at)
    if (const auto run = table.part_of(*at, from); run.deliveries > 0 || run.first < limit)
      return run;
  const auto may_grow = table.runs().empty() || table.end() < limit;
  return may_grow ? std::optional{offset_run{table.end(), table.end()}} : std::nullopt;
}

/// A new leader's high watermark may still be below a record that its predecessor has delivered.
std::optional<offset_run> if_in_log(const std::optional<offset_run>& run, offset log_end) {
  return run && run->first < log_end ? run : std::nullopt;
}

} // namespace

std::optional<offset_run> retry_scheduler::choose_next(const run_table& table, offset limit, offset log_end,
                                                       std::int64_t now_ms) {
  const auto ordinary = if_in_log(next_ordinary(table, limit, table.start()), log_end);
  debt_.set_load(table.index().held_retries, table.index().held_others, now_ms);
  if (!ordinary)
    debt_.forgive();
  if (!if_in_log(next_postponed(table, next_retry_), log_end))
    next_retry_ = table.start();
  const auto postponed = if_in_log(next_postponed(table, next_retry_), log_end);
  is_retry_turn_ = postponed && (!ordinary || debt_.is_paid());
  return is_retry_turn_ ? postponed : ordinary;
}

std::optional<offset_run> retry_scheduler::next_available(const run_table& table, offset limit, offset from) const {
  return is_retry_turn_ ? next_postponed(table, std::max(from, next_retry_)) : next_ordinary(table, limit, from);
}

void retry_scheduler::acquired(offset end) {
  if (!is_retry_turn_)
    return;
  next_retry_ = end;
  debt_.start_retry();
}

} // namespace troupe::share
