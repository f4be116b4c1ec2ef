#include "runtime/share/delivery_window.hpp"

#include "runtime/base/backoff.hpp"
#include "runtime/base/cursor.hpp"

namespace troupe::share {

namespace {

std::uint64_t size_of(offset first, offset end) { return static_cast<std::uint64_t>(end.value() - first.value()); }

std::int64_t backoff_ms(std::int16_t deliveries, const metadata::share_config& config) {
  return doubled_backoff(deliveries - 1, config.backoff_ms, std::max(config.backoff_max_ms, config.backoff_ms));
}

} // namespace

// --- storage ---

result<delivery_window> delivery_window::restore(const coordinator::share_state& state, const window_context& context) {
  delivery_window window{state.start};
  for (read_cursor from{state.runs}; from.remaining() > 0;) {
    auto length = from.varlong();
    status one{record_state{from.number<std::int8_t>()}, from.number<std::int8_t>()};
    if (!from.ok() || length <= 0 || window.end_.value() > INT64_MAX - length || one.deliveries < 0
        || one.state < record_state::available || one.state > record_state::exhausted)
      return fail(errc::malformed, "the delivery state at offset " + std::to_string(window.end_.value()));
    if (one.state == record_state::available && one.deliveries > 0)
      one = {record_state::delayed, one.deliveries, {}, context.now_ms + backoff_ms(one.deliveries, context.config)};
    auto first = std::exchange(window.end_, window.end_ + length);
    window.runs_.emplace(window.end_, run{first, std::move(one)});
  }
  return window;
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
  into.finished = 0;
  std::size_t needed = 0; // leaves out a tail of first deliveries
  for (const auto& [end, one] : runs_) {
    auto state = one.is.state >= record_state::acquired ? record_state::available : one.is.state;
    auto deliveries = one.is.deliveries - (one.is.state == record_state::acquired ? 1 : 0);
    to.varlong(end.value() - one.first.value());
    to.number(static_cast<std::int8_t>(state));
    to.number(static_cast<std::int8_t>(deliveries));
    if (state != record_state::available || deliveries > 0)
      needed = encoded.size();
    if (state == record_state::finished)
      into.finished += end.value() - one.first.value();
  }
  into.runs = std::string_view{encoded.data(), needed};
}

// --- queries ---

offset delivery_window::limit(const metadata::share_config& config) const {
  return std::min(start_, offset{INT64_MAX - config.record_locks_max}) + config.record_locks_max;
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
  for (auto at = runs_.upper_bound(first); at != runs_.end() && at->first <= end; ++at)
    apply(at->second.is, size_of(at->second.first, at->first));
  drop_finished();
}

void delivery_window::drop_finished() {
  while (!runs_.empty() && runs_.begin()->second.is.state == record_state::finished)
    start_ = runs_.extract(runs_.begin()).key();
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
  runs_.erase(runs_.upper_bound(end), runs_.end());
  start_ = std::min(start_, end);
  end_ = std::min(end_, end);
  has_changed_ = true;
}

// --- transitions ---

void delivery_window::finish(status& one) {
  one = {record_state::finished};
  has_changed_ = true;
}

void delivery_window::give_up(status& one, record_state why, const window_context& context) {
  one = {why, one.deliveries, {}, 0, context.next_write};
  has_changed_ = true;
}

void delivery_window::retry(status& one, std::uint64_t size, const window_context& context) {
  if (one.deliveries >= context.config.delivery_limit) {
    context.counts.exhausted += size;
    give_up(one, record_state::exhausted, context);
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
    give_up(one, record_state::rejected, context);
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
      finish(one);
    if (one.due_ms > context.now_ms)
      due_ms = std::min(due_ms, one.due_ms);
  });
  for (auto at = runs_.begin(); at != runs_.end();)
    if (auto before = at++; at != runs_.end() && before->second.is == at->second.is)
      at->second.first = runs_.extract(before).mapped().first;
  return due_ms;
}

} // namespace troupe::share
