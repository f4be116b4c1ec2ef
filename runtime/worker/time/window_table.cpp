#include "runtime/worker/time/window_table.hpp"

#include "runtime/worker/state/sized_text.hpp"

#include <algorithm>

namespace troupe::worker {

namespace {

std::string window_key(std::string_view key, std::int64_t start_ms) {
  auto text = sized(key);
  append_time(text, start_ms);
  return text;
}

std::string window_value(const window_row& window) {
  std::string value;
  value.reserve(2 * time_bytes + window.value.size());
  append_time(value, window.closes_at_ms);
  append_time(value, window.end_ms);
  value += window.value;
  return value;
}

std::string_view without_prefix(std::string_view text, std::size_t size) {
  return text.substr(std::min(size, text.size()));
}

} // namespace

window_row parse_window(state_row row) {
  auto rest = without_prefix(row.key, text_size_bytes);
  auto key = rest.substr(0, rest.size() - std::min(time_bytes, rest.size()));
  return {key, read_time(rest, key.size()), read_time(row.value, time_bytes), read_time(row.value),
          without_prefix(row.value, 2 * time_bytes)};
}

bool has_sessions(state_table& windows) {
  auto& stores = windows.store();
  const auto* row = stores.has_table(grace_table) ? stores.table(grace_table).find(windows.name()) : nullptr;
  return row != nullptr && row->size() > 2 * time_bytes;
}

result<void> window_table::write(const window_row& window) {
  return table_.move_in(window_key(window.key, window.start_ms), window_value(window));
}

result<bool> window_table::add(std::string_view key, std::int64_t time_ms, std::int64_t watermark_ms,
                               const aggregator& aggregate, const bounds& given) {
  return spans_.advance_ms > 0 ? add_to_fixed(key, time_ms, watermark_ms, aggregate, given)
                               : add_to_session(key, time_ms, watermark_ms, aggregate);
}

/// As in Kafka Streams, windows start at multiples of the advance, and not before 1970.
result<bool> window_table::add_to_fixed(std::string_view key, std::int64_t time_ms, std::int64_t watermark_ms,
                                        const aggregator& aggregate, const bounds& given) {
  result<bool> is_added = false;
  auto add_to = [&](std::int64_t start_ms, std::int64_t end_ms) {
    if (!is_added || end_ms + spans_.grace_ms <= watermark_ms)
      return;
    std::vector<std::string> values;
    const auto row_key = window_key(key, start_ms);
    if (const auto* found = table_.find(row_key))
      values.emplace_back(without_prefix(*found, 2 * time_bytes));
    auto value = window_value({key, start_ms, end_ms, end_ms + spans_.grace_ms, aggregate(values)});
    is_added = table_.move_in(row_key, std::move(value)).transform([] { return true; });
  };
  for (const auto& [start_ms, end_ms] : given)
    add_to(start_ms, end_ms);
  for (auto start_ms = time_ms / spans_.advance_ms * spans_.advance_ms;
       given.empty() && start_ms >= 0 && start_ms + spans_.size_ms > time_ms; start_ms -= spans_.advance_ms)
    add_to(start_ms, start_ms + spans_.size_ms);
  return is_added;
}

bool window_table::misses_window(std::int64_t time_ms, std::int64_t watermark_ms, const bounds& given) const {
  if (spans_.advance_ms == 0)
    return false;
  if (!given.empty())
    return std::ranges::min(given).second + spans_.grace_ms <= watermark_ms;
  const auto first = time_ms < spans_.size_ms ? 0 : (time_ms - spans_.size_ms) / spans_.advance_ms + 1;
  return first * spans_.advance_ms + spans_.size_ms + spans_.grace_ms <= watermark_ms;
}

result<bool> window_table::add_to_session(std::string_view key, std::int64_t time_ms, std::int64_t watermark_ms,
                                          const aggregator& aggregate) {
  const auto gap_ms = spans_.size_ms;
  window_row joined{key, time_ms, time_ms};
  std::vector<std::string> values;
  std::vector<std::int64_t> starts;
  for (const auto& one : open(key))
    if (one.start_ms <= time_ms + gap_ms && one.end_ms >= time_ms - gap_ms) {
      joined.start_ms = std::min(joined.start_ms, one.start_ms);
      joined.end_ms = std::max(joined.end_ms, one.end_ms);
      values.emplace_back(one.value);
      starts.push_back(one.start_ms);
    }
  joined.closes_at_ms = joined.end_ms + gap_after_end_ms() + spans_.grace_ms;
  if (joined.closes_at_ms <= watermark_ms)
    return false;
  const auto value = aggregate(values);
  joined.value = value;
  auto written = table_.store().atomically([&] {
    for (auto start_ms : starts)
      if (start_ms != joined.start_ms)
        table_.erase(window_key(key, start_ms));
    return write(joined);
  });
  if (!written)
    return fail(std::move(written));
  return true;
}

result<std::int64_t> window_table::apply_grace(std::int64_t watermark_ms) {
  auto& periods = table_.store().table(grace_table);
  auto closed_until_ms = INT64_MIN / 2;
  auto former_ms = spans_.grace_ms;
  if (const auto* row = periods.find(table_.name())) {
    closed_until_ms = read_time(*row);
    former_ms = read_time(*row, time_bytes);
  } else if (const auto first = table_.earliest()) { // earlier releases store the period only in the windows
    const auto window = parse_window(*first);
    former_ms = window.closes_at_ms - window.end_ms - gap_after_end_ms();
  }
  if (former_ms != spans_.grace_ms) {
    closed_until_ms = std::max(closed_until_ms, watermark_ms - former_ms);
    for (const auto& key : table_.sorted_keys()) {
      auto window = parse_window({key, *table_.find(key)});
      window.closes_at_ms = window.end_ms + gap_after_end_ms() + spans_.grace_ms;
      (void)write(window); // it keeps its size, so it needs no room
    }
  }
  std::string row;
  append_time(row, closed_until_ms);
  append_time(row, spans_.grace_ms);
  if (spans_.advance_ms == 0) // earlier releases ignore it
    row += 'S';
  return periods.set(table_.name(), row).transform([&] { return closed_until_ms + spans_.grace_ms; });
}

std::vector<window_row> window_table::open(std::string_view key) {
  const auto prefix = sized(key);
  std::vector<window_row> found;
  for (auto row = table_.first_from(key_order::bytes, prefix); row && row->key.starts_with(prefix);
       row = table_.first_after(key_order::bytes, row->key)) {
    found.push_back(parse_window({row->key, *table_.find(row->key)})); // unlike the row, that value stays in memory
    found.back().key = key;
  }
  return found;
}

} // namespace troupe::worker
