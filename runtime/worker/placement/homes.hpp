// Each key of an entity, or of a type with key_of(), has one home: the instance that Kafka's Java client would choose.
// Pure.
//
//     table __troupe.homes     key "count"       the number of instances among which the keys are divided
//                              key "forwarded"   empty; records have passed through the repartition topic
//                              key "floors"      for each rescale: sized(the watermark of each instance before it)
//                              key "assigned"    empty; a rescale has given homes to the keys of a type that has none
#pragma once

#include "runtime/base/strings.hpp"
#include "runtime/record/partitioner.hpp"
#include "runtime/worker/state/sized_text.hpp"
#include "runtime/worker/state/state_store.hpp"

namespace troupe::worker {

constexpr std::string_view homes_table = "__troupe.homes";
constexpr std::string_view homes_count_key = "count";
constexpr std::string_view homes_forwarded_key = "forwarded";
constexpr std::string_view homes_floors_key = "floors";
constexpr std::string_view homes_assigned_key = "assigned";

inline std::int32_t home_of(std::string_view key, std::int32_t homes) {
  return record::partition_of_key(key, homes).value();
}

/// Nothing until the instance has forwarded a record or was rescaled.
inline std::optional<std::int32_t> stored_homes(state_store& stores) {
  const auto* count = stores.table(homes_table).find(homes_count_key);
  return count ? strings::to_number<std::int32_t>(*count) : std::nullopt;
}

inline bool has_forwarded(state_store& stores) {
  return stores.table(homes_table).find(homes_forwarded_key) != nullptr;
}

/// The highest watermark that the key has had in an earlier home. Its windows up to there have closed.
inline std::int64_t watermark_floor_ms(state_store& stores, std::string_view key) {
  const auto* row = stores.table(homes_table).find(homes_floors_key);
  std::int64_t floor_ms = 0;
  for (const auto times : split_all_sized(row != nullptr ? std::string_view{*row} : ""))
    if (const auto homes = static_cast<std::int32_t>(times.size() / time_bytes); homes > 0)
      floor_ms = std::max(floor_ms, read_time(times, static_cast<std::size_t>(home_of(key, homes)) * time_bytes));
  return floor_ms;
}

/// Errors as state_table::set().
inline result<void> note_forwarding(state_store& stores, std::int32_t homes) {
  auto& table = stores.table(homes_table);
  return table.set(homes_count_key, std::to_string(homes)).and_then([&] { return table.set(homes_forwarded_key, ""); });
}

} // namespace troupe::worker
