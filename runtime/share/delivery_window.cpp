#include "runtime/share/delivery_window.hpp"

#include "runtime/base/backoff.hpp"
#include "runtime/base/cursor.hpp"

namespace troupe::share {

namespace {

std::uint64_t size_of(offset first, offset end) { return static_cast<std::uint64_t>(end.value() - first.value()); }

std::int64_t backoff_ms(std::int16_t deliveries, const metadata::share_config& config) {
  return doubled_backoff(deliveries - 1, config.backoff_ms, std::max(config.backoff_max_ms, config.backoff_ms));
}

/// No run is empty, so a length of 0 marks the totals.
failure_totals read_failures(read_cursor& from) {
  if (auto ahead = from; ahead.remaining() == 0 || ahead.varlong() != 0)
    return {};
  from.varlong();
  return {from.varlong(), from.varlong(), timestamp_ms{from.varlong()}};
}

/// Wraps around instead of overflowing, because a stored total can have any value.
void add_to_total(std::int64_t& total, std::uint64_t count) {
  total = static_cast<std::int64_t>(static_cast<std::uint64_t>(total) + count);
}

} // namespace

// --- storage ---

result<delivery_window> delivery_window::restore(const coordinator::share_state& state, const window_context& context) {
  delivery_window window{state.start};
  read_cursor from{state.runs};
  window.failures_ = read_failures(from);
  while (from.remaining() > 0 || !from.ok()) {
    auto length = from.varlong();
    status one{record_state{from.number<std::int8_t>()}, from.number<std::int8_t>()};
    if (!from.ok() || length <= 0 || window.end_.value() > INT64_MAX - length || one.deliveries < 0
        || one.state < record_state::available || one.state > record_state::exhausted)
      return fail(errc::malformed, "the delivery state at offset " + std::to_string(window.end_.value()));
    if (one.state == record_state::available && one.deliveries > 0)
      one = {record_state::delayed, one.deliveries, {}, context.now_ms + backoff_ms(one.deliveries, context.config)};
    auto first = std::exchange(window.end_, window.end_ + length);
    window.tally(*window.runs_.emplace(window.end_, run{first, std::move(one)}).first, 1);
  }
  return window;
}

failure_totals failures_of(const coordinator::share_state& state) {
  read_cursor from{state.runs};
  return read_failures(from);
}

bool has_dead_records(const coordinator::share_state& state) {
  const metadata::share_config config;
  delivery_counts counts;
  const window_context context{config, 0, 0, 0, counts};
  auto window = delivery_window::restore(state, context);
  return window && window->next_dead(state.start, context);
}

void delivery_window::store(coordinator::share_state& into) const {
  std::vector<char> encoded;
  write_cursor to{encoded};
  into.start = start_;
  into.finished = finished_count_;
  if (failures_.failed > 0 || failures_.discarded > 0)
    for (auto number : {std::int64_t{0}, failures_.failed, failures_.discarded, failures_.discarded_at.value()})
      to.varlong(number);
  auto stored_form = [](const status& one) {
    return std::pair{one.state >= record_state::acquired ? record_state::available : one.state,
                     one.deliveries - (one.state == record_state::acquired ? 1 : 0)};
  };
  auto needed = encoded.size(); // leaves out a tail of first deliveries
  auto first = start_;
  for (auto next = runs_.begin(); next != runs_.end();) {
    const auto& [end, one] = *next++;
    if (next != runs_.end() && stored_form(next->second.is) == stored_form(one.is))
      continue;
    const auto [state, deliveries] = stored_form(one.is);
    to.varlong(end.value() - std::exchange(first, end).value());
    to.number(static_cast<std::int8_t>(state));
    to.number(static_cast<std::int8_t>(deliveries));
    if (state != record_state::available || deliveries > 0)
      needed = encoded.size();
  }
  into.runs = std::string_view{encoded.data(), needed};
}

// --- queries ---

offset delivery_window::limit(const metadata::share_config& config) const {
  const auto exempt = finished_count_ + std::min(retry_count_, retry_limit_factor * config.record_locks_max);
  return std::min(start_ + exempt, offset{INT64_MAX - config.record_locks_max}) + config.record_locks_max;
}

std::optional<offset_run> delivery_window::next_available(offset from, const metadata::share_config& config) const {
  for (auto at = runs_.upper_bound(from); at != runs_.end(); ++at) {
    const auto& one = at->second;
    auto first = std::max(from, one.first);
    if (one.is.state == record_state::available && (one.is.deliveries > 0 || first < limit(config)))
      return offset_run{first, at->first, one.is.deliveries};
  }
  return runs_.empty() || end_ < limit(config) ? std::optional{offset_run{end_, end_}} : std::nullopt;
}

std::optional<offset_run> delivery_window::next_dead(offset from, const window_context& context) const {
  for (auto at = runs_.upper_bound(from); at != runs_.end(); ++at)
    if (const auto& one = at->second; one.is.is_dead() && one.is.write <= context.stored)
      return offset_run{std::max(from, one.first), at->first, one.is.deliveries, one.is.state};
  return std::nullopt;
}

// --- runs ---

void delivery_window::tally(const run_map::value_type& entry, std::int64_t sign) {
  const auto& [first, one] = entry.second;
  const auto count = sign * (entry.first.value() - first.value());
  if (one.state == record_state::finished)
    finished_count_ += count;
  else if (one.state == record_state::delayed || (one.state == record_state::available && one.deliveries > 0))
    retry_count_ += count;
}

void delivery_window::split(offset at) {
  if (auto found = runs_.upper_bound(at); found != runs_.end() && found->second.first < at) {
    runs_.emplace_hint(found, at, found->second);
    found->second.first = at;
  }
}

template <class Change>
void delivery_window::change(offset first, offset end, Change apply) {
  split(first);
  split(end);
  for (auto at = runs_.upper_bound(first); at != runs_.end() && at->first <= end; ++at) {
    tally(*at, -1);
    apply(at->second.is, size_of(at->second.first, at->first));
    tally(*at, 1);
  }
  drop_finished();
}

void delivery_window::drop_finished() {
  while (!runs_.empty() && runs_.begin()->second.is.state == record_state::finished) {
    tally(*runs_.begin(), -1);
    start_ = runs_.extract(runs_.begin()).key();
  }
}

void delivery_window::extend(offset end) {
  if (end > end_)
    runs_.emplace_hint(runs_.end(), end, run{std::exchange(end_, end), {}});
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
    add_to_total(failures_.discarded, size);
    failures_.discarded_at = context.wall;
  }
  finish(one);
}

