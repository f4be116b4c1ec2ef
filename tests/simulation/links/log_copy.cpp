#include "tests/simulation/links/log_copy.hpp"

#include "runtime/record/record_view.hpp"
#include "tests/simulation/transactions/fetched_batches.hpp"

#include <algorithm>

#include <spdlog/fmt/fmt.h>

namespace troupe::simulation::cluster {

namespace {

log_entry::kind kind_of(const record::batch_view& batch) {
  if (auto marker = record::marker_of(batch))
    return marker->commits ? log_entry::kind::commit : log_entry::kind::abort;
  return batch.is_transactional() ? log_entry::kind::transactional : log_entry::kind::plain;
}

bool has_same_content(const log_entry& a, const log_entry& b) {
  return std::tie(a.what, a.key, a.value, a.timestamp) == std::tie(b.what, b.key, b.value, b.timestamp);
}

} // namespace

std::string log_entry::to_string() const {
  if (is_marker())
    return what == kind::commit ? "a commit marker" : "an abort marker";
  return fmt::format("'{}' = '{:.24}' of {}", key, value.value_or("null"), timestamp);
}

std::int64_t log_copy::take(const wire::fetch_response::partition_data& data, std::int64_t from, bool is_committed) {
  start = data.log_start_offset;
  stable = data.last_stable_offset;
  end = data.high_watermark;
  auto next = from;
  for_each_batch(data, [&](const record::batch_view& batch, bool is_aborted) {
    next = batch.next_offset().value();
    if (is_committed && (is_aborted || batch.is_control()))
      return;
    record::decompression_budget budget;
    auto records = record::batch_records::open(batch, budget);
    while (auto one = records.value().next())
      if (auto at = records->offset_of(*one).value(); at >= from)
        (is_committed ? committed : uncommitted)
            .emplace(at, log_entry{kind_of(batch), std::string{one->key.value_or("")},
                                   std::optional<std::string>{one->value}, records->timestamp_of(*one).value(),
                                   batch.producer_id().value()});
  });
  return next;
}

bool log_copy::delivers(std::int64_t at, const std::string& key, bool is_compacted) const {
  auto has_key = [&key](const auto& later) { return later.second.key == key; };
  return committed.contains(at) || (is_compacted && std::any_of(committed.upper_bound(at), committed.end(), has_key));
}

std::int64_t log_copy::decided_at(std::int64_t at, const log_entry& record) const {
  if (record.what != log_entry::kind::transactional)
    return at;
  auto marker = std::find_if(uncommitted.upper_bound(at), uncommitted.end(), [&record](const auto& later) {
    return later.second.is_marker() && later.second.producer == record.producer;
  });
  return marker == uncommitted.end() ? at : marker->first;
}

std::string find_foreign_record(const log_copy& source, const log_copy& seen, const copy_rules& rules) {
  for (const auto* level : {&seen.uncommitted, &seen.committed})
    for (auto one = level->lower_bound(source.start); one != level->end() && one->first < rules.promoted_at; ++one) {
      const auto& [at, entry] = *one;
      auto original = source.uncommitted.find(at);
      auto is_gone = original == source.uncommitted.end();
      if (is_gone && rules.is_lost_at_source(at))
        continue;
      if (is_gone ? !rules.is_compacted : !has_same_content(entry, original->second))
        return fmt::format("has {} at {}, where the source has {}", entry.to_string(), at,
                           is_gone ? "nothing" : original->second.to_string());
      if (level == &seen.uncommitted)
        continue;
      if (!source.delivers(at, entry.key, is_gone))
        return fmt::format("delivers {} at {}, which the source has aborted", entry.to_string(), at);
      if (!is_gone && source.decided_at(at, original->second) >= rules.promoted_at)
        return fmt::format("delivers {} at {}, whose transaction was open at the promotion", entry.to_string(), at);
    }
  return {};
}

std::string find_missing_record(const log_copy& source, const log_copy& mirror, const copy_rules& rules) {
  for (const auto& [at, entry] : source.uncommitted)
    if (at >= mirror.start && at < rules.promoted_at && !rules.is_compacted && !mirror.uncommitted.contains(at)
        && !rules.is_lost_at_mirror(at))
      return fmt::format("lacks {} at {}", entry.to_string(), at);
  for (const auto& [at, entry] : source.committed)
    if (at >= mirror.start && source.decided_at(at, entry) < rules.promoted_at
        && !mirror.delivers(at, entry.key, rules.is_compacted) && !rules.is_lost_at_mirror(at))
      return fmt::format("does not deliver {} at {}, which is committed", entry.to_string(), at);
  return {};
}

} // namespace troupe::simulation::cluster
