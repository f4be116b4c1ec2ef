// The records of two streams that may still meet one of the other stream. Pure.
//
//     key = sized(the record's key) | 'L' or 'R' | its time | a number, for equal times      value = expires at | value
//
// time_tables.hpp erases a row when the watermark reaches its expiry.
#pragma once

#include "runtime/worker/state/sized_text.hpp"
#include "runtime/worker/state/state_store.hpp"

namespace troupe::worker {

struct join_record {
  std::string_view key;
  std::string_view value;
  std::int64_t time_ms = 0;
  bool is_left = true;
};

/// Stores the record, and returns the values of the other side that are at most `window_ms` away, by time.
/// Errors as state_table::set().
inline result<std::vector<std::string>> add_to_join(state_table& table, const join_record& record,
                                                    std::int64_t window_ms, std::int64_t grace_ms) {
  auto first_key = [&](bool is_left, std::int64_t time_ms) {
    auto key = sized(record.key, is_left ? "L" : "R");
    append_time(key, time_ms);
    return key;
  };
  auto rows_between = [&](bool is_left, std::int64_t from_ms, std::int64_t to_ms) {
    std::vector<std::string> values;
    const auto end = first_key(is_left, to_ms + 1);
    for (auto row = table.first_from(key_order::bytes, first_key(is_left, from_ms)); row && row->key < end;
         row = table.first_after(key_order::bytes, std::string{row->key}))
      values.emplace_back(row->value.substr(std::min(time_bytes, row->value.size())));
    return values;
  };
  auto key = first_key(record.is_left, record.time_ms);
  append_time(key, std::ssize(rows_between(record.is_left, record.time_ms, record.time_ms)));
  std::string value;
  append_time(value, record.time_ms + window_ms + grace_ms + 1);
  return table.set(key, value.append(record.value)).transform([&] {
    return rows_between(!record.is_left, record.time_ms - window_ms, record.time_ms + window_ms);
  });
}

} // namespace troupe::worker
