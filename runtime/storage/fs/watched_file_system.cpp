#include "runtime/storage/fs/watched_file_system.hpp"

#include "runtime/base/limits.hpp"
#include "runtime/storage/fs/write_parts.hpp"

#include <type_traits>

namespace troupe::storage {

namespace {

/// Released on top of what a write needs, for the file system's own blocks.
constexpr std::uint64_t release_margin_bytes = 4 * limits::block_size_bytes;
/// Bounds what one write loses to a program that takes whatever becomes free.
constexpr int releases_per_write_max = 3;

/// Where a path lies.
struct watched_place {
  watched_disk* disk = nullptr; ///< null: outside the data directories
  bool holds_records = false;
  bool has_reserve = true; ///< false on a journal volume

  template <class Work>
  std::invoke_result_t<Work> timed(Work work, bool is_synced_write = false, std::size_t size_bytes = 0) const {
    if (!disk)
      return work();
    const watched_disk::operation timing{*disk, is_synced_write, size_bytes};
    return work();
  }

  /// For work that needs space and can be repeated.
  template <class Work>
  std::invoke_result_t<Work> growing(Work work, bool is_synced_write = false, std::size_t size_bytes = 0) const {
    auto release = [&] { return disk->release(size_bytes + release_margin_bytes); };
    for (int releases = 0;; ++releases) {
      auto done = timed(work, is_synced_write, size_bytes);
      if (done || !disk || done.error() != errc::no_space)
        return done;
      disk->note_refusal();
      if (holds_records || releases == releases_per_write_max || !timed(release))
        return done;
    }
  }

  /// For work that adds a file or a directory. Deleting records needs that too, so it may use the reserve anywhere.
  template <class Work>
  std::invoke_result_t<Work> creating(Work work) const {
    auto present = disk ? disk->check_presence() : result<void>{};
    return present.and_then([&] { return watched_place{disk, !has_reserve}.growing(work); });
  }

  /// A removal that is not permitted has damaged nothing, so it becomes an error after which the caller may try again.
  result<void> after_removal(const std::string& path, result<void> outcome) const {
    if (!disk)
      return outcome;
    disk->note_removal(path, outcome);
    if (!outcome && outcome.error() == errc::permission_denied)
      return fail(errc::busy, outcome.error().detail);
    return outcome;
  }
};

class watched_file final : public file {
public:
  watched_file(std::shared_ptr<file_system> owner, std::unique_ptr<file> plain, watched_place place, bool is_synced)
      : owner_(std::move(owner)), plain_(std::move(plain)), place_(place), is_synced_(is_synced) {}

  result<void> write_at(std::uint64_t position, std::string_view data) override {
    return place_.growing([&] { return plain_->write_at(position, data); }, is_synced_, data.size());
  }
  result<void> write_parts_at(std::uint64_t position, std::span<const std::string_view> parts) override {
    return place_.growing([&] { return plain_->write_parts_at(position, parts); }, is_synced_,
                          write_parts{parts}.left_bytes());
  }
  result<std::size_t> read_at(std::uint64_t position, char* to, std::size_t size) const override {
    return place_.timed([&] { return plain_->read_at(position, to, size); }, false, size);
  }
  void prefetch(std::uint64_t position, std::size_t size) const override {
    place_.timed([&] { plain_->prefetch(position, size); }, false, size);
  }
  // Never repeated: after a failed sync, what was written counts as lost.
  result<void> sync() override {
    return place_.timed([&] { return plain_->sync(); });
  }
  // Space that is allocated ahead may be refused on a disk that still takes writes.
  result<void> allocate(std::uint64_t size) override {
    return place_.timed([&] { return plain_->allocate(size); });
  }
  result<void> truncate(std::uint64_t size) override {
    return place_.timed([&] { return plain_->truncate(size); });
  }
  result<std::uint64_t> size() const override { return plain_->size(); }
  bool is_direct() const noexcept override { return plain_->is_direct(); }
  const std::string& path() const noexcept override { return plain_->path(); }
  std::size_t cached_bytes(std::uint64_t position, std::size_t size) const override {
    return plain_->cached_bytes(position, size);
  }
  int descriptor() const noexcept override { return plain_->descriptor(); }

private:
  std::shared_ptr<file_system> owner_;
  std::unique_ptr<file> plain_;
  watched_place place_;
  bool is_synced_;
};

class watched_lock final : public file_lock {
public:
  watched_lock(std::shared_ptr<file_system> owner, std::unique_ptr<file_lock> plain)
      : owner_(std::move(owner)), plain_(std::move(plain)) {}

private:
  std::shared_ptr<file_system> owner_;
  std::unique_ptr<file_lock> plain_;
};

class watched_file_system final : public file_system, public std::enable_shared_from_this<watched_file_system> {
public:
  watched_file_system(file_system& plain, watched_disks disks) : plain_(plain), disks_(std::move(disks)) {}

