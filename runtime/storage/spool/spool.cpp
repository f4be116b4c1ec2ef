#include "runtime/storage/spool/spool.hpp"

#include "runtime/base/strings.hpp"

#include <algorithm>
#include <utility>

namespace troupe::storage {

namespace {

/// Overwrites a descriptor's magic number.
constexpr std::string_view erased_mark{"\0\0\0\0", 4};
/// Above the size of any file that a node writes.
constexpr std::uint64_t spool_file_max_bytes = 64 * limits::mib;

/// After a power cut an erased descriptor may come back, and its batch may be of a history that the log has left.
bool continues(log_position appended_to, log_position log) {
  return appended_to.end == log.end
         && (appended_to.last_epoch == log.last_epoch || appended_to.last_epoch == no_leader_epoch
             || log.last_epoch == no_leader_epoch);
}

std::optional<record::batch_view> described_batch(const spool_descriptor& descriptor, std::string_view data) {
  auto view = record::batch_view::parse(data);
  if (!view || view->size() != descriptor.size_bytes || spooled_header_crc(data) != descriptor.header_crc
      || !view->crc_ok() || view->next_offset() <= descriptor.after.end)
    return std::nullopt;
  return *view;
}

} // namespace

bool spool::part::has_room_for(std::size_t batch_bytes) const {
  return (next_slot + 1) * spool_descriptor_bytes <= spool_table_bytes(size_bytes)
         && next_position + batch_bytes <= size_bytes;
}

void spool::part::rewind() {
  next_slot = 0;
  next_position = static_cast<std::uint32_t>(spool_table_bytes(size_bytes));
}

// --- recovery ---

result<bool> spool::recover() {
  auto names = files_.list(directory_);
  if (!names)
    return names.error() == errc::not_found ? result<bool>{false} : fail(std::move(names));
  auto is_whole = true;
  for (const auto& name : *names) {
    auto number = strings::to_number<std::uint32_t>(name);
    if (!number || std::to_string(*number) != name)
      continue;
    next_number_ = std::max(next_number_, *number + 1);
    auto recovered = recover_file(*number);
    if (!recovered)
      return fail(recovered.error().code, recovered.error().detail + "; to start without the cached records that it "
                                              + "may hold, remove " + directory_);
    is_whole &= *recovered;
  }
  for (auto& [name, one] : replicas_)
    std::ranges::stable_sort(one.entries, {}, [](const entry& kept) { return kept.after.end; });
  return is_whole;
}

result<bool> spool::recover_file(std::uint32_t number) {
  auto opened = files_.open(path_of(number), {.write = true, .mapped = true});
  auto size = opened ? (*opened)->size() : fail(opened.error().code, opened.error().detail);
  if (!size)
    return fail(std::move(size));
  if (*size > spool_file_max_bytes)
    return fail(errc::corrupt, path_of(number) + " is too large for a spool file");
  auto found = std::make_shared<part>(part{number, std::move(*opened), *size});
  auto read = [&](std::uint64_t position, std::uint64_t wanted) {
    auto data = bytes::allocate(std::min(wanted, *size));
    return found->handle->read_at(position, data.mutable_data(), data.size()).transform([&](std::size_t got) {
      return data.slice(0, got);
    });
  };
  auto table = read(0, spool_table_bytes(*size));
  if (!table)
    return fail(std::move(table));
  auto is_whole = true;
  std::vector<std::pair<topic_partition, entry>> entries;
  for (std::uint32_t slot = 0; (slot + 1) * spool_descriptor_bytes <= table->size(); ++slot) {
    auto descriptor = decode_spool_descriptor(table->view().substr(slot * spool_descriptor_bytes));
    if (!descriptor)
      continue;
    auto batch = read(descriptor->position, descriptor->size_bytes);
    if (!batch)
      return fail(std::move(batch));
    if (auto view = described_batch(*descriptor, batch->view())) {
      entries.emplace_back(descriptor->partition, entry{found, slot, descriptor->after, view->next_offset(), *batch});
      continue;
    }
    is_whole = false;
    static_cast<void>(found->handle->write_at(slot * spool_descriptor_bytes, erased_mark));
  }
  if (entries.empty()) { // its creation may not have finished
    static_cast<void>(files_.remove(path_of(number)));
    return is_whole;
  }
  // This also reports a failed writeback, after which the kernel may have dropped newer pages.
  is_whole &= found->handle->sync().has_value();
  found->users = entries.size();
  ++file_count_;
  for (auto& [name, one] : entries)
    replicas_[name].entries.push_back(std::move(one));
  return is_whole;
}

std::vector<tail_batch> spool::resume(const topic_partition& name, log_position log) {
  std::vector<tail_batch> batches;
  std::vector<entry> dropped;
  {
    const std::lock_guard lock{mutex_};
    auto found = replicas_.find(name);
    if (found == replicas_.end())
      return {};
    for (auto& one : std::exchange(found->second.entries, {})) {
      if (!continues(one.after, log) || one.ticket > written_ticket_) { // an unwritten one was never acknowledged
        dropped.push_back(std::move(one));
        continue;
      }
      batches.push_back({one.batch, facts_of(*record::batch_view::parse(one.batch.view()))});
      log = {one.end, batches.back().facts.epoch};
      found->second.entries.push_back(std::move(one));
    }
    if (batches.empty())
      replicas_.erase(found);
  }
  erase(dropped);
  return batches;
}

// --- writing ---

spool::addition spool::add(const topic_partition& name, log_position after, const bytes& batch, offset end) {
  auto is_written = false;
  auto out = submit(name, after, batch, end, [&is_written](bool has_succeeded) { is_written = has_succeeded; });
  drain();
  out.is_kept = is_written;
  return out;
}

spool::addition spool::submit(const topic_partition& name, log_position after, const bytes& batch, offset end,
                              std::function<void(bool)> done) {
  addition out;
  std::unique_lock lock{mutex_};
  out.is_kept = make_room(batch.size(), out);
  if (!out.is_kept)
    return out;
  const entry added{current_, current_->next_slot++, after, end, batch, ++last_ticket_};
  queue_.push_back({added, name, current_->next_position, std::move(done)});
  current_->next_position += static_cast<std::uint32_t>(batch.size());
  ++current_->users;
  replicas_[name].entries.push_back(added);
  wake_writer(lock);
  return out;
}

/// On success, the current file has room.
bool spool::make_room(std::size_t size_bytes, addition& out) {
  if (size_bytes > options_.file_bytes - spool_table_bytes(options_.file_bytes))
    return false;
  while (!current_ || !current_->has_room_for(size_bytes)) {
    if (unused_.empty() && (!may_grow_ || file_count_ >= options_.files_max)) {
      ask_for_syncs(out);
      return false;
    }
    if (unused_.empty()) {
      unused_.push_back(std::make_shared<part>(part{next_number_++, nullptr, options_.file_bytes}));
      ++file_count_;
    }
    current_ = std::move(unused_.back()); // its pages are the most likely to be in memory
    unused_.pop_back();
    current_->rewind();
    current_->sequence = ++sequence_;
    ask_for_syncs(out);
  }
  return true;
}

// Otherwise a few batches of quiet partitions would hold every file until their flush.ms has passed.
void spool::ask_for_syncs(addition& out) {
  auto half = (may_grow_ ? options_.files_max : file_count_) / 2;
  if (file_count_ - unused_.size() <= half)
    return;
  for (auto& [name, one] : replicas_)
    if (one.entries.front().file->sequence + half <= sequence_ && !std::exchange(one.wants_sync, true))
      out.to_sync.push_back(name);
}

// --- releasing ---

void spool::release(const topic_partition& name, offset end) {
  std::vector<entry> done;
  {
    const std::lock_guard lock{mutex_};
    auto found = replicas_.find(name);
    if (found == replicas_.end())
      return;
    auto& entries = found->second.entries;
    for (; !entries.empty() && entries.front().end <= end; entries.pop_front())
      done.push_back(std::move(entries.front()));
    found->second.wants_sync &= done.empty();
    if (entries.empty())
      replicas_.erase(found);
  }
  erase(done);
}

void spool::erase(const std::vector<entry>& entries) {
  std::unique_lock lock{mutex_};
  for (const auto& one : entries)
    queue_.push_back({{one.file, one.slot, {}, {}, {}}});
  wake_writer(lock);
}

bool spool::wants_sync(const topic_partition& name) const {
  const std::lock_guard lock{mutex_};
  auto found = replicas_.find(name);
  return found != replicas_.end() && found->second.wants_sync;
}

std::vector<topic_partition> spool::partitions() const {
  const std::lock_guard lock{mutex_};
  std::vector<topic_partition> names;
  names.reserve(replicas_.size());
  for (const auto& [name, one] : replicas_)
    names.push_back(name);
  return names;
}

result<void> spool::sync() {
  drain();
  std::map<std::uint32_t, part_ptr> used;
  {
    const std::lock_guard lock{mutex_};
    for (const auto& [name, one] : replicas_)
      for (const auto& kept : one.entries)
        if (kept.ticket <= written_ticket_)
          used.emplace(kept.file->number, kept.file);
  }
  for (const auto& [number, one] : used)
    if (auto synced = one->handle->sync(); !synced)
      return synced;
  return files_.sync_directory(directory_);
}

void spool::trim() {
  drain();
  std::unique_lock lock{mutex_};
  auto removed = std::exchange(unused_, {});
  file_count_ -= removed.size();
  lock.unlock();
  for (const auto& one : removed)
    static_cast<void>(files_.remove(path_of(one->number)));
}

void spool::retire_files() {
  {
    const std::lock_guard lock{mutex_};
    retired_below_ = next_number_;
    current_ = nullptr;
  }
  trim();
}

void spool::allow_growth() {
  const std::lock_guard lock{mutex_};
  may_grow_ = true;
}

} // namespace troupe::storage
