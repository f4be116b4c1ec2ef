// The machine's file system. Every error says which operation failed, on which path, where, and why.
#include "runtime/storage/fs/posix_file_system.hpp"

#include "runtime/base/closed_directory.hpp"
#include "runtime/base/limits.hpp"
#include "runtime/storage/fs/aligned_buffer.hpp"
#include <troupe/check.hpp>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <limits>
#include <optional>
#include <utility>

#include <dirent.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <sys/uio.h>
#include <unistd.h>

namespace troupe::storage {

namespace {

/// The C library's strerror is not for threads.
std::string reason(int number) {
  char text[256] = "unknown error";
  return strerror_r(number, text, sizeof text);
}

std::unexpected<error> failure(int number, std::string_view operation, const std::string& path,
                               std::optional<std::uint64_t> position = {}) {
  std::string detail{operation};
  detail += " " + path;
  if (position)
    detail += " at " + std::to_string(*position);
  return fail(posix_error_code(number), detail + ": " + reason(number));
}

/// Repeats a system call that a signal interrupted.
template <class Call>
auto uninterrupted(Call call) {
  auto n = call();
  while (n < 0 && errno == EINTR)
    n = call();
  return n;
}

class descriptor {
public:
  explicit descriptor(int number) noexcept : number_(number) {}
  descriptor(const descriptor&) = delete;
  descriptor& operator=(const descriptor&) = delete;
  ~descriptor() {
    if (number_ >= 0)
      ::close(number_);
  }
  int get() const noexcept { return number_; }

private:
  int number_;
};

/// Whether sync_file_range() waits for the device and returns its errors. On overlayfs and ZFS it does nothing.
bool reports_write_back(int number) {
  struct statfs info;
  return ::fstatfs(number, &info) == 0
         && (info.f_type == EXT4_SUPER_MAGIC || info.f_type == XFS_SUPER_MAGIC || info.f_type == TMPFS_MAGIC);
}

/// Such a file opens with O_DIRECT, but every transfer of a single block fails. Linux tells since 6.1.
bool needs_larger_blocks([[maybe_unused]] int number) {
#ifdef STATX_DIOALIGN
  struct statx info;
  if (::statx(number, "", AT_EMPTY_PATH, STATX_DIOALIGN, &info) == 0 && (info.stx_mask & STATX_DIOALIGN) != 0)
    return std::max(info.stx_dio_mem_align, info.stx_dio_offset_align) > limits::block_size_bytes;
#endif
  return false;
}

/// Changes whenever the file system of `path` is mounted again. Empty if the kernel does not tell.
std::string superblock_id(const std::string& path) {
  constexpr unsigned unique_mount_id = 0x4000; // STATX_MNT_ID_UNIQUE, since Linux 6.8
  struct statfs kind;
  struct statx info;
  if (::statfs(path.c_str(), &kind) != 0 || ::statx(AT_FDCWD, path.c_str(), 0, unique_mount_id, &info) != 0)
    return {};
  if (kind.f_type == TMPFS_MAGIC)
    return "memory";
  // Each mount creates these folders. Unlike a mount id, they outlast the bind mount of a container that restarts.
  std::error_code ignored;
  auto device = std::filesystem::read_symlink(
      "/sys/dev/block/" + std::to_string(info.stx_dev_major) + ':' + std::to_string(info.stx_dev_minor), ignored);
  for (const std::string driver : {"ext4", "xfs"})
    if (struct stat entry;
        !device.empty() && ::stat(("/sys/fs/" + driver + '/' + device.filename().string()).c_str(), &entry) == 0)
      return driver + '-' + std::to_string(entry.st_ino);
  return (info.stx_mask & unique_mount_id) != 0 ? std::to_string(info.stx_mnt_id) : "";
}

class posix_file final : public file {
public:
  /// `how.direct`: the descriptor has O_DIRECT.
  posix_file(int number, std::string path, open_options how)
      : fd_(number), path_(std::move(path)), direct_(how.direct),
        writes_through_(how.fills_cache && reports_write_back(number)) {}

