#include "runtime/storage/checkpoint_writer.hpp"

#include "runtime/base/crc32c.hpp"
#include "runtime/storage/checkpoint_fields.hpp"

#include <utility>

namespace troupe::storage {

using namespace checkpoint_fields;

namespace {

constexpr std::size_t checkpoint_write_bytes = 64 * limits::kib;

/// An entry for each element of `all` that `except` lacks.
template <class T>
std::string entries_for(checkpoint_entry kind, const std::set<T>& all, const std::set<T>& except = {}) {
  std::string entries;
  for (const auto& one : all)
    if (!except.contains(one))
      entries += encode_entry(kind, one);
  return entries;
}

result<void> remove_checkpoint_file(file_system& fs, const std::string& path) {
  auto removed = fs.remove(path);
  return !removed && removed.error() == errc::not_found ? result<void>{} : removed;
}

result<void> write_checkpoint_parts(file& to, const std::vector<std::string_view>& parts) {
  auto done = to.truncate(0);
  std::string buffer;
  for (std::size_t i = 0, position = 0; done && i < parts.size(); ++i) {
    buffer += parts[i];
    if (buffer.size() < checkpoint_write_bytes && i + 1 < parts.size())
      continue;
    done = to.write_at(position, buffer);
    position += buffer.size();
    buffer.clear();
  }
  return done.and_then([&] { return to.sync(); });
}

/// A killed process, or a failed sync, may have left the header in the page cache only.
result<void> sync_checkpoint_header(file_system& fs, const std::string& path, std::string_view header) {
  return fs.open(path, {.write = true}).and_then([&](const std::unique_ptr<file>& to) {
    auto written = to->write_at(0, header);
    return written || may_pass(written.error()) ? to->sync() : written; // a node must start on a full disk
  });
}

} // namespace

void checkpoint_writer::update(const topic_partition& name, const partition_checkpoint& state,
                               const std::optional<checkpoint_changes>& changes) {
  auto& partition = entries_[name];
  live_bytes_ -= partition.entries().size();
  add_pending(partition.update(name, state, changes));
  live_bytes_ += partition.entries().size();
}

void checkpoint_writer::erase(const topic_partition& name) {
  if (auto partition = entries_.extract(name)) {
    live_bytes_ -= partition.mapped().entries().size();
    add_pending(encode_entry(checkpoint_entry::erase_partition, name));
  }
}

void checkpoint_writer::add_pending(std::string_view entries) {
  if (can_append_)
    pending_ += entries;
}

result<void> checkpoint_writer::write(const std::set<topic_partition>& removed,
                                      const std::set<segment_garbage>& garbage) {
  add_pending(entries_for(checkpoint_entry::add_removed, removed, removed_));
  add_pending(entries_for(checkpoint_entry::erase_removed, removed_, removed));
  add_pending(entries_for(checkpoint_entry::add_garbage, garbage, garbage_));
  add_pending(entries_for(checkpoint_entry::erase_garbage, garbage_, garbage));
  removed_ = removed;
  garbage_ = garbage;
  auto needed_bytes = live_bytes_ + (removed.size() + garbage.size()) * sizeof(segment_garbage);
  auto appends = can_append_ && size_bytes_ + pending_.size() <= 2 * needed_bytes + options_.checkpoint_slack_bytes;
  auto written = appends ? append() : replace();
  if (appends && !written && written.error() == errc::not_found)
    written = replace();
  can_append_ = written.has_value();
  std::string{}.swap(pending_);
  return written;
}

result<void> checkpoint_writer::append() {
  auto position = std::exchange(size_bytes_, size_bytes_ + pending_.size());
  body_checksum_ = crc32c(pending_, body_checksum_);
  auto header = incremental_header(size_bytes_ - checkpoint_header_size, body_checksum_);
  return change_both([&](const std::string& path) {
    return fs_.open(path, {.write = true}).and_then([&](const std::unique_ptr<file>& to) {
      return to->write_at(position, pending_)
          .and_then([&] { return to->sync(); })
          .and_then([&] { return to->write_at(0, header); })
          .and_then([&] { return to->sync(); });
    });
  });
}

// Each file is removed first, so that a full disk has room for its successor.
result<void> checkpoint_writer::replace() {
  auto has_first = fs_.exists(checkpoint_path(options_.directory));
  if (!has_first)
    return fail(std::move(has_first));
  has_first_failed_ |= !*has_first;
  auto lists =
      entries_for(checkpoint_entry::add_removed, removed_) + entries_for(checkpoint_entry::add_garbage, garbage_);
  std::vector<std::string_view> parts{std::string_view{}, lists};
  body_checksum_ = crc32c(lists);
  for (const auto& [name, partition] : entries_)
    body_checksum_ = crc32c(parts.emplace_back(partition.entries()), body_checksum_);
  auto header = incremental_header(lists.size() + live_bytes_, body_checksum_);
  parts.front() = header;
  size_bytes_ = header.size() + lists.size() + live_bytes_;
  auto temporary = checkpoint_path(options_.directory) + ".new";
  // A rename of the older format may not be durable yet.
  return fs_.sync_directory(options_.directory).and_then([&] {
    return change_both([&](const std::string& path) {
      return remove_checkpoint_file(fs_, path)
          .and_then([&] { return fs_.open(temporary, {.create = true, .write = true}); })
          .and_then([&](const std::unique_ptr<file>& to) { return write_checkpoint_parts(*to, parts); })
          .and_then([&] { return fs_.rename(temporary, path); })
          .and_then([&] { return fs_.sync_directory(options_.directory); });
    });
  });
}

/// Begins with the file that may not be intact. Unless a write has failed, that is the copy: recovery has not read it.
result<void> checkpoint_writer::change_both(const std::function<result<void>(const std::string&)>& change) {
  for (const bool is_first : {has_first_failed_, !has_first_failed_}) {
    auto changed = change(is_first ? checkpoint_path(options_.directory) : old_checkpoint_path(options_.directory));
    has_first_failed_ = is_first && !changed;
    if (!changed)
      return changed;
  }
  return {};
}

result<bool> settle_checkpoint(file_system& fs, const std::string& directory, const loaded_checkpoint& loaded) {
  auto is_first = loaded.path == checkpoint_path(directory);
  auto other = is_first ? old_checkpoint_path(directory) : checkpoint_path(directory);
  std::string header(checkpoint_header_size, '\0');
  auto got = fs.open(other, {}).and_then(
      [&](const std::unique_ptr<file>& from) { return from->read_at(0, header.data(), header.size()); });
  if (!is_incremental(loaded.header) && (got ? !is_incremental(header) : got.error() == errc::not_found))
    return false;
  auto is_copy = is_first && got && header == loaded.header;
  return sync_checkpoint_header(fs, loaded.path, loaded.header)
      .and_then([&] {
        return is_copy ? sync_checkpoint_header(fs, other, header)
                       : remove_checkpoint_file(fs, other).and_then([&] { return fs.sync_directory(directory); });
      })
      .transform([&] { return !is_copy; });
}

} // namespace troupe::storage
