#include "runtime/worker/progress/backlog_timers.hpp"

#include <utility>

namespace troupe::worker {

namespace {

/// After a scan has failed, timers wait for their rounds for this long.
constexpr std::int64_t failed_scan_pause_ms = 60'000;
/// After the round of an import, timers wait for scanned records only this long, because imports may never pause.
constexpr std::int64_t scanned_import_wait_ms = 1'000;

} // namespace

std::shared_ptr<input_order> backlog_timers::update(timer_limits& limits, const situation& seen,
                                                    const client::offset_map& positions) {
  limits.timers_cleared = clear_timers(limits, seen);
  limits.input_handled = seen.handled;
  limits.is_input_in_order =
      seen.is_input_in_order && (!scan_failed_ || seen.now - *scan_failed_ >= failed_scan_pause_ms);
  if (scanned_) {
    limits.order = std::move(scanned_);
    limits.order->pass(positions); // records may have been handled while it ran
    limits.wants_scan = false;
  }
  if (!limits.is_input_in_order)
    limits.wants_scan = false;
  if (!limits.is_input_in_order || (limits.order && limits.order->size() == 0))
    limits.order = nullptr;

  std::shared_ptr<input_order> to_extend;
  if (limits.wants_scan && scan_ == scan_state::none) {
    scan_ = scan_state::awaited;
    to_extend = limits.order ? std::move(limits.order) : std::make_shared<input_order>();
  }
  if (scan_ == scan_state::awaited && seen.lanes != nullptr && seen.lanes->has_ask())
    scan_ = scan_state::detached;
  limits.is_scan_detached = scan_ == scan_state::detached;
  if (!limits.wants_scan || limits.is_scan_detached)
    limits.awaits_scan = false;
  return to_extend;
}

void backlog_timers::add(input_scanned result, steady_instant now) {
  scan_ = result.what == input_scanned::outcome::undecided ? scan_state::detached : scan_state::none;
  scanned_ = std::move(result.order);
  if (result.what == input_scanned::outcome::failed)
    scan_failed_ = now;
}

/// The rounds so far have not seen an import, whose timers they seem to cover. Its answers may not be handled yet.
wall_bound backlog_timers::clear_timers(timer_limits& limits, const situation& seen) {
  const auto handled = seen.handled.until();
  const auto has_old_timer = seen.first_timer && handled && *seen.first_timer < *handled - backlog_age_ms;
  if (std::exchange(limits.has_imported_record, false) && limits.is_input_in_order && has_old_timer)
    import_found_ = seen.wall_now;
  if (!import_found_)
    return seen.handled;
  import_found_ = std::min(*import_found_, seen.wall_now); // the clock may have been set back
  if (!seen.handled.covers(*import_found_ + 1))
    return {};
  // A step that has ended for a scan may have handled an order of the next import, but not yet its answer.
  import_round_ended_ = import_round_ended_.value_or(seen.now);
  const auto is_within_scan = limits.wants_scan || limits.order != nullptr;
  if (is_within_scan && seen.now - *import_round_ended_ < scanned_import_wait_ms)
    return {};
  import_found_.reset();
  import_round_ended_.reset();
  return seen.handled;
}

} // namespace troupe::worker