void delivery_window::give_up(status& one, std::uint64_t size, record_state why, const window_context& context) {
  if (context.config.counts_failures)
    add_to_total(failures_.failed, size);
  one = {why, one.deliveries, {}, 0, context.next_write};
  has_changed_ = true;
}

void delivery_window::retry(status& one, std::uint64_t size, const window_context& context) {
  if (one.deliveries >= context.config.delivery_limit) {
    context.counts.exhausted += size;
    give_up(one, size, record_state::exhausted, context);
    return;
  }
  auto due_ms = context.now_ms + backoff_ms(one.deliveries, context.config);
  one = {record_state::delayed, one.deliveries, {}, due_ms, context.next_write};
  has_changed_ = true;
}

void delivery_window::acquire(offset first, offset end, const std::string& member, const window_context& context) {
  context.counts.delivered += size_of(first, end);
  change(first, end, [&](status& one, std::uint64_t) {
    one = {record_state::acquired, static_cast<std::int16_t>(one.deliveries + 1), member,
           context.now_ms + context.config.lock_ms};
  });
}

/// As in Kafka, offsets below the start pass: they are finished, so a repeated acknowledgement is harmless.
result<void> delivery_window::check(const std::string& member, const acknowledgement& one,
                                    const window_context& context) const {
  if (one.last >= end_)
    return fail(runs_.empty() ? errc::invalid_record_state : errc::invalid_request,
                "offset " + std::to_string(one.last.value()) + " has not been delivered");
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
  case acknowledge_type::release:
    context.counts.released += size;
    retry(one, size, context);
    break;
  case acknowledge_type::reject:
    context.counts.rejected += size;
    give_up(one, size, record_state::rejected, context);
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

void delivery_window::release(const std::string& member, const window_context& context) {
  change(start_, end_, [&](status& one, std::uint64_t size) {
    if (one.state == record_state::acquired && one.holder == member)
      settle(one, size, acknowledge_type::release, context);
  });
}

void delivery_window::undo_deliveries(const std::string& member) {
  change(start_, end_, [&](status& one, std::uint64_t) {
    if (one.state == record_state::acquired && one.holder == member) // this is how it is stored already
      one = {record_state::available, static_cast<std::int16_t>(one.deliveries - 1)};
  });
}

std::int64_t delivery_window::advance(const window_context& context) {
  auto due_ms = coordinator::no_deadline_ms;
  change(start_, end_, [&](status& one, std::uint64_t size) {
    if (one.state == record_state::acquired && one.due_ms <= context.now_ms) {
      context.counts.expired += size;
      retry(one, size, context);
    }
    if (one.state == record_state::delayed && one.due_ms <= context.now_ms && one.write <= context.stored)
      one = {record_state::available, one.deliveries};
    if (one.is_dead() && context.config.dead_letter_topic.empty())
      discard(one, size, context);
    if (one.due_ms > context.now_ms)
      due_ms = std::min(due_ms, one.due_ms);
  });
  for (auto at = runs_.begin(); at != runs_.end();)
    if (auto before = at++; at != runs_.end() && before->second.is == at->second.is)
      at->second.first = runs_.extract(before).mapped().first;
  return due_ms;
}

} // namespace troupe::share
