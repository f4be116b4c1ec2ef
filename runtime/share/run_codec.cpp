#include "runtime/share/run_codec.hpp"

#include "runtime/share/run_table.hpp"

namespace troupe::share {

namespace {

// No stored run is empty, so these lengths mark the parts of the totals.
constexpr std::int64_t failed_totals_mark = 0;
constexpr std::int64_t waiting_totals_mark = -1;
constexpr std::int64_t lost_totals_mark = -2;
constexpr std::int64_t spent_totals_mark = -3;
/// In place of a stored record_state.
constexpr std::int8_t same_as_snapshot = 4;
/// Added to a stored record_state.
constexpr std::int8_t history_follows = 8;

std::string as_varlongs(std::initializer_list<std::int64_t> numbers) {
  std::vector<char> encoded;
  write_cursor to{encoded};
  for (const auto number : numbers)
    to.varlong(number);
  return {encoded.begin(), encoded.end()};
}

/// Consumes the mark if it comes next.
bool take_mark(read_cursor& from, std::int64_t mark) {
  auto ahead = from;
  if (ahead.remaining() == 0 || ahead.varlong() != mark)
    return false;
  from = ahead;
  return true;
}

/// `previous_first` is the first failure of the previous history, to which this one is relative.
retry_history decode_history(read_cursor& from, std::int64_t previous_first) {
  const auto postponed = std::clamp<std::int64_t>(from.varlong(), 0, postponed_max);
  const auto first = wrapping_sum(previous_first, from.varlong());
  const auto last = wrapping_sum(first, from.varlong());
  return {static_cast<std::int32_t>(postponed), timestamp_ms{first}, timestamp_ms{last}};
}

} // namespace

// --- totals ---

std::string encode_totals(const stored_totals& totals) {
  const auto& failures = totals.failures;
  std::string encoded;
  if (failures.failed > 0 || failures.discarded > 0)
    encoded += as_varlongs({failed_totals_mark, failures.failed, failures.discarded, failures.discarded_at.value()});
  if (failures.waiting_since != no_timestamp || totals.awaits_start)
    encoded += as_varlongs(
        {waiting_totals_mark, failures.waiting, failures.waiting_since.value(), totals.awaits_start ? 1 : 0});
  if (failures.lost > 0)
    encoded += as_varlongs({lost_totals_mark, failures.lost, failures.lost_at.value()});
  if (totals.spent)
    encoded += as_varlongs({spent_totals_mark, totals.spent->below.value(), totals.spent->failed_at.value()});
  return encoded;
}

stored_totals decode_totals(read_cursor& from) {
  stored_totals totals;
  auto& failures = totals.failures;
  if (take_mark(from, failed_totals_mark)) {
    failures.failed = from.varlong();
    failures.discarded = from.varlong();
    failures.discarded_at = timestamp_ms{from.varlong()};
  }
  if (take_mark(from, waiting_totals_mark)) {
    failures.waiting = from.varlong();
    failures.waiting_since = timestamp_ms{from.varlong()};
    totals.awaits_start = from.varlong() != 0;
  }
  if (take_mark(from, lost_totals_mark)) {
    failures.lost = from.varlong();
    failures.lost_at = timestamp_ms{from.varlong()};
  }
  if (take_mark(from, spent_totals_mark)) {
    totals.spent.emplace();
    totals.spent->below = offset{from.varlong()};
    totals.spent->failed_at = timestamp_ms{from.varlong()};
  }
  return totals;
}

// --- runs ---

void run_encoder::extend(offset end, const stored_status& status) {
  if (end <= (runs_.empty() ? start_ : runs_.back().first))
    return;
  if (!runs_.empty() && runs_.back().second == status)
    runs_.back().first = end;
  else
    runs_.emplace_back(end, status);
}

std::string run_encoder::encode() const {
  std::span written{runs_};
  if (!written.empty() && written.back().second == stored_status{})
    written = written.first(written.size() - 1);

  std::vector<char> encoded;
  write_cursor to{encoded};
  auto first = start_;
  std::int64_t previous_first_failure = 0;
  for (const auto& [end, status] : written) {
    const auto& history = status.retries;
    const auto has_history = history.first != no_timestamp;
    const auto code = status.is_as_in_snapshot ? same_as_snapshot : static_cast<std::int8_t>(status.state);
    to.varlong(end - first);
    to.number(static_cast<std::int8_t>(has_history ? code | history_follows : code));
    to.number(static_cast<std::int8_t>(status.deliveries));
    if (has_history) {
      to.varlong(history.postponed);
      to.varlong(history.first.value() - previous_first_failure);
      to.varlong(history.last.value() - history.first.value());
      previous_first_failure = history.first.value();
    }
    first = end;
  }
  return {encoded.begin(), encoded.end()};
}

std::string run_encoder::encode_snapshot() const { return as_varlongs({start_.value()}) + encode(); }

result<void> decode_runs(read_cursor from, offset start, const run_visitor& visit) {
  std::int64_t previous_first_failure = 0;
  while (from.remaining() > 0 || !from.ok()) {
    const auto length = from.varlong();
    const auto code = from.number<std::int8_t>();
    stored_status status{record_state{static_cast<std::int8_t>(code & ~history_follows)}, from.number<std::int8_t>()};
    auto is_valid = length > 0 && start >= offset{0} && length <= max_offset - start && status.deliveries >= 0;
    if ((code & history_follows) != 0) {
      status.retries = decode_history(from, previous_first_failure);
      previous_first_failure = status.retries.first.value();
      is_valid &= std::min(status.retries.first, status.retries.last) > no_timestamp;
    }
    if (code == same_as_snapshot)
      status = {.is_as_in_snapshot = true};
    is_valid &= status.state >= record_state::available && status.state <= record_state::exhausted;
    if (!from.ok() || !is_valid)
      return fail(errc::malformed, "the delivery state at offset " + std::to_string(start.value()));
    visit(start, start + length, status);
    start = start + length;
  }
  return {};
}

result<void> decode_snapshot(std::string_view snapshot, const run_visitor& visit) {
  read_cursor from{snapshot};
  const offset start{from.varlong()};
  return decode_runs(from, start, visit);
}

} // namespace troupe::share
