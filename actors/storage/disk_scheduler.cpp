#include "actors/storage/disk_scheduler.hpp"

#include "runtime/base/io_threads.hpp"
#include "runtime/storage/fs/write_parts.hpp"
#include "runtime/storage/scheduling/background_window.hpp"
#include "runtime/storage/scheduling/bypass_policy.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <list>
#include <optional>
#include <system_error>
#include <utility>

namespace troupe {

namespace {

/// One operation that hangs must not stop all others.
constexpr auto window_wait_max = std::chrono::milliseconds{100};
/// A volume limits operations too, so a sync or a small write takes this much of the window.
constexpr std::size_t operation_bytes = 64 * limits::kib;

/// I/O that shares one window.
struct lane {
  std::list<std::condition_variable> waiting; ///< one per blocked thread
  std::size_t in_flight_bytes = 0;

  void wake_next() {
    if (!waiting.empty())
      waiting.front().notify_one();
  }
};

thread_local bool runs_bypass = false;

class disk_scheduler final : public storage::io_scheduler {
public:
  explicit disk_scheduler(const clock_port& clock) : clock_(clock), accounted_ns_(clock.monotonic_ns()) {}

  std::unique_ptr<storage::file> in_background(std::unique_ptr<storage::file> plain) override;

  void run_all(std::size_t count, const std::function<void(std::size_t)>& task) override {
    threads_.run_all(count, task);
  }

  void start(const std::function<void()>& work, bool is_bypass) override {
    if (!is_bypass)
      has_background_task_ = true;
    post([work, is_bypass] {
      runs_bypass = is_bypass;
      work();
      runs_bypass = false;
    });
  }

  void start_removal(const std::function<void()>& work) override { post(work); }

  void journal_write_planned(std::size_t partitions) override {
    std::lock_guard lock{mutex_};
    usage_.partitions += static_cast<std::int64_t>(partitions);
  }

  void set_journal_filling(bool is_filling) override {
    std::lock_guard lock{mutex_};
    window_.set_journal_filling(is_filling);
    background_.wake_next();
    bypass_.wake_next();
  }

  void journal_write_started() override {
    std::lock_guard lock{mutex_};
    journal_began_ns_ = account_time();
    is_journaling_ = true;
    overlaps_ = background_.in_flight_bytes > 0 || flushes_ > 0;
  }

  void journal_write_finished(std::uint64_t batch_bytes) override {
    using load = storage::background_window::load;
    std::lock_guard lock{mutex_};
    auto now_ns = account_time();
    is_journaling_ = false;
    auto background = std::exchange(was_throttled_, false) ? load::throttled : load::running;
    window_.journal_written(journal_began_ns_, now_ns, batch_bytes, overlaps_ ? background : load::idle);
    if (batch_bytes > 0) {
      auto took_ns = now_ns - journal_began_ns_;
      usage_.latency_ns = usage_.latency_ns == 0 ? took_ns : std::min(usage_.latency_ns, took_ns);
      ++usage_.journal_writes;
      usage_.journal_ns += took_ns;
      usage_.journaled_bytes += batch_bytes;
    }
    close_interval();
  }

  void flush_started() override {
    std::lock_guard lock{mutex_};
    account_time();
    ++flushes_;
  }

  void flush_finished(std::uint64_t size_bytes, std::uint64_t bypassed_bytes) override {
    std::lock_guard lock{mutex_};
    account_time();
    --flushes_;
    if (bypassed_bytes == 0)
      has_background_task_ = false;
    usage_.flushed_bytes += size_bytes;
    usage_.bypassed_bytes += bypassed_bytes;
    close_interval();
  }

  bool prefers_bypass() const override { return prefers_bypass_.load(std::memory_order_relaxed); }

  /// Waits in line for room in the window, and returns how much of `wanted_bytes` may be transferred.
  std::size_t acquire(std::size_t wanted_bytes) {
    std::unique_lock lock{mutex_};
    std::size_t granted = 0;
    auto& own = own_lane();
    auto turn = own.waiting.emplace(own.waiting.end());
    turn->wait_for(lock, window_wait_max, [&] {
      auto window = window_.size_bytes(clock_.monotonic_ns());
      granted = std::min<std::size_t>(wanted_bytes, window);
      was_throttled_ |= own.in_flight_bytes + wanted_bytes > window;
      return turn == own.waiting.begin() && own.in_flight_bytes + granted <= window;
    });
    own.waiting.erase(turn);
    own.in_flight_bytes += granted;
    overlaps_ = true;
    own.wake_next();
    return granted;
  }

  /// As acquire(), but returns nothing instead of waiting.
  std::optional<std::size_t> try_acquire(std::size_t wanted_bytes) {
    std::lock_guard lock{mutex_};
    auto& own = own_lane();
    auto window = window_.size_bytes(clock_.monotonic_ns());
    auto granted = std::min<std::size_t>(wanted_bytes, window);
    if (!own.waiting.empty() || own.in_flight_bytes + granted > window)
      return std::nullopt;
    was_throttled_ |= granted < wanted_bytes;
    own.in_flight_bytes += granted;
    overlaps_ = true;
    return granted;
  }

  void release(std::size_t granted_bytes) {
    std::lock_guard lock{mutex_};
    own_lane().in_flight_bytes -= granted_bytes;
    own_lane().wake_next();
  }

private:
  lane& own_lane() { return runs_bypass ? bypass_ : background_; }

