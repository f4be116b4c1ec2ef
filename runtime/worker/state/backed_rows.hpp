// The committed rows of one table in a state_backend. Pure.
//
// clang-format off
//     'k' table '/' key               the value
//     'n' table '/' rank key          empty; for each key that is a number. rank: 16 bytes that sort as the numbers do
//     'w' table '/' time key          empty; for each row of a reserved table, by the time that starts its value
//     't' table                       the number of entries | their size, as two times
//     'p'                             the position in the changelog: see changelog_copy.hpp
// clang-format on
#pragma once

#include "runtime/worker/state/state_backend.hpp"
#include "runtime/worker/state/state_order.hpp"

#include <functional>
#include <map>

namespace troupe::worker {

struct table_totals {
  std::size_t entries = 0;
  std::size_t size_bytes = 0;
};

class backed_rows {
public:
  using changes = std::vector<state_backend::change>;
  /// A time and a key.
  using timed_key = std::pair<std::int64_t, std::string>;

  backed_rows(state_backend& backend, std::string table, bool is_timed)
      : backend_(backend), table_(std::move(table)), is_timed_(is_timed) {}

  static std::vector<std::pair<std::string, table_totals>> list_tables(state_backend& backend);

  std::optional<std::string> get(std::string_view key) const { return backend_.get(prefix('k').append(key)); }
  /// The first row from `from` on, or after it, that `is_hidden` does not exclude. Valid until the next call. A row
  /// that is hidden, or that is changed, must stay hidden until forget_hidden().
  const state_backend::row* seek(key_order order, std::optional<std::string_view> from, bool is_inclusive,
                                 const std::function<bool(std::string_view key)>& is_hidden);
  void forget_hidden() { hidden_.clear(); }
  std::vector<timed_key> earliest_from(const timed_key& from, std::size_t count) const;

  /// `existed`: whether the backend has the key now.
  void add_change(changes& to, std::string_view key, const std::optional<std::string>& value, bool existed);
  void add_totals(changes& to, table_totals totals) const;

private:
  std::string prefix(char kind) const { return kind + table_ + '/'; }
  std::string end_of(char kind) const { return kind + table_ + static_cast<char>('/' + 1); }
  void read_ahead(char kind, std::string from, std::size_t count);
  /// The end of the hidden range that contains `position`, or else `position`.
  std::string_view after_hidden(std::string_view position) const;
  void note_hidden(std::string from, std::string end);

  state_backend& backend_;
  std::string table_;
  bool is_timed_;
  // Rows are read ahead, the more the longer a scan goes on. These are all that the backend has in [from, end).
  std::vector<state_backend::row> ahead_;
  std::string ahead_from_;
  std::string ahead_end_;
  state_backend::row found_;
  /// Disjoint ranges [first, second) that have only hidden rows, so that no seek passes over a row twice.
  std::map<std::string, std::string, std::less<>> hidden_;
};

} // namespace troupe::worker
