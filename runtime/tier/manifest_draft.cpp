#include "runtime/tier/manifest_draft.hpp"

#include "runtime/record/thin_batch.hpp"
#include "runtime/record/transactional_producer_id.hpp"
#include "runtime/storage/log/batch_facts.hpp"
#include "runtime/tier/gap_mark.hpp"

#include <troupe/check.hpp>

#include <algorithm>

namespace troupe::tier {

manifest_draft::manifest_draft(manifest committed, metadata::tier_state state, const std::string& folder)
    : content_(std::move(committed)), state_(std::move(state)) {
  auto& folders = content_.folders;
  own_folder_ = static_cast<std::uint32_t>(std::ranges::find(folders, folder) - folders.begin());
  if (own_folder_ == folders.size())
    folders.push_back(folder);
  if (!state_.manifest.empty())
    dropped_.push_back(state_.manifest);
  drop_below(state_.has_records() ? state_.start : offset{INT64_MAX});
}

void manifest_draft::drop_below(offset start) {
  auto& parts = content_.parts;
  auto kept = std::ranges::upper_bound(parts, start, {}, &part::end);
  for (const auto& one : std::span{parts.begin(), kept})
    dropped_.push_back(content_.key_of(one));
  parts.erase(parts.begin(), kept);
  storage::epoch_cache epochs{std::move(content_.epochs)};
  epochs.truncate_front(start);
  content_.epochs = parts.empty() ? std::vector<storage::epoch_start>{} : epochs.starts();
  if (parts.empty())
    content_.unfinished.clear();
}

void manifest_draft::restart(offset start, offset compacted_end) {
  drop_below(offset{INT64_MAX});
  content_.compacted_end = compacted_end;
  state_.start = state_.end = start;
  state_.last_epoch = no_leader_epoch;
}

void manifest_draft::rebase(const manifest& committed, std::string key) {
  dropped_ = {std::move(key)};
  for (const auto& one : committed.parts)
    dropped_.push_back(committed.key_of(one));
}

void manifest_draft::replace(const part& original, const part& copy) {
  const auto found = std::ranges::lower_bound(content_.parts, original.base, {}, &part::base);
  if (found == content_.parts.end() || *found != original)
    return;
  dropped_.push_back(content_.key_of(original));
  *found = copy;
}

void manifest_draft::follow_transactions(const bytes& slice) {
  auto& unfinished = content_.unfinished;
  for (record::batch_cursor batches{slice.view()}; auto batch = batches.next();) {
    auto facts = storage::facts_of(*batch);
    if (facts.part == storage::transaction_part::none || !record::is_transactional_producer(facts.producer))
      continue;
    auto known = std::ranges::find(unfinished, facts.producer, &unfinished_transaction::producer);
    if (facts.part == storage::transaction_part::records && known == unfinished.end())
      unfinished.push_back({facts.producer, facts.producer_epoch, facts.base});
    else if (facts.part != storage::transaction_part::records && known != unfinished.end())
      unfinished.erase(known);
  }
}

void manifest_draft::note_outcomes(offset end, const storage::finished_transactions& aborted) {
  if (content_.unfinished.empty())
    return;
  auto spanning = aborted.overlapping(end - 1, end);
  for (auto& one : content_.unfinished)
    one.commits = std::ranges::count(spanning, one.producer, &record::aborted_transaction::producer) == 0;
}

void manifest_draft::add(part object, const std::vector<storage::epoch_start>& epochs) {
  CHECK(object.base == state_.end, "an upload starts at the tiered end");
  object.folder = own_folder_;
  content_.parts.push_back(object);
  storage::epoch_cache history{std::move(content_.epochs)};
  for (const auto& [epoch, start] : epochs)
    history.add(epoch, start);
  content_.epochs = history.starts();
  state_.end = object.end;
  state_.last_epoch = history.last();
  state_.uploaded_at = object.uploaded_at;
}

std::span<const part> manifest_draft::sealable(std::size_t page_objects) const {
  const std::span parts{content_.parts};
  auto stays = [](const part& one) { return one.is_page || is_gap_object(one); };
  auto loose = static_cast<std::size_t>(std::find_if(parts.rbegin(), parts.rend(), stays) - parts.rbegin());
  auto needed = loose == parts.size() ? 2 * page_objects : page_objects;
  return parts.last(loose >= needed ? page_objects : 0);
}

void manifest_draft::seal(std::size_t page_objects, const object_id& page) {
  auto entry = summary_of(sealable(page_objects));
  entry.id = page;
  entry.folder = own_folder_;
  content_.parts.resize(content_.parts.size() - page_objects);
  content_.parts.push_back(entry);
}

const part* manifest_draft::front_page() const {
  return !content_.parts.empty() && content_.parts.front().is_page ? &content_.parts.front() : nullptr;
}

void manifest_draft::unseal(const part_list& objects) {
  auto& parts = content_.parts;
  dropped_.push_back(content_.key_of(parts.front()));
  parts.insert(parts.erase(parts.begin()), objects.begin(), objects.end());
  drop_below(state_.start);
}

metadata::tier_state manifest_draft::state(std::string key) const {
  auto all = content_.parts.empty() ? part{} : summary_of(content_.parts);
  auto next = state_;
  ++next.sequence;
  next.manifest = std::move(key);
  next.size_bytes = static_cast<std::int64_t>(all.data_bytes);
  next.max_timestamp = all.max_timestamp;
  next.history.is_adopted = false;
  return next;
}

object_builder gap_object(offset base, offset end, leader_epoch epoch, std::size_t block_bytes) {
  object_builder builder{base, block_bytes};
  while (builder.end() < end)
    builder.add(record::empty_batch(builder.end(), std::min(end, builder.end() + INT32_MAX) - 1,
                                    std::max(epoch, leader_epoch{0})));
  return builder;
}

bool is_gap_object(const part& one) {
  auto batches = static_cast<std::uint64_t>((one.end - one.base - 1) / INT32_MAX + 1);
  return !one.is_page
         && (one.data_bytes == batches * record::position::records || one.uploaded_at == marked_gap_upload_time);
}

offset retained_start(const manifest& listed, offset start, storage::retention_limits limits, std::uint64_t local_bytes,
                      timestamp_ms now) {
  auto parts = parts_from(listed.parts, start);
  auto log_bytes = local_bytes + (parts.empty() ? 0 : summary_of(parts).data_bytes);
  for (const auto& one : parts) {
    auto newest = one.max_timestamp == no_timestamp ? one.uploaded_at : one.max_timestamp;
    if (limits.counts_from_write)
      newest = std::max(newest, one.uploaded_at);
    if (one.is_page || !limits.expires(newest, one.data_bytes, log_bytes, now))
      break;
    start = one.end;
    log_bytes -= one.data_bytes;
  }
  return start;
}

} // namespace troupe::tier
