#include "actors/partition/log/replicated_batches.hpp"

#include "runtime/record/batch_view.hpp"
#include "runtime/record/thin_batch.hpp"
#include "runtime/storage/log/batch_facts.hpp"

namespace troupe {

std::optional<std::vector<storage::tail_batch>> split_replicated(const bytes& body, std::uint32_t count) {
  std::vector<storage::tail_batch> batches;
  record::batch_cursor cursor{body.view()};
  for (auto at = cursor.position(); auto batch = cursor.next(); at = cursor.position()) {
    if (!batch->crc_ok())
      return std::nullopt;
    batches.push_back({body.slice(at, batch->size()), storage::facts_of(*batch)});
  }
  if (cursor.position() != body.size() || batches.size() != count)
    return std::nullopt;
  return batches;
}

void take_rest_of_empty(std::vector<storage::tail_batch>& batches, offset log_end) {
  if (batches.empty() || batches.front().facts.base >= log_end || batches.front().facts.last < log_end)
    return;
  auto& [data, facts] = batches.front();
  if (record::batch_view::parse(data.view())->record_count() > 0)
    return;
  data = record::empty_batch(log_end, facts.last, facts.epoch);
  facts = storage::facts_of(*record::batch_view::parse(data.view()));
}

std::vector<replication::batch_extent> extents_of(const std::vector<storage::tail_batch>& batches) {
  std::vector<replication::batch_extent> extents;
  for (auto& batch : batches)
    extents.push_back({batch.facts.base, batch.facts.last, batch.facts.epoch});
  return extents;
}

} // namespace troupe
