#include "runtime/storage/fs/watched_disk.hpp"

#include "runtime/base/limits.hpp"

#include <algorithm>

namespace troupe::storage {

namespace {

/// A healthy disk transfers at least 10 MB/s.
constexpr std::int64_t allowance_ns_per_byte = 100;
/// The reserve keeps its first block, to which probes write.
constexpr std::uint64_t probe_size_bytes = limits::block_size_bytes;
/// btrfs frees an allocation only as a whole, so the reserve grows and shrinks in steps of this size.
constexpr std::uint64_t reserve_step_bytes = 32 * limits::kib;
constexpr std::uint64_t filling_margin_max_bytes = 16 * limits::gib;
constexpr std::size_t refused_removals_max = 100;

} // namespace

watched_disk::operation::operation(watched_disk& disk, bool is_synced_write, std::size_t size_bytes) : disk_(disk) {
  auto due_ns = disk.clock_.monotonic_ns() + disk.options_.slow_ms * ns_per_ms
                + static_cast<std::int64_t>(size_bytes) * allowance_ns_per_byte;
  const std::lock_guard lock{disk.mutex_};
  id_ = ++disk.last_id_;
  disk.pending_.push_back({id_, due_ns, is_synced_write});
}

watched_disk::operation::~operation() {
  auto now_ns = disk_.clock_.monotonic_ns();
  const std::lock_guard lock{disk_.mutex_};
  auto own = std::ranges::find(disk_.pending_, id_, &pending::id);
  if (own->is_synced_write) {
    disk_.last_was_slow_ = disk_.options_.slow_ms > 0 && now_ns > own->due_ns;
    disk_.any_was_slow_ |= disk_.last_was_slow_;
  }
  disk_.pending_.erase(own);
}

watched_disk::watched_disk(file_system& files, const clock_port& clock, watched_disk_options options)
    : files_(files), clock_(clock), options_(std::move(options)) {}

disk_sample watched_disk::sample() {
  auto now_ns = clock_.monotonic_ns();
  const std::lock_guard lock{mutex_};
  disk_sample seen{is_low_, was_refused_.exchange(false), std::exchange(any_was_slow_, false)};
  for (const auto& one : pending_) {
    auto is_overdue = now_ns > one.due_ns;
    auto& oldest = one.is_synced_write ? seen.pending_write : seen.pending_other;
    if (is_overdue && oldest == 0)
      oldest = one.id;
    seen.is_slow |= one.is_synced_write && (last_was_slow_ || (is_overdue && options_.slow_ms > 0));
  }
  return seen;
}

bool watched_disk::seems_slow() {
  auto now_ns = clock_.monotonic_ns();
  auto is_late = [&](const pending& one) { return !one.is_synced_write && now_ns > one.due_ns + 500 * ns_per_ms; };
  const std::lock_guard lock{mutex_};
  return last_was_slow_ || std::ranges::any_of(pending_, is_late);
}

void watched_disk::probe_write() {
  if (auto written = write_probe(); !written && written.error() == errc::no_space)
    note_refusal();
}

bool watched_disk::probe() {
  {
    const operation timed{*this, false, 0};
    auto free = files_.free_bytes(options_.directory);
    auto is_low = free && *free < options_.free_min_bytes - std::min(options_.free_min_bytes, reserved_bytes());
    if (!is_low && reserved_bytes_ < options_.reserve_bytes)
      if (auto filled = refill(); !filled)
        is_low = filled.error() == errc::no_space; // a quota does not show in the free space
    is_low_ = is_low;
    auto margin_bytes = std::min(files_.capacity_bytes(options_.directory) / 10, filling_margin_max_bytes);
    auto wanted_bytes = options_.free_min_bytes + margin_bytes;
    auto lacking_bytes = wanted_bytes - std::min(wanted_bytes, free.value_or(wanted_bytes));
    shortage_bytes_ = std::max(lacking_bytes, is_low ? options_.reserve_bytes : 0);
  }
  return seems_slow() && write_probe();
}

result<void> watched_disk::check_presence() {
  const operation timed{*this, false, 0};
  const bool was_there = has_seen_meta_;
  auto is_there = files_.exists(options_.directory + "/meta");
  if (is_there.value_or(false))
    has_seen_meta_ = true;
  else if (is_there && was_there)
    return fail(errc::io_error, options_.directory + " was removed or unmounted while the node was running");
  return {};
}

void watched_disk::watch_journal(std::string folder) {
  const std::lock_guard lock{mutex_};
  journal_folder_ = std::move(folder);
}

bool watched_disk::is_on_journal_volume(std::string_view path) {
  const std::lock_guard lock{mutex_};
  return !journal_folder_.empty() && path.starts_with(journal_folder_);
}

result<void> watched_disk::refill() {
  auto reserve = files_.open(reserve_path(), {.create = true, .write = true});
  if (!reserve)
    return fail(std::move(reserve));
  if (reserved_bytes_ == 0) // an earlier release may have allocated the file at once
    if (auto emptied = (*reserve)->truncate(0); !emptied)
      return emptied;
  for (auto size_bytes = reserved_bytes(); size_bytes < options_.reserve_bytes;) {
    size_bytes = std::min(size_bytes - size_bytes % reserve_step_bytes + reserve_step_bytes, options_.reserve_bytes);
    if (auto grown = (*reserve)->allocate(size_bytes); !grown)
      return grown;
    reserved_bytes_ = size_bytes;
  }
  return {};
}

void watched_disk::note_removal(const std::string& path, const result<void>& outcome) {
  const std::lock_guard lock{mutex_};
  if (outcome || outcome.error() != errc::permission_denied)
    refused_removals_.erase(path);
  else if (refused_removals_.size() < refused_removals_max)
    refused_removals_[path] = outcome.error().detail;
}

std::optional<std::string> watched_disk::refused_removal() {
  auto first = [this]() -> std::optional<std::pair<std::string, std::string>> {
    const std::lock_guard lock{mutex_};
    if (refused_removals_.empty())
      return std::nullopt;
    return *refused_removals_.begin();
  };
  for (auto one = first(); one; one = first()) {
    if (files_.exists(one->first).value_or(true))
      return one->second;
    note_removal(one->first, {});
  }
  return std::nullopt;
}

result<void> watched_disk::write_probe() {
  const operation timed{*this, true, probe_size_bytes};
  return files_.open(reserve_path(), {.create = true, .write = true, .data_sync = true})
      .and_then([](const std::unique_ptr<file>& to) { return to->write_at(0, std::string(probe_size_bytes, '\0')); });
}

// The file's size counts, not reserved_bytes_: an earlier process may have made the file.
bool watched_disk::release(std::uint64_t size_bytes) {
  auto reserve = files_.open(reserve_path(), {.write = true});
  auto held = reserve ? (*reserve)->size().value_or(0) : 0;
  if (held <= probe_size_bytes)
    return false;
  const auto rest = held - std::min(size_bytes, held);
  const auto kept = std::max(rest - rest % reserve_step_bytes, probe_size_bytes);
  reserved_bytes_ = kept;
  // Some file systems reuse freed blocks only after a sync.
  return (*reserve)->truncate(kept).and_then([&] { return (*reserve)->sync(); }).has_value();
}

} // namespace troupe::storage