  void post(const std::function<void()>& job) {
    try {
      tasks_.post(job);
    } catch (const std::system_error&) { // the process is at its thread limit
      job();
    }
  }

  /// Returns the current time.
  std::int64_t account_time() {
    auto now_ns = clock_.monotonic_ns();
    auto elapsed_ns = now_ns - std::exchange(accounted_ns_, now_ns);
    usage_.duration_ns += elapsed_ns;
    if (is_journaling_ || flushes_ > 0)
      usage_.busy_ns += elapsed_ns;
    return now_ns;
  }

  /// Not during a background task, whose many bytes count at its end.
  void close_interval() {
    if (has_background_task_ || usage_.duration_ns < storage::bypass_policy::interval_ns)
      return;
    policy_.observe(usage_);
    usage_ = {.latency_ns = usage_.latency_ns};
    prefers_bypass_.store(policy_.prefers_bypass(), std::memory_order_relaxed);
  }

  const clock_port& clock_;
  io_threads threads_;
  std::atomic<bool> prefers_bypass_{false};
  std::atomic<bool> has_background_task_{false};
  std::mutex mutex_; ///< guards all that follows
  storage::background_window window_;
  lane background_;
  lane bypass_;
  bool overlaps_ = false;      ///< background I/O ran during the current journal write
  bool was_throttled_ = false; ///< since the last journal write
  storage::bypass_policy policy_;
  storage::disk_usage usage_;
  std::int64_t accounted_ns_;
  std::int64_t journal_began_ns_ = 0;
  bool is_journaling_ = false;
  int flushes_ = 0; ///< that are running
  /// Bypass writes, one background task and one removal.
  worker_pool tasks_{"flusher-task", worker_pool::on_demand{io_threads::concurrency + 2, SIZE_MAX}};
};

/// Reads and writes in slices that fit the window. Only what goes to the device waits for it.
class background_file final : public storage::file {
public:
  background_file(disk_scheduler& scheduler, std::unique_ptr<file> plain)
      : scheduler_(scheduler), plain_(std::move(plain)) {}

  result<void> write_at(std::uint64_t position, std::string_view data) override {
    return write_slices(data.size(), [&](std::size_t done, std::size_t size) {
      return plain_->write_at(position + done, data.substr(done, size));
    });
  }

  result<void> write_parts_at(std::uint64_t position, std::span<const std::string_view> parts) override {
    storage::write_parts rest{parts};
    return write_slices(rest.left_bytes(), [&](std::size_t done, std::size_t size) {
      return plain_->write_parts_at(position + done, rest.take(size));
    });
  }

  result<std::size_t> read_at(std::uint64_t position, char* to, std::size_t size) const override {
    std::size_t done = 0;
    while (done < size) {
      auto granted = admit_read(position + done, size - done);
      if (!granted)
        return plain_->read_at(position + done, to + done, size - done).transform([&](auto got) { return done + got; });
      const slice next{scheduler_, *granted};
      auto got = plain_->read_at(position + done, to + done, next.size);
      if (!got)
        return got;
      done += *got;
      if (*got < next.size)
        break;
    }
    return done;
  }

  void prefetch(std::uint64_t position, std::size_t size) const override {
    for (std::size_t done = 0; done < size;) {
      auto granted = admit_read(position + done, size - done);
      if (!granted)
        return;
      const slice next{scheduler_, *granted};
      plain_->prefetch(position + done, next.size);
      done += next.size;
    }
  }

  result<void> sync() override {
    const slice held{scheduler_, scheduler_.acquire(operation_bytes)};
    return plain_->sync();
  }

  result<void> allocate(std::uint64_t size) override { return plain_->allocate(size); }
  result<void> truncate(std::uint64_t size) override { return plain_->truncate(size); }
  result<std::uint64_t> size() const override { return plain_->size(); }
  bool is_direct() const noexcept override { return plain_->is_direct(); }
  const std::string& path() const noexcept override { return plain_->path(); }
  std::size_t cached_bytes(std::uint64_t position, std::size_t size) const override {
    return plain_->cached_bytes(position, size);
  }
  int descriptor() const noexcept override { return plain_->descriptor(); }

private:
  struct slice {
    disk_scheduler& scheduler;
    std::size_t size;
    ~slice() { scheduler.release(size); }
  };

  /// Returns the part of the window that the read has got, or nothing if it is served by the page cache and the window
  /// is full. Asking the page cache takes three system calls, so that is done only to avoid a wait.
  std::optional<std::size_t> admit_read(std::uint64_t position, std::size_t size) const {
    if (auto granted = scheduler_.try_acquire(size))
      return granted;
    if (!plain_->is_direct() && plain_->cached_bytes(position, size) == size)
      return std::nullopt;
    return scheduler_.acquire(size);
  }

  template <class Write>
  result<void> write_slices(std::size_t size, Write write) {
    for (std::size_t done = 0; done < size;) {
      const slice next{scheduler_, scheduler_.acquire(std::max(size - done, operation_bytes))};
      if (auto written = write(done, next.size); !written)
        return written;
      done += next.size;
    }
    return {};
  }

  disk_scheduler& scheduler_;
  std::unique_ptr<file> plain_;
};

std::unique_ptr<storage::file> disk_scheduler::in_background(std::unique_ptr<storage::file> plain) {
  return std::make_unique<background_file>(*this, std::move(plain));
}

} // namespace

storage::io_scheduler_ptr make_disk_scheduler(const clock_port& clock) {
  return std::make_shared<disk_scheduler>(clock);
}

} // namespace troupe
