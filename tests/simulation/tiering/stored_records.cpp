#include "tests/simulation/tiering/stored_records.hpp"

#include "runtime/record/record_view.hpp"

#include <ranges>
#include <set>

namespace troupe::simulation::cluster {

namespace {

using record_fate = known_record::outcome;

bool is_aborted_in(const tier::footer& index, const record::batch_view& batch) {
  return batch.is_transactional()
         && std::ranges::count(index.aborted.overlapping(batch.base_offset(), batch.next_offset()), batch.producer_id(),
                               &record::aborted_transaction::producer)
                > 0;
}

result<void> read_stored_batch(const record::batch_view& batch, object_records& into) {
  record::decompression_budget budget;
  auto records = record::batch_records::open(batch, budget);
  if (!records)
    return fail(std::move(records));
  while (auto one = records->next())
    into[records->offset_of(*one).value()] = {std::string{one->key.value_or("")},
                                              std::optional<std::string>{one->value}};
  return {};
}

using record_index = std::map<std::int64_t, const known_record*>;

std::string first_foreign(const record_index& stored, const known_log& known) {
  for (auto [at, record] : stored) {
    auto found = known.records.find(at);
    if (found == known.records.end() ? known.has_all_committed : found->second.fate == record_fate::aborted)
      return "offset " + std::to_string(at) + " counts as committed, but its transaction was aborted";
    if (found != known.records.end() && (found->second.key != record->key || found->second.value != record->value))
      return "offset " + std::to_string(at) + " has another record than clients know";
  }
  return {};
}

/// A compacted backup may lack a record that a later one replaces, and a tombstone once the key's older records are
/// gone.
std::string first_missing(const stored_range& range, const record_index& stored, const known_log& known) {
  std::map<std::string_view, std::int64_t> latest_stored;
  for (auto [at, record] : stored)
    latest_stored[record->key] = at;
  std::set<std::string_view> removed;
  const std::ranges::subrange expected{known.records.lower_bound(range.start), known.records.lower_bound(range.end)};
  for (const auto& [at, record] : expected | std::views::reverse) {
    auto latest = latest_stored.find(record.key);
    if (latest == latest_stored.end() && !record.value && record.fate != record_fate::aborted)
      removed.insert(record.key);
    auto is_replaced = latest == latest_stored.end() ? removed.contains(record.key) : latest->second > at;
    if (record.fate == record_fate::committed && !stored.contains(at) && !(range.is_compacted && is_replaced))
      return "offset " + std::to_string(at) + " with key '" + record.key + "' is missing";
  }
  return {};
}

} // namespace

result<object_records> read_object(std::string_view data, const tier::part& entry) {
  auto index = tier::decode_footer(data.substr(std::min<std::size_t>(entry.data_bytes, data.size())), entry);
  if (!index)
    return fail(std::move(index));
  object_records found;
  for (const auto& block : index->blocks) {
    auto content = data.substr(block.range.position, block.range.size_bytes);
    auto outcome = tier::verify_block(content, block);
    for (record::batch_cursor batches{content}; auto batch = batches.next();)
      if (outcome && !batch->is_control() && !is_aborted_in(*index, *batch))
        outcome = read_stored_batch(*batch, found);
    if (!outcome)
      return fail(std::move(outcome));
  }
  return found;
}

std::string first_difference(const stored_range& stored, const known_log& known) {
  record_index records;
  for (const auto& object : stored.objects)
    for (auto one = object->lower_bound(std::max(stored.start, known.from));
         one != object->end() && one->first < stored.end; ++one)
      records[one->first] = &one->second;
  auto difference = first_foreign(records, known);
  return difference.empty() ? first_missing(stored, records, known) : difference;
}

} // namespace troupe::simulation::cluster
