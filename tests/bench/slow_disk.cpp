// Preloaded into one node: delays its file I/O like a network volume, a FIFO queue followed by a fixed latency.
//
//   SLOW_DISK="MB_PER_S LATENCY_US IOPS [LATENCIES_PER_SYNC]"
//
// The real disk must be faster than that. By default a sync costs one operation for the metadata and a second latency
// for the cache flush. Buffered writes use bandwidth without waiting for it, and page cache hits are free.

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <mutex>
#include <sstream>
#include <thread>

#include <fcntl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

namespace {

using std::chrono::microseconds;
using std::chrono::steady_clock;

class volume {
public:
  volume() {
    const char* setting = std::getenv("SLOW_DISK");
    std::istringstream in{setting ? setting : ""};
    if (!(in >> mb_per_s_ >> latency_us_ >> iops_) || mb_per_s_ <= 0 || iops_ <= 0)
      std::abort();
    if (int given = 0; in >> given)
      latencies_per_sync_ = given;
  }

  int latencies_per_sync() const { return latencies_per_sync_; }

  /// When an operation that was issued at `begin` is complete.
  steady_clock::time_point enqueue(steady_clock::time_point begin, long size_bytes, int round_trips) {
    std::lock_guard lock{mutex_};
    auto operation_us = round_trips > 0 ? 1'000'000 / iops_ : 0;
    free_at_ = std::max(free_at_, begin) + microseconds{std::max(size_bytes / mb_per_s_, operation_us)};
    return round_trips > 0 ? free_at_ + microseconds{round_trips * latency_us_} : begin;
  }

private:
  long mb_per_s_ = 0, latency_us_ = 0, iops_ = 0;
  int latencies_per_sync_ = 2;
  std::mutex mutex_;
  steady_clock::time_point free_at_;
};

volume modelled;

template <class... Arguments>
long delayed(long size_bytes, int round_trips, long call, Arguments... arguments) {
  auto done_at = modelled.enqueue(steady_clock::now(), size_bytes, round_trips);
  auto returned = ::syscall(call, arguments...);
  if (returned >= 0)
    std::this_thread::sleep_until(done_at);
  return returned;
}

int delayed_sync(long call, int fd) { return static_cast<int>(delayed(4096, modelled.latencies_per_sync(), call, fd)); }

int round_trips_of_write(int fd) { return (::fcntl(fd, F_GETFL) & (O_DIRECT | O_DSYNC)) != 0 ? 1 : 0; }

long bytes_read_from_disk() {
  rusage usage{};
  ::getrusage(RUSAGE_THREAD, &usage);
  return usage.ru_inblock * 512;
}

} // namespace

extern "C" ssize_t pwrite(int fd, const void* data, size_t size, off_t at) {
  return delayed(static_cast<long>(size), round_trips_of_write(fd), SYS_pwrite64, fd, data, size, at);
}

extern "C" ssize_t pwritev(int fd, const iovec* parts, int count, off_t at) {
  long size = 0;
  for (int i = 0; i < count; ++i)
    size += static_cast<long>(parts[i].iov_len);
  return delayed(size, round_trips_of_write(fd), SYS_pwritev, fd, parts, count, at, 0);
}

/// Also pays for what the thread has prefetched, since a prefetch ends with a read.
extern "C" ssize_t pread(int fd, void* data, size_t size, off_t at) {
  auto begin = steady_clock::now();
  thread_local long paid_bytes = 0;
  auto returned = ::syscall(SYS_pread64, fd, data, size, at);
  if (auto missed = bytes_read_from_disk() - paid_bytes; missed > 0 && returned >= 0) {
    paid_bytes += missed;
    std::this_thread::sleep_until(modelled.enqueue(begin, missed, 1));
  }
  return returned;
}

/// Waits for buffered writes, which have used their bandwidth already.
extern "C" int sync_file_range(int fd, off_t at, off_t size, unsigned flags) {
  return static_cast<int>(delayed(0, 1, SYS_sync_file_range, fd, at, size, flags));
}

extern "C" int fsync(int fd) { return delayed_sync(SYS_fsync, fd); }
extern "C" int fdatasync(int fd) { return delayed_sync(SYS_fdatasync, fd); }
extern "C" int syncfs(int fd) noexcept { return delayed_sync(SYS_syncfs, fd); }