  result<std::unique_ptr<file>> open(const std::string& path, open_options options) override {
    auto place = place_of(path);
    auto work = [&] { return plain_.open(path, options); };
    auto opened = options.create ? place.creating(work) : place.timed(work);
    if (!opened || !place.disk || options.mapped) // a copy in memory says nothing of the disk
      return opened;
    return std::make_unique<watched_file>(shared_from_this(), std::move(*opened), place, options.data_sync);
  }
  result<void> make_directories(const std::string& path) override {
    return place_of(path).creating([&] { return plain_.make_directories(path); });
  }
  result<void> make_directory(const std::string& path) override {
    return place_of(path).creating([&] { return plain_.make_directory(path); });
  }
  result<std::vector<std::string>> list(const std::string& path) const override { return plain_.list(path); }
  result<bool> exists(const std::string& path) const override { return plain_.exists(path); }
  result<void> remove(const std::string& path) override {
    const auto place = place_of(path);
    return place.after_removal(path, place.timed([&] { return plain_.remove(path); }));
  }
  result<void> remove_all(const std::string& path) override {
    return place_of(path).after_removal(path, plain_.remove_all(path));
  }
  result<void> rename(const std::string& from, const std::string& to) override {
    return place_of(to).creating([&] { return plain_.rename(from, to); });
  }
  result<void> sync_directory(const std::string& path) override {
    return place_of(path).timed([&] { return plain_.sync_directory(path); });
  }
  // Not timed: it also waits for what other programs have written.
  result<void> sync_all(const std::string& path) override { return plain_.sync_all(path); }
  result<std::unique_ptr<file_lock>> lock(const std::string& path) override {
    auto held = plain_.lock(path);
    if (!held)
      return held;
    return std::make_unique<watched_lock>(shared_from_this(), std::move(*held));
  }
  /// The reserve is part of the space that records leave free.
  result<std::uint64_t> free_bytes(const std::string& path) const override {
    auto place = place_of(path);
    auto reserved = place.disk && place.has_reserve ? place.disk->reserved_bytes() : 0;
    return plain_.free_bytes(path).transform([&](std::uint64_t free) { return std::max(free, free + reserved); });
  }
  timestamp_ms modified_at(const std::string& path) const override { return plain_.modified_at(path); }
  std::uint64_t capacity_bytes(const std::string& path) const override { return plain_.capacity_bytes(path); }
  std::string boot_id() const override { return plain_.boot_id(); }
  std::string mount_id(const std::string& path) const override { return plain_.mount_id(path); }
  file_identity identity(const std::string& path) const override { return plain_.identity(path); }
  result<void> link(const std::string& from, const std::string& to) override { return plain_.link(from, to); }

private:
  watched_place place_of(std::string_view path) const {
    for (const auto& disk : disks_) {
      if (disk->is_on_journal_volume(path))
        return {.disk = disk.get(), .holds_records = true, .has_reserve = false};
      const auto& directory = disk->options().directory;
      if (!path.starts_with(directory))
        continue;
      auto rest = path.substr(directory.size());
      if (rest.empty() || rest.front() == '/')
        return {disk.get(),
                rest.starts_with("/journal") || rest.starts_with("/topics") || rest.starts_with("/set-aside")};
    }
    return {};
  }

  file_system& plain_;
  const watched_disks disks_;
};

} // namespace

std::shared_ptr<file_system> make_watched_file_system(file_system& plain, watched_disks disks) {
  return std::make_shared<watched_file_system>(plain, std::move(disks));
}

} // namespace troupe::storage
