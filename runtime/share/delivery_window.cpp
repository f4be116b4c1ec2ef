#include "runtime/share/delivery_window.hpp"

#include "runtime/share/retry_scheduler.hpp"
#include "runtime/share/run_codec.hpp"
#include "runtime/share/run_snapshots.hpp"

namespace troupe::share {

struct delivery_window::parts {
  run_table table;
  run_snapshots snapshots = {};
  retry_scheduler scheduler = {};
  std::pair<std::int64_t, std::int64_t> backoff_ms = {}; ///< the first and the longest, as the delays have them
  std::uint64_t uncounted_losses = 0;
  std::optional<spent_records> spent = {}; ///< as of the last advance()
};

delivery_window::delivery_window(offset start) : parts_(std::make_unique<parts>(parts{run_table{start}})) {}

delivery_window::delivery_window(const delivery_window& other)
    : parts_(std::make_unique<parts>(*other.parts_)), failures_(other.failures_), awaits_commit_(other.awaits_commit_),
      awaits_start_(other.awaits_start_), has_changed_(other.has_changed_) {}

delivery_window& delivery_window::operator=(const delivery_window& other) { return *this = delivery_window{other}; }
delivery_window::delivery_window(delivery_window&&) noexcept = default;
delivery_window& delivery_window::operator=(delivery_window&&) noexcept = default;
delivery_window::~delivery_window() = default;

// --- storage ---

result<delivery_window> delivery_window::restore(const coordinator::share_state& state, const window_context& context) {
  delivery_window window{state.start};
  read_cursor from{state.runs};
  const auto totals = decode_totals(from);
  window.failures_ = totals.failures;
  window.awaits_start_ = totals.awaits_start;
  if (auto restored = window.parts_->snapshots.restore(window.parts_->table, from, state.snapshot, context); !restored)
    return fail(std::move(restored));
  window.parts_->backoff_ms = {context.config.backoff_ms, context.config.backoff_max_ms};
  window.parts_->spent = totals.spent;
  window.sum_up_spent(context.config);
  window.check_invariants();
  return window;
}

failure_totals failures_of(const coordinator::share_state& state) {
  read_cursor from{state.runs};
  return decode_totals(from).failures;
}

std::optional<spent_records> spent_records_of(const coordinator::share_state& state) {
  read_cursor from{state.runs};
  return decode_totals(from).spent;
}

bool has_dead_records(const coordinator::share_state& state) {
  const metadata::share_config config;
  delivery_counts counts;
  const window_context context{config, 0, 0, 0, counts};
  auto window = delivery_window::restore(state, context);
  return window && window->next_dead(state.start, context);
}

std::optional<std::string> delivery_window::take_snapshot() { return parts_->snapshots.take_snapshot(parts_->table); }

void delivery_window::store(coordinator::share_state& into) const {
  const auto& index = parts_->table.index();
  const auto has_waiting = !index.first_failures.empty();
  stored_totals totals{.failures = failures_, .awaits_start = awaits_start_, .spent = parts_->spent};
  totals.failures.waiting = index.failing;
  totals.failures.waiting_since = has_waiting ? index.first_failures.begin()->first : no_timestamp;
  into.start = start();
  into.finished = index.finished;
  into.runs = encode_totals(totals) + run_snapshots::encode_changes(parts_->table);
}

// --- queries ---

offset delivery_window::start() const { return parts_->table.start(); }
offset delivery_window::end() const { return parts_->table.end(); }
void delivery_window::check_invariants() const { parts_->table.check_invariants(); }

offset delivery_window::limit(const metadata::share_config& config) const {
  const auto& index = parts_->table.index();
  const auto exempt = index.finished + std::min(index.awaiting_retry, waiting_records_max);
  return std::min(start() + exempt, offset{max_offset.value() - config.record_locks_max}) + config.record_locks_max;
}

std::optional<offset_run> delivery_window::choose_next(offset log_end, const window_context& context,
                                                       const fetch_budget* fetch) {
  return parts_->scheduler.choose_next(parts_->table, limit(context.config), log_end, context.now_ms, fetch);
}

delivery_turn delivery_window::turn() const { return parts_->scheduler.turn(); }
void delivery_window::resume(const delivery_turn& turn) { parts_->scheduler.resume(turn); }

std::optional<offset_run> delivery_window::next_available(offset from, const metadata::share_config& config) const {
  return parts_->scheduler.next_available(parts_->table, limit(config), from);
}

std::optional<offset_run> delivery_window::next_dead(offset from, const window_context& context) const {
  const auto& table = parts_->table;
  for (auto at = table.index().dead.upper_bound(from); at != table.index().dead.end(); ++at)
    if (table.runs().at(*at).status.write <= context.stored)
      return table.part_of(*at, from);
  return std::nullopt;
}

std::optional<offset_run> delivery_window::choose_dead(const window_context& context) {
  return parts_->scheduler.choose_dead(parts_->table, context);
}

// --- the log ---

void delivery_window::defer(const offset_run& run, read_delay why, const window_context& context) {
  parts_->scheduler.defer(run, why, context.now_ms);
}

void delivery_window::extend(offset end) {
  if (end > parts_->table.end())
    parts_->table.append(end, {});
}

std::uint64_t delivery_window::skip(offset first, offset end) {
  if (first >= end)
    return 0;
  extend(end);
  std::uint64_t skipped = 0;
  parts_->table.change(first, end, [&](run_status& one, std::uint64_t size) {
    if (one.state != record_state::acquired && one.state != record_state::finished) {
      finish(one);
      skipped += size;
    }
  });
  return skipped;
}

void delivery_window::lose(offset first, offset end) { parts_->uncounted_losses += skip(first, end); }

void delivery_window::truncate(offset end) {
  parts_->table.truncate(end);
  has_changed_ = true;
}

// --- transitions ---

void delivery_window::finish(run_status& one) {
  one = {record_state::finished};
  has_changed_ = true;
}

void delivery_window::discard(run_status& one, std::uint64_t size, const window_context& context) {
  CHECK(one.is_dead());
  failures_.discarded = wrapping_sum(failures_.discarded, size);
  failures_.discarded_at = context.wall;
  finish(one);
}

void delivery_window::give_up(run_status& one, std::uint64_t size, record_state why, const window_context& context) {
  failures_.failed = wrapping_sum(failures_.failed, size);
  if (why == record_state::rejected)
    context.counts.rejected += size;
  else
    context.counts.exhausted += size;
  one = {.state = why, .deliveries = one.deliveries, .retries = one.retries, .write = context.next_write};
  has_changed_ = true;
}

void delivery_window::retry(run_status& one, std::uint64_t size, const window_context& context) {
  const auto& config = context.config;
  if (one.deliveries + (config.has_own_limit ? one.retries.postponed : 0) >= config.delivery_limit)
    give_up(one, size, record_state::exhausted, context);
  else
    delay(one, context);
}

/// The holder has gone without a verdict. If it held other records too, one of those may have killed it, so this record
/// gets at least one more delivery. A worker runs the last deliveries of such a record alone.
void delivery_window::interrupt(run_status& one, std::uint64_t size, const window_context& context) {
  if (one.shares_worker && one.deliveries == 1)
    delay(one, context);
  else
    retry(one, size, context);
}

void delivery_window::delay(run_status& one, const window_context& context) {
  const auto& config = context.config;
  one = {.state = record_state::delayed,
         .deliveries = one.deliveries,
         .retries = one.retries,
         .write = context.next_write};
  if (one.retries.first == no_timestamp)
    one.retries.first = context.wall;
  one.retries.last = context.wall;
  one.delayed_at_ms = context.now_ms;
  one.due_ms = one.delayed_at_ms + one.pause_ms(config);
  has_changed_ = true;
}

void delivery_window::acquire(offset first, offset end, const std::string& member, const window_context& context,
                              bool shares_worker) {
  const auto found = parts_->table.runs().upper_bound(first);
  if (first >= end || found == parts_->table.runs().end())
    return;
  auto acquired = parts_->table.part_of(found->first, first);
  acquired.end = end;
  parts_->scheduler.acquired(acquired);
  context.counts.delivered += static_cast<std::uint64_t>(end - first);
  parts_->table.change(first, end, [&](run_status& one, std::uint64_t) {
    CHECK(one.state == record_state::available, "no record has two holders");
    one.move_to(record_state::acquired, 1);
    one.holder = member;
    one.shares_worker = shares_worker;
    one.due_ms = context.now_ms + context.config.lock_ms;
  });
}

/// As in Kafka, offsets below the start pass: they are finished, so a repeated acknowledgement is harmless.
result<void> delivery_window::check(const std::string& member, const acknowledgement& one,
                                    const window_context& context) const {
  const auto& runs = parts_->table.runs();
  if (one.last >= end())
    return fail(runs.empty() ? errc::invalid_record_state : errc::invalid_request,
                "offset " + std::to_string(one.last.value()) + " has not been delivered");
  if (one.type == acknowledge_type::renew && !context.config.allows_renewal)
    return fail(errc::invalid_record_state, "share.renew.acknowledge.enable is false");
  for (auto at = runs.upper_bound(one.first); at != runs.end() && at->second.first <= one.last; ++at)
    if (const auto& held = at->second.status; held.state != record_state::acquired || held.holder != member)
      return fail(errc::invalid_record_state, "offset " + std::to_string(std::max(one.first, at->second.first).value())
                                                  + "; its lock may have expired");
  return {};
}

void delivery_window::settle(run_status& one, std::uint64_t size, acknowledge_type type,
                             const window_context& context) {
  switch (type) {
  case acknowledge_type::accept:
    context.counts.accepted += size;
    finish(one);
    break;
  case acknowledge_type::gap: // compaction has removed the record from its batch
    parts_->uncounted_losses += size;
    finish(one);
    break;
  case acknowledge_type::postpone:
    // The history begins with the first postponement, whatever releases came before it.
    one.retries = {.postponed = std::min(one.retries.postponed + one.deliveries, postponed_max),
                   .first = one.was_postponed() ? one.retries.first : no_timestamp};
    one.deliveries = 0;
    [[fallthrough]];
  case acknowledge_type::release:
    context.counts.released += size;
    retry(one, size, context);
    break;
  case acknowledge_type::reject:
    give_up(one, size, record_state::rejected, context);
    break;
  case acknowledge_type::abandon:
    give_up(one, size, record_state::exhausted, context);
    break;
  case acknowledge_type::renew:
    one.due_ms = context.now_ms + context.config.lock_ms;
    break;
  }
}

result<void> delivery_window::acknowledge(const std::string& member, std::span<const acknowledgement> all,
                                          const window_context& context) {
  for (const auto& one : all)
    if (auto valid = check(member, one, context); !valid)
      return valid;
  for (const auto& one : all)
    parts_->table.change(one.first, one.last + 1,
                         [&](run_status& held, std::uint64_t size) { settle(held, size, one.type, context); });
  return {};
}

std::vector<offset_run> delivery_window::held_by(const std::string& member) const {
  std::vector<offset_run> held;
  for (const auto& [end, run] : parts_->table.runs())
    if (run.status.state == record_state::acquired && run.status.holder == member)
      held.push_back({run.first, end});
  return held;
}

void delivery_window::release(const std::string& member, const window_context& context) {
  for (const auto& held : held_by(member))
    parts_->table.change(held.first, held.end, [&](run_status& one, std::uint64_t size) {
      context.counts.released += size;
      interrupt(one, size, context);
    });
}

void delivery_window::undo_deliveries(const std::string& member) {
  for (const auto& held : held_by(member))
    parts_->table.change(held.first, held.end,
                         [](run_status& one, std::uint64_t) { one.move_to(record_state::available, -1); });
}

// --- time and configs ---

/// A change of the back-off also applies to the records that are already waiting.
void delivery_window::follow_backoff(const metadata::share_config& config) {
  const std::pair backoff_ms{config.backoff_ms, config.backoff_max_ms};
  if (backoff_ms == parts_->backoff_ms)
    return;
  parts_->backoff_ms = backoff_ms;
  parts_->table.change(start(), end(), [&](run_status& one, std::uint64_t) {
    if (one.state == record_state::delayed)
      one.due_ms = one.delayed_at_ms + one.pause_ms(config);
  });
}

void delivery_window::count_losses(const window_context& context) {
  const auto lost = std::exchange(parts_->uncounted_losses, 0);
  context.counts.lost += lost;
  if (lost > 0 && context.config.stores_spent_and_lost) {
    failures_.lost = wrapping_sum(failures_.lost, lost);
    failures_.lost_at = context.wall;
  }
}

void delivery_window::sum_up_spent(const metadata::share_config& config) {
  auto& table = parts_->table;
  table.set_delivery_limit(config.delivery_limit);
  std::optional<spent_records> spent;
  if (config.stores_spent_and_lost && !table.index().spent.empty()) {
    const auto first_unspent = table.find_first_unspent();
    const auto holds_up_the_rest = first_unspent >= limit(config);
    spent = {holds_up_the_rest ? max_offset : first_unspent, table.index().spent.begin()->first};
  }
  has_changed_ |= spent != parts_->spent;
  parts_->spent = spent;
}

std::int64_t delivery_window::advance(const window_context& context) {
  follow_backoff(context.config);
  count_losses(context);
  auto& table = parts_->table;
  const auto& deadlines = table.index().deadlines;
  const auto& dead = table.index().dead;
  const std::pair now{context.now_ms, max_offset};
  auto end_lock_or_delay = [&](run_status& one, std::uint64_t size) {
    if (one.state == record_state::acquired) {
      context.counts.expired += size;
      interrupt(one, size, context);
    } else if (one.write <= context.stored) {
      one.move_to(record_state::available, 0);
    }
  };
  for (const auto& [due_ms, end] : std::vector(deadlines.begin(), deadlines.upper_bound(now)))
    if (const auto found = table.runs().find(end); found != table.runs().end() && found->second.status.due_ms == due_ms)
      table.change(found->second.first, end, end_lock_or_delay);
  while (!dead.empty() && context.config.dead_letter_topic.empty())
    table.change(table.runs().at(*dead.begin()).first, *dead.begin(),
                 [&](run_status& one, std::uint64_t size) { discard(one, size, context); });
  sum_up_spent(context.config);
  const auto next = deadlines.upper_bound(now);
  return std::min(next == deadlines.end() ? coordinator::no_deadline_ms : next->first,
                  parts_->scheduler.due_ms(context.now_ms));
}

} // namespace troupe::share
