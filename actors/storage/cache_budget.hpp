// The memory that all partitions of a node together use for flushed batches. When it is used up, whoever was not used
// for longest gives back first: a partition that is written and read now keeps its tail though an idle one came
// earlier.
#pragma once

#include "actors/storage/unflushed_budget.hpp"

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <vector>

#include <caf/actor_addr.hpp>

namespace troupe {

class cache_budget {
public:
  /// What one partition uses of it; only the budget and its owner touch it.
  struct share {
    caf::actor_addr owner; ///< weak: the budget keeps nobody alive
    std::atomic<std::int64_t> held_bytes{0};
    std::atomic<std::int64_t> used_at_ns{0};
    std::size_t place = 0; ///< in shares_
  };
  using share_ptr = std::shared_ptr<share>;
  /// Who is to give back how much.
  struct demand {
    caf::actor_addr from;
    std::int64_t size_bytes = 0;
  };

  explicit cache_budget(std::int64_t limit_bytes,
                        std::shared_ptr<unflushed_budget> unflushed_batches = std::make_shared<unflushed_budget>())
      : limit_bytes_(limit_bytes), unflushed_(std::move(unflushed_batches)) {}

  share_ptr join(caf::actor_addr owner);
  void leave(const share_ptr& leaving);

  /// The owner now holds so much. If all together hold too much, who is to give back, at most once for every demand.
  std::vector<demand> hold(share& mine, std::int64_t held_bytes);
  /// The same after the limit has fallen.
  std::vector<demand> reclaim();

  /// Limits cached and unflushed batches together: the cache gets what the unflushed ones leave.
  void limit_with_unflushed(std::int64_t size_bytes) noexcept { shared_limit_bytes_ = size_bytes; }
  unflushed_budget& unflushed() const noexcept { return *unflushed_; }
  std::int64_t current_limit_bytes() const noexcept;

  std::int64_t used_bytes() const noexcept { return used_bytes_.load(std::memory_order_relaxed); }
  std::int64_t limit_bytes() const noexcept { return limit_bytes_; }

private:
  void set(share& mine, std::int64_t held_bytes);

  const std::int64_t limit_bytes_;
  const std::shared_ptr<unflushed_budget> unflushed_;
  std::atomic<std::int64_t> shared_limit_bytes_{INT64_MAX};
  std::atomic<std::int64_t> used_bytes_{0};
  std::mutex mutex_; ///< of shares_
  std::vector<share_ptr> shares_;
};

} // namespace troupe
