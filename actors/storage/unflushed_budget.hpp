// The memory of the batches that are not in segments yet, for all partitions of a node. They cannot be evicted, so from
// half the limit on the largest holders are flushed, and at the limit writers wait.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <list>
#include <mutex>
#include <vector>

#include <caf/actor_addr.hpp>

namespace troupe {

enum class write_pressure : std::uint8_t {
  none,
  wait,   ///< at the limit, until flushes make room
  refuse, ///< at the limit while a flush has failed, so waiting might never end
};

/// Thread-safe.
class unflushed_budget {
public:
  /// The part of one partition, used by its actor only.
  class account {
  public:
    account(unflushed_budget& budget, caf::actor_addr owner);
    account(const account&) = delete;
    account& operator=(const account&) = delete;
    ~account();

    /// Sets what the partition holds. Returns the partitions that must be told to flush.
    std::vector<caf::actor_addr> hold(std::int64_t size_bytes, bool flush_failed);
    /// From being chosen until it holds less.
    bool must_flush() const noexcept { return unrequested_bytes_ < size_bytes_; }

  private:
    friend unflushed_budget;
    void set(std::int64_t size_bytes, bool is_failing);

    unflushed_budget& budget_;
    const caf::actor_addr owner_;
    std::list<account*>::iterator place_;
    std::int64_t size_bytes_ = 0;
    std::atomic<std::int64_t> unrequested_bytes_{0}; ///< the part for which no flush was requested
    bool is_failing_ = false;
  };

  using observer = std::function<void(write_pressure)>;

  /// The calls of `on_change` do not overlap. It must not use the accounts.
  explicit unflushed_budget(std::int64_t limit_bytes = INT64_MAX, observer on_change = {})
      : limit_bytes_(limit_bytes), on_change_(std::move(on_change)) {}

  std::int64_t used_bytes() const noexcept { return used_bytes_; }
  write_pressure pressure() const noexcept { return pressure_; }
  /// Replicas that catch up stop before producers do. In-sync replicas stop after them, as acknowledgements need them.
  bool admits_follower(bool in_sync) const noexcept {
    return used_bytes_ - limit_bytes_ < (in_sync ? limit_bytes_ : -limit_bytes_) / 4;
  }

private:
  std::vector<caf::actor_addr> choose_flushes();
  void update_pressure();

  const std::int64_t limit_bytes_;
  const observer on_change_;
  std::atomic<std::int64_t> used_bytes_{0};
  std::atomic<std::int64_t> unrequested_bytes_{0};
  std::atomic<int> failing_{0};
  std::atomic<write_pressure> pressure_{write_pressure::none};
  std::mutex mutex_; ///< for accounts_ and changes of pressure_
  std::list<account*> accounts_;
};

} // namespace troupe
