#include "runtime/worker/time/time_rows.hpp"

#include "runtime/base/crc32c.hpp"
#include "runtime/base/text.hpp"
#include "runtime/worker/state/sized_text.hpp"

namespace troupe::worker {

std::vector<std::string> rows_of_key(state_store& stores, std::string_view table, std::string_view key) {
  std::vector<std::string> found;
  if (!stores.has_table(table) || stores.table(table).size() == 0)
    return found;
  const auto prefix = sized(key);
  auto& rows = stores.table(table);
  for (auto row = rows.first_from(key_order::bytes, prefix); row && row->key.starts_with(prefix);
       row = rows.first_after(key_order::bytes, found.back()))
    found.emplace_back(row->key);
  return found;
}

std::uint64_t due_row::id() const {
  return (std::uint64_t{crc32c(table->name() + value.substr(0, time_bytes))} | 1u << 31) << 21 ^ crc32c(key);
}

std::string_view due_row::owner() const {
  return table->name() == timer_table || table->name() == event_timer_table ? std::string_view{key}
                                                                            : split_sized(key).text;
}

std::string due_row::kind_name() const {
  if (is_result())
    return "a result";
  return is_window() ? "a window" : "a timer";
}

std::string due_row::to_string() const {
  constexpr std::size_t key_max_bytes = 100;
  return kind_name() + " of key '" + printable(owner().substr(0, key_max_bytes)) + "'";
}

timer_key due_row::timer() const {
  if (table->name() != named_timer_table && table->name() != named_event_timer_table)
    return {key};
  const auto [owner, name] = split_sized(key);
  return {owner, name};
}

} // namespace troupe::worker
