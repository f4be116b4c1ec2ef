#include "runtime/worker/state/backed_rows.hpp"

#include <algorithm>
#include <bit>
#include <charconv>
#include <cmath>

namespace troupe::worker {

namespace {

constexpr std::size_t number_rank_bytes = 2 * time_bytes;
constexpr std::size_t rows_ahead_min = 4;
constexpr std::size_t rows_ahead_max = 64;

/// The nearest double, and then the exact integer for those that share one. Empty if the key is not a number.
std::string number_rank(std::string_view key) {
  const auto* end = key.data() + key.size();
  double real = 0;
  if (auto parsed = std::from_chars(key.data(), end, real); parsed.ec != std::errc{} || parsed.ptr != end)
    return {};
  auto bits = std::isnan(real) ? INT64_MAX : std::bit_cast<std::int64_t>(real + 0.0);
  auto exact = real < 0 ? INT64_MIN : INT64_MAX;
  std::from_chars(key.data(), end, exact);
  std::string rank;
  append_time(rank, bits < 0 ? bits ^ INT64_MAX : bits);
  append_time(rank, exact);
  return rank;
}

} // namespace

std::vector<std::pair<std::string, table_totals>> backed_rows::list_tables(state_backend& backend) {
  std::vector<std::pair<std::string, table_totals>> tables;
  for (const auto& [key, value] : backend.read("t", "u", SIZE_MAX))
    tables.emplace_back(key.substr(1), table_totals{static_cast<std::size_t>(read_time(value)),
                                                    static_cast<std::size_t>(read_time(value, time_bytes))});
  return tables;
}

void backed_rows::read_ahead(char kind, std::string from, std::size_t count) {
  ahead_ = backend_.read(from, end_of(kind), count);
  ahead_from_ = std::move(from);
  ahead_end_ = ahead_.size() < count ? end_of(kind) : ahead_.back().first + '\0';
}

const state_backend::row* backed_rows::seek(key_order order, std::optional<std::string_view> from, bool is_inclusive,
                                            const std::function<bool(std::string_view key)>& is_hidden) {
  const char kind = order == key_order::bytes ? 'k' : 'n';
  auto position = prefix(kind);
  const auto key_start = position.size() + (kind == 'n' ? number_rank_bytes : 0);
  if (from) {
    auto rank = kind == 'n' ? number_rank(*from) : "";
    if (kind == 'n' && rank.empty()) // what is not a number sorts last
      return nullptr;
    position.append(rank).append(*from).append(is_inclusive ? 0 : 1, '\0');
  }
  const auto start = position;
  const auto end = end_of(kind);
  const state_backend::row* visible = nullptr;
  bool has_skipped = false;
  for (position = after_hidden(start); position < end && !visible;) {
    if (position < ahead_from_ || position >= ahead_end_)
      read_ahead(kind, position,
                 position == ahead_end_ ? std::clamp(2 * ahead_.size(), rows_ahead_min, rows_ahead_max)
                                        : rows_ahead_min);
    const auto at = std::ranges::lower_bound(ahead_, position, {}, &state_backend::row::first);
    if (at == ahead_.end()) {
      position = after_hidden(ahead_end_);
    } else if (is_hidden(std::string_view{at->first}.substr(key_start))) {
      position = after_hidden(at->first + '\0');
      has_skipped = true;
    } else {
      visible = &*at;
    }
  }
  if (has_skipped)
    note_hidden(start, visible ? visible->first : end);
  if (!visible)
    return nullptr;
  const auto key = std::string_view{visible->first}.substr(key_start);
  found_ = {std::string{key}, kind == 'k' ? visible->second : get(key).value_or("")};
  return &found_;
}

std::string_view backed_rows::after_hidden(std::string_view position) const {
  auto next = hidden_.upper_bound(position);
  return next == hidden_.begin() ? position : std::max<std::string_view>(position, std::prev(next)->second);
}

void backed_rows::note_hidden(std::string from, std::string end) {
  auto next = hidden_.upper_bound(from);
  if (next != hidden_.begin() && std::prev(next)->second >= from)
    from = (--next)->first;
  for (; next != hidden_.end() && next->first <= end; next = hidden_.erase(next))
    end = std::max(end, next->second);
  hidden_.emplace(std::move(from), std::move(end));
}

std::vector<backed_rows::timed_key> backed_rows::earliest_from(const timed_key& from, std::size_t count) const {
  auto position = prefix('w');
  const auto time_start = position.size();
  append_time(position, from.first);
  std::vector<timed_key> keys;
  for (const auto& row : backend_.read(position + from.second, end_of('w'), count))
    keys.emplace_back(read_time(row.first, time_start), row.first.substr(time_start + time_bytes));
  return keys;
}

void backed_rows::add_change(changes& to, std::string_view key, const std::optional<std::string>& value, bool existed) {
  if (!value && !existed)
    return;
  ahead_end_.clear();
  to.emplace_back(prefix('k').append(key), value);
  if (!is_timed_) {
    if (auto rank = existed != value.has_value() ? number_rank(key) : ""; !rank.empty())
      to.emplace_back(prefix('n').append(rank).append(key), value ? std::optional<std::string>{""} : std::nullopt);
    return;
  }
  auto before = existed ? get(key) : std::nullopt;
  if (before && value && read_time(*before) == read_time(*value))
    return;
  auto timed = [&](std::string_view row) {
    auto position = prefix('w');
    append_time(position, read_time(row));
    return position.append(key);
  };
  if (before)
    to.emplace_back(timed(*before), std::nullopt);
  if (value)
    to.emplace_back(timed(*value), "");
}

void backed_rows::add_totals(changes& to, table_totals totals) const {
  std::string value;
  append_time(value, static_cast<std::int64_t>(totals.entries));
  append_time(value, static_cast<std::int64_t>(totals.size_bytes));
  to.emplace_back('t' + table_, std::move(value));
}

} // namespace troupe::worker