  result<void> write_at(std::uint64_t position, std::string_view data) override {
    check_alignment(position, data.data(), data.size());
    const auto begin = static_cast<off_t>(position);
    while (!data.empty()) {
      auto n =
          uninterrupted([&] { return ::pwrite(fd_.get(), data.data(), data.size(), static_cast<off_t>(position)); });
      if (n < 0)
        return failure(errno, "write", path_, position);
      if (n == 0)
        return failure(EIO, "write", path_, position);
      data.remove_prefix(static_cast<std::size_t>(n));
      position += static_cast<std::uint64_t>(n);
    }
    return writes_through_ ? write_back(begin, static_cast<off_t>(position)) : result<void>{};
  }

  result<void> write_parts_at(std::uint64_t position, std::span<const std::string_view> parts) override {
    if (direct_)
      return file::write_parts_at(position, parts);
    const auto begin = static_cast<off_t>(position);
    std::vector<iovec> vectors;
    for (auto part : parts)
      if (!part.empty())
        vectors.push_back({const_cast<char*>(part.data()), part.size()});
    for (std::span left{vectors}; !left.empty();) {
      auto count = static_cast<int>(std::min<std::size_t>(left.size(), IOV_MAX));
      auto n = uninterrupted([&] { return ::pwritev(fd_.get(), left.data(), count, static_cast<off_t>(position)); });
      if (n <= 0)
        return failure(n < 0 ? errno : EIO, "write", path_, position);
      auto written = static_cast<std::size_t>(n);
      position += written;
      for (; !left.empty() && written >= left.front().iov_len; left = left.subspan(1))
        written -= left.front().iov_len;
      if (written > 0)
        left.front() = {static_cast<char*>(left.front().iov_base) + written, left.front().iov_len - written};
    }
    return writes_through_ ? write_back(begin, static_cast<off_t>(position)) : result<void>{};
  }

  result<std::size_t> read_at(std::uint64_t position, char* to, std::size_t size) const override {
    check_alignment(position, to, size);
    std::size_t got = 0;
    while (got < size) {
      auto at = position + got;
      auto n = uninterrupted([&] { return ::pread(fd_.get(), to + got, size - got, static_cast<off_t>(at)); });
      if (n < 0)
        return failure(errno, "read", path_, at);
      got += static_cast<std::size_t>(n);
      // A direct read that stops within a block has met the end of the file.
      if (n == 0 || (direct_ && !is_whole_blocks(got)))
        break;
    }
    return got;
  }

  void prefetch(std::uint64_t position, std::size_t size) const override {
    constexpr std::size_t advice_bytes = 128 * limits::kib; // Linux may ignore what exceeds its default read-ahead
    if (direct_ || size == 0)
      return;
    char byte = 0;
    const iovec probe{&byte, 1};
    if (::preadv2(fd_.get(), &probe, 1, static_cast<off_t>(position + size / 2), RWF_NOWAIT) == 1)
      return; // the range is probably cached
    for (std::size_t done = 0; done < size; done += advice_bytes)
      static_cast<void>(::posix_fadvise(fd_.get(), static_cast<off_t>(position + done),
                                        static_cast<off_t>(std::min(advice_bytes, size - done)), POSIX_FADV_WILLNEED));
    static_cast<void>(read_at(position + size - 1, &byte, 1));
  }

  // cachestat() would need Linux 6.5, and does not see through overlayfs.
  std::size_t cached_bytes(std::uint64_t position, std::size_t size) const override {
    static const auto page_bytes = static_cast<std::size_t>(::sysconf(_SC_PAGESIZE));
    auto length = size + position % page_bytes;
    auto* mapped =
        ::mmap(nullptr, length, PROT_NONE, MAP_SHARED, fd_.get(), static_cast<off_t>(position - position % page_bytes));
    if (mapped == MAP_FAILED)
      return size;
    std::vector<unsigned char> pages((length + page_bytes - 1) / page_bytes, 1);
    static_cast<void>(::mincore(mapped, length, pages.data()));
    ::munmap(mapped, length);
    auto missing = std::ranges::count_if(pages, [](unsigned char state) { return (state & 1) == 0; });
    return size - std::min(size, static_cast<std::size_t>(missing) * page_bytes);
  }

