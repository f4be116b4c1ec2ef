// A first-come, first-served semaphore that counts bytes and never blocks a thread.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <utility>

namespace troupe::memory {

/// Thread-safe. It grants permits while less than the limit is in use, so one of any size gets its turn and the limit
/// is exceeded by at most one permit.
class byte_semaphore {
public:
  /// Bytes in use or a place in the queue, until it is destroyed. Must not outlive its semaphore.
  class permit {
  public:
    permit() = default;
    permit(permit&& other) noexcept { swap(other); }
    permit& operator=(permit other) noexcept {
      swap(other);
      return *this;
    }
    ~permit();

    explicit operator bool() const noexcept { return owner_ != nullptr; }
    /// Whether acquire() had to queue it, and so calls or has called its `on_granted`.
    bool was_queued() const noexcept { return ticket_ != 0; }
    /// Changes the size of a granted permit, without waiting.
    void resize(std::size_t size_bytes);

  private:
    friend byte_semaphore;
    void swap(permit& other) noexcept {
      std::swap(owner_, other.owner_);
      std::swap(size_bytes_, other.size_bytes_);
      std::swap(ticket_, other.ticket_);
    }

    byte_semaphore* owner_ = nullptr;
    std::size_t size_bytes_ = 0;
    std::uint64_t ticket_ = 0;
  };

  explicit byte_semaphore(std::size_t limit_bytes) : limit_bytes_(limit_bytes) {}

  /// `on_granted` is called only for a queued permit, on the thread that makes room for it.
  permit acquire(std::size_t size_bytes, const std::function<void()>& on_granted);
  /// Nothing is granted while it is paused.
  void set_paused(bool paused);

  std::size_t used_bytes() const noexcept { return used_bytes_; }
  std::size_t waiting() const noexcept { return waiting_; }
  /// How many permits were ever queued.
  std::uint64_t waits() const noexcept { return last_ticket_; }

private:
  struct waiter {
    std::size_t size_bytes = 0;
    std::function<void()> on_granted;
  };

  bool has_room() const noexcept { return !paused_ && used_bytes_ < limit_bytes_; }
  void grant(std::unique_lock<std::mutex> lock);

  const std::size_t limit_bytes_;
  std::mutex mutex_; ///< for every change; the atomics can be read without it
  bool paused_ = false;
  std::map<std::uint64_t, waiter> queue_; ///< by ticket; empty while there is room
  std::atomic<std::size_t> used_bytes_{0};
  std::atomic<std::size_t> waiting_{0};
  std::atomic<std::uint64_t> last_ticket_{0};
};

} // namespace troupe::memory
