// What the tests of compaction share: batches of records with keys, and what is in such batches.
#pragma once

#include "runtime/base/bytes.hpp"
#include "runtime/base/random.hpp"
#include "runtime/record/builder.hpp"
#include "runtime/record/record_view.hpp"
#include <troupe/check.hpp>

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace troupe::test {

struct keyed_record {
  std::string key;
  std::optional<std::string> value; ///< nothing: a tombstone
  timestamp_ms time;

  friend bool operator==(const keyed_record&, const keyed_record&) = default;
};

using keyed_records = std::map<offset, keyed_record>;

/// One to eight records of a few keys; a quarter of them are tombstones.
inline bytes keyed_batch(random_source& random, record::batch_options options, std::uint64_t keys) {
  options.compression = static_cast<record::compression>(random.below(5));
  record::batch_builder builder{options};
  for (auto count = 1 + random.below(8); count > 0; --count) {
    auto key = "key " + std::to_string(random.below(keys));
    auto value = std::to_string(random.next()) + std::string(random.below(60), 'v');
    timestamp_ms time{1'000 + static_cast<std::int64_t>(random.below(5'000))};
    CHECK(builder.add(time, key, random.one_in(4) ? std::nullopt : std::optional<std::string_view>{value}).has_value());
  }
  return builder.build();
}

/// Adds the records of a batch.
inline void read_records(const record::batch_view& batch, keyed_records& out) {
  record::decompression_budget budget;
  auto records = record::batch_records::open(batch, budget);
  CHECK(records.has_value());
  while (auto next = records->next()) {
    auto value = next->value ? std::optional{std::string{*next->value}} : std::nullopt;
    out[records->offset_of(*next)] = {std::string{next->key.value_or("")}, value, records->timestamp_of(*next)};
  }
  CHECK(records->ok());
}

/// The offset of the latest record of each key below `end`.
inline std::map<std::string, offset> latest_of(const keyed_records& records, offset end) {
  std::map<std::string, offset> latest;
  for (auto& [at, record] : records)
    if (at < end)
      latest[record.key] = at;
  return latest;
}

} // namespace troupe::test