  result<void> sync() override {
    if (uninterrupted([&] { return ::fdatasync(fd_.get()); }) != 0)
      return failure(errno, "sync", path_);
    return {};
  }

  result<void> allocate(std::uint64_t size) override {
    auto number = EINTR;
    while (number == EINTR)
      number = ::posix_fallocate(fd_.get(), 0, static_cast<off_t>(size));
    // Some file systems cannot reserve blocks; the size alone is set then, and a full disk shows when it is written.
    if (number == EINVAL || number == EOPNOTSUPP)
      return grow(size);
    if (number != 0)
      return failure(number, "allocate", path_, size);
    return {};
  }

  result<void> truncate(std::uint64_t size) override {
    if (uninterrupted([&] { return ::ftruncate(fd_.get(), static_cast<off_t>(size)); }) != 0)
      return failure(errno, "truncate", path_, size);
    return {};
  }

  result<std::uint64_t> size() const override {
    struct stat info;
    if (::fstat(fd_.get(), &info) != 0)
      return failure(errno, "stat", path_);
    return static_cast<std::uint64_t>(info.st_size);
  }

  bool is_direct() const noexcept override { return direct_ || writes_through_; }
  const std::string& path() const noexcept override { return path_; }
  int descriptor() const noexcept override { return fd_.get(); }

private:
  result<void> write_back(off_t begin, off_t end) {
    constexpr auto and_wait = SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER;
    if (uninterrupted([&] { return ::sync_file_range(fd_.get(), begin, end - begin, and_wait); }) == 0)
      return {};
    if (errno == ENOSYS || errno == EOPNOTSUPP || errno == EINVAL)
      return sync();
    return failure(errno, "write", path_, begin);
  }

  result<void> grow(std::uint64_t to) {
    auto now = size();
    if (!now)
      return fail(std::move(now));
    return *now < to ? truncate(to) : result<void>{};
  }

  void check_alignment(std::uint64_t position, const char* at, std::size_t size) const {
    if (direct_)
      CHECK(is_whole_blocks(position) && is_whole_blocks(size) && is_whole_blocks(reinterpret_cast<std::uintptr_t>(at)),
            "direct I/O is in whole blocks");
  }

  storage::descriptor fd_;
  std::string path_;
  bool direct_;
  bool writes_through_;
};

class posix_lock final : public file_lock {
public:
  explicit posix_lock(int number) : fd_(number) {}

private:
  descriptor fd_;
};

std::string parent_of(const std::string& path) {
  auto end = path.find_last_not_of('/');
  auto slash = end == std::string::npos ? end : path.rfind('/', end);
  if (slash == std::string::npos)
    return end == std::string::npos ? "/" : ".";
  return slash == 0 ? "/" : path.substr(0, slash);
}

class posix final : public file_system {
public:
  result<std::unique_ptr<file>> open(const std::string& path, open_options options) override {
    auto flags = O_CLOEXEC | (options.write ? O_RDWR : O_RDONLY) | (options.create ? O_CREAT : 0)
                 | (options.data_sync ? O_DSYNC : 0);
    auto direct = options.direct && !options.fills_cache;
    auto number = open_file(path, flags | (direct ? O_DIRECT : 0));
    const auto lacks_direct = direct && (number < 0 ? errno == EINVAL : needs_larger_blocks(number));
    if (lacks_direct) {
      if (number >= 0)
        ::close(number);
      direct = false;
      number = open_file(path, flags);
    }
    if (number < 0)
      return failure(errno, options.create ? "create" : "open", path);
    struct stat info;
    if (::fstat(number, &info) == 0 && S_ISDIR(info.st_mode)) {
      ::close(number);
      return failure(EISDIR, "open", path);
    }
    if (options.no_read_ahead)
      static_cast<void>(::posix_fadvise(number, 0, 0, POSIX_FADV_RANDOM));
    if (options.drops_cache)
      static_cast<void>(::posix_fadvise(number, 0, 0, POSIX_FADV_DONTNEED));
    options.direct = direct;
    return std::make_unique<posix_file>(number, path, options);
  }

