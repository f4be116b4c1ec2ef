#include "runtime/worker/rescale/row_owner.hpp"

#include "runtime/worker/asks/state_read.hpp"
#include "runtime/worker/state/binary_store.hpp"
#include "runtime/worker/state/sized_text.hpp"
#include "runtime/worker/time/time_rows.hpp"

namespace troupe::worker {

row_owner owner_of_row(std::string_view changelog_key) {
  const auto table = changelog_key.substr(0, changelog_key.find(state_name_separator));
  const auto key = changelog_key.substr(std::min(changelog_key.size(), table.size() + 1));
  if (table == timer_table || table == event_timer_table)
    return {table, key};
  if (table == named_timer_table || table == named_event_timer_table || table == request_table || table == call_table
      || table == result_table || table.starts_with(window_table_prefix) || table.starts_with(join_table_prefix))
    return {table, split_sized(key).text};
  // The expiry times of a store have its keys.
  const auto store = table.starts_with(expiry_table_prefix) ? table.substr(expiry_table_prefix.size()) : table;
  if (store == call_retry_table)
    return {table, split_sized(key).text};
  if (store == default_store || store == binary_store)
    return {table, key};
  if (store.starts_with(reserved_table_prefix))
    return {table};
  return {table, key, store};
}

} // namespace troupe::worker
