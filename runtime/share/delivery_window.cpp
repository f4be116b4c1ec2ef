#include "runtime/share/delivery_window.hpp"

namespace troupe::share {

namespace {

std::uint64_t size_of(offset first, offset end) { return static_cast<std::uint64_t>(end.value() - first.value()); }

/// While other records wait, they get this many times as much of the members' time as the postponed ones.
constexpr std::int64_t retry_debt_factor = 9;
constexpr std::int32_t postponed_max = 1 << 30;
constexpr std::size_t snapshot_min_runs = 32;

// No stored run is empty, so these lengths mark the totals.
constexpr std::int64_t failed_totals_mark = 0;
constexpr std::int64_t waiting_totals_mark = -1;
/// In place of a stored record_state.
constexpr std::int8_t same_as_snapshot = 4;
/// Added to a stored record_state.
constexpr std::int8_t history_follows = 8;

failure_totals read_totals(read_cursor& from, bool& awaits_start) {
  auto take_mark = [&](std::int64_t mark) {
    auto ahead = from;
    return ahead.remaining() > 0 && ahead.varlong() == mark && from.varlong() == mark;
  };
  failure_totals totals;
  if (take_mark(failed_totals_mark))
    totals = {from.varlong(), from.varlong(), timestamp_ms{from.varlong()}};
  if (take_mark(waiting_totals_mark)) {
    totals.waiting = from.varlong();
    totals.waiting_since = timestamp_ms{from.varlong()};
    awaits_start = from.varlong() != 0;
  }
  return totals;
}

/// Wraps around instead of overflowing, because a stored number can have any value.
std::int64_t wrapping_sum(std::int64_t stored, auto more) {
  return static_cast<std::int64_t>(static_cast<std::uint64_t>(stored) + static_cast<std::uint64_t>(more));
}

} // namespace

std::int64_t delivery_window::status::pause_ms(const metadata::share_config& config) const {
  return deliveries > 0 ? config.backoff_after(deliveries)
                        : config.pause_after(retries.postponed, retries.last.value());
}

// --- storage ---

template <class Visit>
result<void> delivery_window::read_runs(read_cursor from, offset start, const window_context& context, Visit visit) {
  for (std::int64_t time = 0; from.remaining() > 0 || !from.ok();) {
    const auto length = from.varlong();
    const auto code = from.number<std::int8_t>();
    status one{record_state{static_cast<std::int8_t>(code & ~history_follows)}, from.number<std::int8_t>()};
    auto is_valid = length > 0 && start >= offset{0} && start.value() <= INT64_MAX - length && one.deliveries >= 0;
    if ((code & history_follows) != 0) {
      const auto postponed = std::clamp<std::int64_t>(from.varlong(), 0, postponed_max);
      time = wrapping_sum(time, from.varlong());
      one.retries = {static_cast<std::int32_t>(postponed), timestamp_ms{time},
                     timestamp_ms{wrapping_sum(time, from.varlong())}};
      is_valid &= std::min(one.retries.first, one.retries.last) > no_timestamp;
    }
    if (code == same_as_snapshot)
      one = {.is_in_snapshot = true};
    if (!from.ok() || !is_valid || one.state < record_state::available || one.state > record_state::exhausted)
      return fail(errc::malformed, "the delivery state at offset " + std::to_string(start.value()));
    if (one.state == record_state::available && one.deliveries + one.retries.postponed > 0) {
      const auto has_times = std::min(one.retries.last, context.wall) > no_timestamp;
      const auto passed_ms = has_times ? context.wall.value() - one.retries.last.value() : 0;
      const auto pause_ms = one.pause_ms(context.config);
      one.state = record_state::delayed;
      one.due_ms = context.now_ms + pause_ms - std::clamp<std::int64_t>(passed_ms, 0, pause_ms);
    }
    visit(start, start + length, one);
    start = start + length;
  }
  return {};
}

result<delivery_window> delivery_window::restore(const coordinator::share_state& state, const window_context& context) {
  delivery_window window{state.start};
  read_cursor from{state.runs};
  window.failures_ = read_totals(from, window.awaits_start_);
  window.failures_.waiting = 0; // tally() counts them
  auto read = read_runs(from, state.start, context, [&](offset first, offset end, const status& one) {
    window.tally(*window.runs_.emplace(window.end_ = end, run{first, one}).first, 1);
  });
  window.has_snapshot_ = state.snapshot.has_value();
  if (read && state.snapshot) {
    from = read_cursor{*state.snapshot};
    const offset start{from.varlong()};
    read = read_runs(from, start, context, [&](offset first, offset end, status stored) {
      stored.is_in_snapshot = !stored.is_dead();
      window.change(first, end, [&](status& one, std::uint64_t) { one = one.is_in_snapshot ? stored : one; });
    });
  }
  return read.map([&] { return std::move(window); });
}

failure_totals failures_of(const coordinator::share_state& state) {
  read_cursor from{state.runs};
  auto awaits_start = false;
  return read_totals(from, awaits_start);
}

bool has_dead_records(const coordinator::share_state& state) {
  const metadata::share_config config;
  delivery_counts counts;
  const window_context context{config, 0, 0, 0, counts};
  auto window = delivery_window::restore(state, context);
  return window && window->next_dead(state.start, context);
}

std::string delivery_window::write_runs(bool is_snapshot) const {
  using stored_form = std::tuple<std::int8_t, int, retry_history>;
  const stored_form unchanged{same_as_snapshot, 0, {}};
  std::vector<std::pair<offset, stored_form>> all; // by end offset
  auto add = [&](offset end, const stored_form& form) {
    if (!all.empty() && all.back().second == form)
      all.back().first = std::max(all.back().first, end);
    else if (end > (all.empty() ? start_ : all.back().first))
      all.emplace_back(end, form);
  };
  auto add_run = [&](const run_map::value_type& entry) {
    const auto& [first, one] = entry.second;
    add(first, unchanged);
    add(entry.first,
        {static_cast<std::int8_t>(one.state >= record_state::acquired ? record_state::available : one.state),
         one.deliveries - (one.state == record_state::acquired ? 1 : 0), one.retries});
  };
  if (is_snapshot)
    std::ranges::for_each(runs_, add_run);
  else
    std::ranges::for_each(changed_, [&](offset end) { add_run(*runs_.find(end)); });
  add(end_, unchanged);
  if (!all.empty() && all.back().second == stored_form{}) // a tail of first deliveries
    all.pop_back();

  std::vector<char> encoded;
  write_cursor to{encoded};
  if (is_snapshot)
    to.varlong(start_.value());
  std::int64_t time = 0;
  for (auto first = start_; const auto& [end, form] : all) {
    const auto& [code, deliveries, retries] = form;
    to.varlong(end.value() - std::exchange(first, end).value());
    to.number(static_cast<std::int8_t>(retries.first == no_timestamp ? code : code | history_follows));
    to.number(static_cast<std::int8_t>(deliveries));
    if (const auto since = retries.first.value(); retries.first != no_timestamp)
      for (auto number :
           {std::int64_t{retries.postponed}, since - std::exchange(time, since), retries.last.value() - since})
        to.varlong(number);
  }
  return {encoded.begin(), encoded.end()};
}

/// With n runs and a snapshot after every √n changes, a write has about √n runs on average. Dead runs are written each
/// time, so that has_dead_records() needs no snapshot.
std::optional<std::string> delivery_window::take_snapshot() {
  const auto changes = changed_.size() - dead_.size();
  if (changes < snapshot_min_runs || changes * changes < runs_.size())
    return changed_.size() == runs_.size() && std::exchange(has_snapshot_, false) ? std::optional{std::string{}}
                                                                                  : std::nullopt;
  for (const auto end : std::vector(changed_.begin(), changed_.end()))
    if (const auto found = runs_.find(end); found != runs_.end())
      change(found->second.first, end, [](status& one, std::uint64_t) { one.is_in_snapshot = !one.is_dead(); });
  has_snapshot_ = true;
  return write_runs(true);
}

void delivery_window::store(coordinator::share_state& into, bool stores_retries) const {
  std::vector<char> totals;
  auto write = [to = write_cursor{totals}](std::initializer_list<std::int64_t> numbers) mutable {
    std::ranges::for_each(numbers, [&](std::int64_t one) { to.varlong(one); });
  };
  if (failures_.failed > 0 || failures_.discarded > 0)
    write({failed_totals_mark, failures_.failed, failures_.discarded, failures_.discarded_at.value()});
  if (const auto since = first_failures_.empty() ? no_timestamp : first_failures_.begin()->first;
      stores_retries && (since != no_timestamp || awaits_start_))
    write({waiting_totals_mark, failures_.waiting, since.value(), awaits_start_ ? 1 : 0});
  into.start = start_;
  into.finished = finished_count_;
  into.runs = std::string{totals.begin(), totals.end()} + write_runs(false);
}

// --- queries ---

offset delivery_window::limit(const metadata::share_config& config) const {
  const auto waiting_max = config.stores_retries ? waiting_records_max : retry_limit_factor * config.record_locks_max;
  const auto exempt = finished_count_ + std::min(retry_count_, waiting_max);
  return std::min(start_ + exempt, offset{INT64_MAX - config.record_locks_max}) + config.record_locks_max;
}

std::optional<offset_run> delivery_window::choose_next(offset log_end, const window_context& context) {
  is_retry_turn_ = false;
  auto next = next_available(start_, context.config);
  if (next && next->first >= log_end)
    next.reset();
  retry_debt_ms_ += (context.now_ms - std::exchange(chosen_at_ms_, context.now_ms))
                    * std::exchange(chosen_debt_per_ms_, debt_per_ms_);
  retry_debt_ms_ = next ? std::max<std::int64_t>(retry_debt_ms_, 0) : 1;
  auto has_retry_from = [&](offset from) { // a new leader's high watermark may still be below a postponed record
    const auto at = due_.upper_bound(from);
    return at != due_.end() && std::max(from, runs_.at(*at).first) < log_end;
  };
  is_retry_turn_ = has_retry_from(start_) && (!next || retry_debt_ms_ == 0);
  if (!has_retry_from(next_retry_))
    next_retry_ = start_;
  return is_retry_turn_ ? next_available(start_, context.config) : next;
}

std::optional<offset_run> delivery_window::next_available(offset from, const metadata::share_config& config) const {
  const auto& candidates = is_retry_turn_ ? due_ : available_;
  from = is_retry_turn_ ? std::max(from, next_retry_) : from;
  for (auto at = candidates.upper_bound(from); at != candidates.end(); ++at)
    if (const auto& [first, one] = runs_.at(*at);
        is_retry_turn_ || one.deliveries > 0 || std::max(from, first) < limit(config))
      return offset_run{std::max(from, first), *at, one.deliveries, one.state, one.retries};
  const auto may_grow = !is_retry_turn_ && (runs_.empty() || end_ < limit(config));
  return may_grow ? std::optional{offset_run{end_, end_}} : std::nullopt;
}

std::optional<offset_run> delivery_window::next_dead(offset from, const window_context& context) const {
  for (auto at = dead_.upper_bound(from); at != dead_.end(); ++at)
    if (const auto& [first, one] = runs_.at(*at); one.write <= context.stored)
      return offset_run{std::max(from, first), *at, one.deliveries, one.state, one.retries};
  return std::nullopt;
}

// --- runs ---

void delivery_window::tally(const run_map::value_type& entry, std::int64_t sign) {
  const auto& [first, one] = entry.second;
  const auto end = entry.first;
  const auto count = sign * (end.value() - first.value());
  auto index = [sign](auto& in, const auto& key) { sign > 0 ? void(in.insert(key)) : void(in.erase(key)); };
  const auto is_postponed = one.retries.postponed > 0;
  if (one.state == record_state::finished)
    finished_count_ += count;
  else if (one.is_dead())
    index(dead_, end);
  else if (one.state == record_state::available)
    index(is_postponed && one.deliveries == 0 ? due_ : available_, end);
  else
    index(deadlines_, std::pair{one.due_ms, end});
  if (one.state == record_state::acquired)
    debt_per_ms_ += is_postponed ? retry_debt_factor * count : -count;
  else if (!one.is_dead() && (one.deliveries > 0 || is_postponed))
    retry_count_ += count;
  if (one.retries.first != no_timestamp && !one.is_dead()) {
    index(first_failures_, std::pair{one.retries.first, end});
    failures_.waiting += count;
  }
  if (!one.is_in_snapshot)
    index(changed_, end);
}

void delivery_window::split(offset at) {
  if (auto found = runs_.upper_bound(at); found != runs_.end() && found->second.first < at) {
    tally(*found, -1);
    tally(*runs_.emplace_hint(found, at, found->second), 1);
    found->second.first = at;
    tally(*found, 1);
  }
}

/// Also merges equal neighbors, and drops the finished runs at the start.
template <class Change>
void delivery_window::change(offset first, offset end, Change apply) {
  split(first);
  split(end);
  for (auto at = runs_.upper_bound(first); at != runs_.end() && at->second.first <= end; ++at) {
    tally(*at, -1);
    if (at->first <= end)
      apply(at->second.is, size_of(at->second.first, at->first));
    if (at != runs_.begin() && std::prev(at)->second.is == at->second.is) {
      tally(*std::prev(at), -1);
      at->second.first = runs_.extract(std::prev(at)).mapped().first;
    }
    tally(*at, 1);
  }
  while (!runs_.empty() && runs_.begin()->second.is.state == record_state::finished) {
    tally(*runs_.begin(), -1);
    start_ = runs_.extract(runs_.begin()).key();
  }
}

void delivery_window::extend(offset end) {
  if (end > end_)
    tally(*runs_.emplace_hint(runs_.end(), end, run{std::exchange(end_, end), {}}), 1);
}

std::uint64_t delivery_window::skip(offset first, offset end) {
  if (first >= end)
    return 0;
  extend(end);
  std::uint64_t skipped = 0;
  change(first, end, [&](status& one, std::uint64_t size) {
    if (one.state != record_state::acquired && one.state != record_state::finished) {
      finish(one);
      skipped += size;
    }
  });
  return skipped;
}

void delivery_window::truncate(offset end) {
  split(end);
  for (auto at = runs_.upper_bound(end); at != runs_.end(); at = runs_.erase(at))
    tally(*at, -1);
  start_ = std::min(start_, end);
  end_ = std::min(end_, end);
  has_changed_ = true;
}

// --- transitions ---

void delivery_window::finish(status& one) {
  one = {record_state::finished};
  has_changed_ = true;
}

void delivery_window::discard(status& one, std::uint64_t size, const window_context& context) {
  if (context.config.counts_failures) {
    failures_.discarded = wrapping_sum(failures_.discarded, size);
    failures_.discarded_at = context.wall;
  }
  finish(one);
}

void delivery_window::give_up(status& one, std::uint64_t size, record_state why, const window_context& context) {
  if (context.config.counts_failures)
    failures_.failed = wrapping_sum(failures_.failed, size);
  (why == record_state::rejected ? context.counts.rejected : context.counts.exhausted) += size;
  one = {why, one.deliveries, one.retries, 0, context.next_write};
  has_changed_ = true;
}

void delivery_window::retry(status& one, std::uint64_t size, const window_context& context) {
  const auto& config = context.config;
  if (one.deliveries + (config.has_own_limit ? one.retries.postponed : 0) >= config.delivery_limit)
    return give_up(one, size, record_state::exhausted, context);
  one = {record_state::delayed, one.deliveries, one.retries, 0, context.next_write};
  if (config.stores_retries)
    one.retries = {one.retries.postponed, one.retries.first == no_timestamp ? context.wall : one.retries.first,
                   context.wall};
  one.due_ms = context.now_ms + one.pause_ms(config);
  has_changed_ = true;
}

void delivery_window::acquire(offset first, offset end, const std::string& member, const window_context& context) {
  context.counts.delivered += size_of(first, end);
  if (is_retry_turn_) {
    next_retry_ = end;
    ++retry_debt_ms_;
  }
  change(first, end, [&](status& one, std::uint64_t) {
    one.make(record_state::acquired, 1);
    one.holder = member;
    one.due_ms = context.now_ms + context.config.lock_ms;
  });
}

/// As in Kafka, offsets below the start pass: they are finished, so a repeated acknowledgement is harmless.
result<void> delivery_window::check(const std::string& member, const acknowledgement& one,
                                    const window_context& context) const {
  if (one.last >= end_)
    return fail(runs_.empty() ? errc::invalid_record_state : errc::invalid_request,
                "offset " + std::to_string(one.last.value()) + " has not been delivered");
  if (one.type >= acknowledge_type::postpone && !context.config.stores_retries)
    return fail(errc::invalid_request, "this acknowledge type needs a higher metadata.version");
  if (one.type == acknowledge_type::renew && !context.config.allows_renewal)
    return fail(errc::invalid_record_state, "share.renew.acknowledge.enable is false");
  for (auto at = runs_.upper_bound(one.first); at != runs_.end() && at->second.first <= one.last; ++at)
    if (const auto& held = at->second.is; held.state != record_state::acquired || held.holder != member)
      return fail(errc::invalid_record_state, "offset " + std::to_string(std::max(one.first, at->second.first).value())
                                                  + "; its lock may have expired");
  return {};
}

void delivery_window::settle(status& one, std::uint64_t size, acknowledge_type type, const window_context& context) {
  switch (type) {
  case acknowledge_type::accept:
    context.counts.accepted += size;
    [[fallthrough]];
  case acknowledge_type::gap:
    finish(one);
    break;
  case acknowledge_type::postpone:
    one.retries = {std::min(one.retries.postponed + std::exchange(one.deliveries, std::int16_t{0}), postponed_max),
                   one.retries.postponed > 0 ? one.retries.first : no_timestamp};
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
    change(one.first, one.last + 1, [&](status& held, std::uint64_t size) { settle(held, size, one.type, context); });
  return {};
}

std::vector<offset_run> delivery_window::held_by(const std::string& member) const {
  std::vector<offset_run> held;
  for (const auto& [end, one] : runs_)
    if (one.is.state == record_state::acquired && one.is.holder == member)
      held.push_back({one.first, end});
  return held;
}

void delivery_window::release(const std::string& member, const window_context& context) {
  for (const auto& held : held_by(member))
    change(held.first, held.end,
           [&](status& one, std::uint64_t size) { settle(one, size, acknowledge_type::release, context); });
}

void delivery_window::undo_deliveries(const std::string& member) {
  for (const auto& held : held_by(member))
    change(held.first, held.end, [](status& one, std::uint64_t) { one.make(record_state::available, -1); });
}

std::int64_t delivery_window::advance(const window_context& context) {
  const std::pair now{context.now_ms, offset{INT64_MAX}};
  auto end_delay = [&](status& one, std::uint64_t size) {
    if (one.state == record_state::acquired) {
      context.counts.expired += size;
      retry(one, size, context);
    } else if (one.write <= context.stored) {
      one.make(record_state::available, 0);
    }
  };
  for (const auto& [due_ms, end] : std::vector(deadlines_.begin(), deadlines_.upper_bound(now)))
    if (const auto found = runs_.find(end); found != runs_.end() && found->second.is.due_ms == due_ms)
      change(found->second.first, end, end_delay);
  while (!dead_.empty() && context.config.dead_letter_topic.empty())
    change(runs_.at(*dead_.begin()).first, *dead_.begin(),
           [&](status& one, std::uint64_t size) { discard(one, size, context); });
  const auto next = deadlines_.upper_bound(now);
  return next == deadlines_.end() ? coordinator::no_deadline_ms : next->first;
}

} // namespace troupe::share