  result<void> make_directories(const std::string& path) override {
    if (path.empty() || path == "/" || path == ".")
      return {};
    auto parent = parent_of(path);
    if (::mkdir(path.c_str(), closed_directory_mode) != 0) {
      auto number = errno;
      if (number == ENOENT) {
        if (auto above = make_directories(parent); !above)
          return above;
        if (::mkdir(path.c_str(), closed_directory_mode) != 0 && errno != EEXIST)
          return failure(errno, "make directory", path);
        return sync_directory(parent);
      }
      if (number != EEXIST)
        return failure(number, "make directory", path);
      if (!is_directory(path))
        return failure(ENOTDIR, "make directory", path);
    }
    // Those that are there may have been made just before a crash, and not be durable yet. Above what is ours there may
    // be directories that we must not read.
    auto synced = sync_directory(parent);
    if (!synced && synced.error() != errc::permission_denied)
      return synced;
    return parent.size() < path.size() && synced ? make_directories(parent) : result<void>{};
  }

  result<void> make_directory(const std::string& path) override {
    if (::mkdir(path.c_str(), closed_directory_mode) == 0 || (errno == EEXIST && is_directory(path)))
      return {};
    return failure(errno, "make directory", path);
  }

  result<std::vector<std::string>> list(const std::string& path) const override {
    auto* directory = ::opendir(path.c_str());
    if (!directory)
      return failure(errno, "list", path);
    std::vector<std::string> names;
    errno = 0;
    while (auto* entry = ::readdir(directory)) {
      std::string_view name = entry->d_name;
      if (name != "." && name != "..")
        names.emplace_back(name);
      errno = 0;
    }
    auto number = errno;
    ::closedir(directory);
    if (number != 0)
      return failure(number, "list", path);
    std::sort(names.begin(), names.end());
    return names;
  }

  result<bool> exists(const std::string& path) const override {
    struct stat info;
    if (::stat(path.c_str(), &info) == 0)
      return true;
    if (errno == ENOENT || errno == ENOTDIR)
      return false;
    return failure(errno, "stat", path);
  }

  result<void> remove(const std::string& path) override {
    if (::unlink(path.c_str()) != 0)
      return failure(errno, "remove", path);
    return {};
  }

  result<void> remove_all(const std::string& path) override {
    struct stat info;
    if (::lstat(path.c_str(), &info) != 0)
      return errno == ENOENT ? result<void>{} : failure(errno, "remove", path);
    if (!S_ISDIR(info.st_mode))
      return remove(path);
    auto names = list(path);
    if (!names)
      return fail(std::move(names));
    for (auto& name : *names)
      if (auto removed = remove_all(path + "/" + name); !removed)
        return removed;
    if (::rmdir(path.c_str()) != 0)
      return failure(errno, "remove directory", path);
    return {};
  }

  result<void> rename(const std::string& from, const std::string& to) override {
    if (::rename(from.c_str(), to.c_str()) != 0)
      return failure(errno, "rename", from + " to " + to);
    return {};
  }

