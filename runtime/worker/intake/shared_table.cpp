#include "runtime/worker/intake/shared_table.hpp"

#include "runtime/worker/failures/replayed_letter.hpp"
#include "runtime/worker/state/state_store.hpp"

#include <mutex>
#include <utility>

namespace troupe::worker {

namespace {

/// Once a table is loaded, its partitions are at most a few fetches apart.
constexpr std::size_t live_deletions_max_bytes = 4 << 20;

} // namespace

result<std::optional<std::string>> shared_table::get(std::string_view key) const {
  const std::shared_lock lock{mutex_};
  return is_complete_.transform([&] {
    auto found = rows_.find(key);
    return found == rows_.end() ? std::nullopt : std::optional{found->second.value};
  });
}

std::size_t shared_table::size() const {
  const std::shared_lock lock{mutex_};
  return rows_.size();
}

std::size_t shared_table::size_bytes() const {
  const std::shared_lock lock{mutex_};
  return size_bytes_;
}

result<void> shared_table::apply(const client::record_batch& records) {
  const std::lock_guard lock{mutex_};
  if (!is_complete_)
    return is_complete_;
  for (const auto& record : records) {
    if (!record.key)
      continue;
    const auto overhead_bytes = record.key->size() + state_entry_overhead_bytes;
    auto found = rows_.find(*record.key);
    // A replay repeats an older record. Compaction may have left only the copy, which the replay asks about.
    if ((found != rows_.end() || !is_compacted_) && is_returned_letter(record.headers(), topic_))
      continue;
    // Partitions are read in any order, and clients may disagree on a key's partition.
    const auto is_newer = [&](const row& other) {
      return other.partition != records.partition() && other.timestamp > record.timestamp;
    };
    if (found != rows_.end() && is_newer(found->second))
      continue;
    const auto has_newer_deletion = [&](const row_map& deletions) {
      const auto deleted = deletions.empty() ? deletions.end() : deletions.find(*record.key);
      return deleted != deletions.end() && is_newer(deleted->second);
    };
    if (has_newer_deletion(deletions_) || has_newer_deletion(older_deletions_))
      continue;
    if (!record.value)
      note_deletion(*record.key, {{}, record.timestamp, records.partition()});
    size_bytes_ -= found == rows_.end() ? 0 : overhead_bytes + found->second.value.size();
    size_bytes_ += record.value ? overhead_bytes + record.value->size() : 0;
    if (record.value && found == rows_.end())
      rows_.emplace(*record.key, row{std::string{*record.value}, record.timestamp, records.partition()});
    else if (record.value)
      found->second = {std::string{*record.value}, record.timestamp, records.partition()};
    else if (found != rows_.end())
      rows_.erase(found);
  }
  positions_[records.partition()] = records.next_offset();
  if (size_bytes_ > max_bytes_) {
    is_complete_ = fail(errc::no_space, "table '" + topic_ + "' exceeds table_max_bytes (" + std::to_string(max_bytes_)
                                            + "): raise that, or join by key with the topic as an input");
    rows_ = {};
    size_bytes_ = 0;
  }
  return is_complete_;
}

void shared_table::note_deletion(std::string_view key, row deletion) {
  if (deletions_bytes_ >= deletions_max_bytes_) {
    older_deletions_ = std::exchange(deletions_, {});
    deletions_bytes_ = 0;
  }
  if (deletions_.insert_or_assign(std::string{key}, std::move(deletion)).second)
    deletions_bytes_ += key.size() + state_entry_overhead_bytes;
}

void shared_table::note_loaded() {
  const std::lock_guard lock{mutex_};
  deletions_max_bytes_ = std::min(deletions_max_bytes_, live_deletions_max_bytes);
  older_deletions_ = {};
  if (deletions_bytes_ > deletions_max_bytes_) {
    deletions_ = {};
    deletions_bytes_ = 0;
  }
}

void shared_table::note_end(partition_id partition, offset next) {
  const std::lock_guard lock{mutex_};
  positions_[partition] = next;
}

std::optional<offset> shared_table::next(partition_id partition) const {
  const std::shared_lock lock{mutex_};
  auto found = positions_.find(partition);
  return found == positions_.end() ? std::nullopt : std::optional{found->second};
}

} // namespace troupe::worker
