#include "runtime/storage/directories/set_aside.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/record/batch_view.hpp"
#include "runtime/storage/segment/index_file.hpp"
#include "runtime/storage/segment/segment_files.hpp"
#include "runtime/storage/segment/segment_scan.hpp"

#include <algorithm>

namespace troupe::storage {

namespace {

constexpr std::size_t aside_chunk_bytes = limits::mib;

std::string aside_folder(const std::string& directory) { return directory + "/set-aside"; }

std::uint64_t file_size_of(file_system& fs, const std::string& path) {
  return fs.open(path, {}).and_then([](const auto& opened) { return opened->size(); }).value_or(0);
}

/// Adds one log to an entry.
struct aside_writer {
  file_system& fs;
  const std::string& directory;
  const std::string& entry;
  const aside_request::log& log;
  std::uint64_t disk_reserve_bytes = 0;
  bool is_removed_whole = false;

  result<void> make_folders() const {
    result<void> done;
    for (const auto& path : {aside_folder(directory), entry, entry + "/topics",
                             topic_directory(entry, log.partition.topic), partition_directory(entry, log.partition)})
      if (done && !fs.exists(path).value_or(false))
        done = fs.make_directory(path).and_then([&] { return fs.sync_directory(path.substr(0, path.rfind('/'))); });
    return done;
  }

  result<std::unique_ptr<file>> create(segment_name name, std::uint64_t size_bytes) const {
    auto path = segment_path(entry, log.partition, name);
    static_cast<void>(fs.remove(path)); // a link to what an unfinished flush has left
    return check_room(fs, directory, size_bytes, disk_reserve_bytes).and_then([&] {
      return fs.open(path, {.create = true, .write = true});
    });
  }

  /// From the index entry before log.from.
  result<void> copy(segment_name name) const {
    auto path = segment_path(directory, log.partition, name);
    auto size = file_size_of(fs, path);
    auto index = read_file(fs, index_path(directory, log.partition, name), index_max_bytes).value_or("");
    auto start = index_floor(decode_index(index, size).entries, name.base, log.from);
    auto source = fs.open(path, {});
    auto target = source.and_then([&](const auto&) {
      return create({start.base, name.revision}, size - start.position);
    });
    auto done = target.transform([](const auto&) {});
    auto as_damage = [](const error& why) { return error{errc::corrupt, why.message()}; };
    std::string chunk(std::min<std::uint64_t>(size, aside_chunk_bytes), '\0');
    for (auto at = start.position; done && at < size; at += chunk.size())
      done =
          (*source)->read_at(at, chunk.data(), chunk.size()).transform_error(as_damage).and_then([&](std::size_t got) {
            return (*target)->write_at(at - start.position, {chunk.data(), got});
          });
    return done.and_then([&] { return (*target)->sync(); });
  }

  result<void> write_tail() const {
    std::string joined;
    for (const auto& batch : log.tail)
      joined += batch.view();
    auto first = record::batch_cursor{joined}.next();
    return !first ? result<void>{} : create(first->base_offset(), joined.size()).and_then([&](const auto& target) {
      return target->write_at(0, joined).and_then([&] { return target->sync(); });
    });
  }

  /// Goes on after an error, so that a damaged segment or a lack of room loses as little as possible.
  result<void> write() const {
    auto names = log.segments ? *log.segments
                              : list_segments(fs, directory, log.partition).value_or(std::vector<segment_name>{});
    std::erase_if(names,
                  [this](auto name) { return file_size_of(fs, segment_path(directory, log.partition, name)) == 0; });
    if (names.empty() && log.tail.empty())
      return {};
    auto done = make_folders();
    auto note = [&done](const result<void>& step) { done = done ? step : done; };
    for (auto name : names) {
      auto may_be_shortened = !is_removed_whole && log.segments && name.base <= log.from;
      if (may_be_shortened
          || !fs.link(segment_path(directory, log.partition, name), segment_path(entry, log.partition, name)))
        note(copy(name));
    }
    note(write_tail());
    note(fs.sync_directory(partition_directory(entry, log.partition)));
    return done;
  }
};

/// Parts of an entry are missing while it is written or deleted.
template <class T>
result<T> empty_if_missing(result<T> read) {
  return !read && read.error() == errc::not_found ? result<T>{T{}} : std::move(read);
}

/// Fails after any other error, because the old log of a refill would then look like an entry that may expire.
result<aside_entry> read_aside(file_system& fs, const std::string& path, timestamp_ms time) {
  auto reason = empty_if_missing(aside_reason(fs, path));
  if (!reason)
    return fail(std::move(reason));
  auto refill = empty_if_missing(read_file(fs, path + "/refill", limits::kib));
  if (!refill)
    return fail(std::move(refill));
  auto partitions = empty_if_missing(list_partitions(fs, path));
  if (!partitions)
    return fail(std::move(partitions));
  aside_entry entry{path, time, std::move(*reason)};
  for (const auto& partition : *partitions) {
    for (auto name : list_segments(fs, path, partition).value_or(std::vector<segment_name>{}))
      entry.size_bytes += file_size_of(fs, segment_path(path, partition, name));
    if (const auto epoch = strings::to_number<std::int32_t>(*refill))
      entry.refill = {partition, leader_epoch{*epoch}};
  }
  return entry;
}

} // namespace

result<std::string> set_aside(file_system& fs, const std::string& directory, const aside_request& request,
                              std::uint64_t disk_reserve_bytes) {
  std::string entry;
  for (int number = 1; entry.empty() || fs.exists(entry).value_or(false); ++number)
    entry = aside_folder(directory) + '/' + std::to_string(request.time.value()) + '-' + std::to_string(number);
  result<void> done;
  for (const auto& log : request.logs)
    if (auto written =
            aside_writer{fs, directory, entry, log, disk_reserve_bytes, request.refill_epoch.has_value()}.write();
        !written)
      done = std::move(written);
  if (!fs.exists(entry).value_or(true))
    return done.transform([] { return std::string{}; });
  if (done && request.refill_epoch)
    done = write_file_atomically(fs, entry + "/refill", std::to_string(request.refill_epoch->value()));
  if (!done && request.refill_epoch) { // the replica keeps its log
    static_cast<void>(fs.remove_all(entry));
    return fail(std::move(done));
  }
  auto named = write_file_atomically(
      fs, entry + "/reason",
      request.reason + (done ? "" : " (INCOMPLETE: the disk was too full or damaged, so records are lost)"));
  return (done ? named : done).transform([&] { return entry; });
}

result<std::string> aside_reason(file_system& fs, const std::string& entry) {
  return read_file(fs, entry + "/reason", limits::gib);
}

result<std::vector<aside_entry>> list_aside(file_system& fs, const std::string& directory,
                                            const std::vector<aside_entry>& known) {
  auto names = fs.list(aside_folder(directory));
  if (!names && names.error() != errc::not_found)
    return fail(std::move(names));
  std::vector<aside_entry> entries;
  for (const auto& name : names.value_or(std::vector<std::string>{})) {
    auto path = aside_folder(directory) + '/' + name;
    auto read = std::ranges::lower_bound(known, path, {}, &aside_entry::path);
    if (read != known.end() && read->path == path && !read->reason.empty()) {
      entries.push_back(*read);
    } else if (auto time = strings::to_number<std::int64_t>(name.substr(0, name.find('-')))) {
      auto entry = read_aside(fs, path, timestamp_ms{*time});
      if (!entry)
        return fail(std::move(entry));
      entries.push_back(std::move(*entry));
    }
  }
  return entries;
}

} // namespace troupe::storage