  result<void> sync_directory(const std::string& path) override {
    descriptor fd{open_file(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
    if (fd.get() < 0)
      return failure(errno, "open directory", path);
    // Some file systems (FUSE, network) cannot sync a directory and say so by EINVAL: there is nothing to do there.
    if (uninterrupted([&] { return ::fsync(fd.get()); }) != 0 && errno != EINVAL)
      return failure(errno, "sync directory", path);
    return {};
  }

  result<void> sync_all(const std::string& path) override {
    descriptor fd{open_file(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
    if (fd.get() < 0)
      return failure(errno, "open directory", path);
    if (::syncfs(fd.get()) != 0)
      return failure(errno, "sync the file system of", path);
    return sync_directory(path); // before Linux 5.17, syncfs does not report that the file system has failed
  }

  result<std::unique_ptr<file_lock>> lock(const std::string& path) override {
    auto number = open_file(path, O_RDWR | O_CREAT | O_CLOEXEC);
    if (number < 0)
      return failure(errno, "open lock", path);
    auto held = std::make_unique<posix_lock>(number);
    if (uninterrupted([&] { return ::flock(number, LOCK_EX | LOCK_NB); }) != 0)
      return errno == EWOULDBLOCK ? fail(errc::in_use, path + " is locked") : failure(errno, "lock", path);
    return held;
  }

  std::uint64_t capacity_bytes(const std::string& path) const override {
    struct statvfs info;
    if (uninterrupted([&] { return ::statvfs(path.c_str(), &info); }) != 0)
      return 0;
    // As df does, this leaves out the free blocks that are reserved for root.
    return static_cast<std::uint64_t>(info.f_blocks - info.f_bfree + info.f_bavail) * info.f_frsize;
  }

  result<std::uint64_t> free_bytes(const std::string& path) const override {
    struct statvfs info;
    if (uninterrupted([&] { return ::statvfs(path.c_str(), &info); }) != 0)
      return failure(errno, "get the free space of", path);
    if (info.f_blocks == 0) // ramfs, or a tmpfs without a limit
      return std::numeric_limits<std::uint64_t>::max();
    return static_cast<std::uint64_t>(info.f_bavail) * info.f_frsize;
  }

  timestamp_ms modified_at(const std::string& path) const override {
    struct stat info;
    if (::stat(path.c_str(), &info) != 0)
      return no_timestamp;
    return timestamp_ms{std::int64_t{info.st_mtim.tv_sec} * 1000 + info.st_mtim.tv_nsec / 1'000'000};
  }

  std::string boot_id() const override {
    std::string id;
    std::ifstream{"/proc/sys/kernel/random/boot_id"} >> id;
    return id;
  }

  std::string mount_id(const std::string& path) const override {
    auto boot = boot_id();
    auto superblock = superblock_id(path);
    return boot.empty() || superblock.empty() ? "" : boot + '/' + superblock;
  }

  file_identity identity(const std::string& path) const override {
    struct statx info;
    if (::statx(AT_FDCWD, path.c_str(), 0, STATX_INO | STATX_BTIME, &info) != 0)
      return {};
    const auto created = (info.stx_mask & STATX_BTIME) != 0 ? info.stx_btime : statx_timestamp{};
    return {std::uint64_t{info.stx_dev_major} << 32 | info.stx_dev_minor,
            info.stx_ino ^ (static_cast<std::uint64_t>(created.tv_sec) << 32 | created.tv_nsec)};
  }

  result<void> link(const std::string& from, const std::string& to) override {
    if (::link(from.c_str(), to.c_str()) != 0)
      return failure(errno, "link", from + " to " + to);
    return {};
  }

private:
  static int open_file(const std::string& path, int flags) {
    return uninterrupted([&] { return ::open(path.c_str(), flags, closed_file_mode); });
  }

  static bool is_directory(const std::string& path) {
    struct stat info;
    return ::stat(path.c_str(), &info) == 0 && S_ISDIR(info.st_mode);
  }
};

} // namespace

errc posix_error_code(int number) noexcept {
  switch (number) {
  case ENOSPC:
  case EDQUOT:
    return errc::no_space;
  case ENOENT:
    return errc::not_found;
  case EEXIST:
  case ENOTEMPTY:
    return errc::already_exists;
  case EACCES:
  case EPERM:
  case EROFS:
    return errc::permission_denied;
  case EFBIG:
    return errc::too_large;
  case ENOTDIR:
  case EISDIR:
  case ENAMETOOLONG:
    return errc::invalid_argument;
  case EMFILE:
  case ENFILE:
    return errc::busy;
  default:
    return errc::io_error;
  }
}

file_system& posix_file_system() {
  static posix instance;
  return instance;
}

} // namespace troupe::storage
