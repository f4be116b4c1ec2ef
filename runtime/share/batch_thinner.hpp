// Takes a member's records out of a batch. Workers that fetch one job at a time ask for the same batch again and again,
// so the last one stays decompressed and indexed.
#pragma once

#include "runtime/record/batch_view.hpp"
#include "runtime/share/outcome.hpp"

#include <atomic>
#include <memory>
#include <span>

namespace troupe::share {

/// The bytes that the thinners of a node may still keep.
using thinner_allowance = std::shared_ptr<std::atomic<std::int64_t>>;

class batch_thinner {
public:
  /// While the allowance is used up, it keeps nothing between two calls.
  explicit batch_thinner(thinner_allowance allowance) : allowance_(std::move(allowance)) {}

  /// The batch as compaction would leave it if it kept only the acquired records, which every client can read.
  /// Nothing if that is not smaller, has no records, or the batch is damaged.
  std::optional<bytes> thin(const record::batch_view& batch, std::span<const acquired_range> acquired);
  /// Releases the kept batch.
  void clear() { kept_.reset(); }

private:
  struct indexed_batch;

  thinner_allowance allowance_;
  std::shared_ptr<const indexed_batch> kept_;
};

} // namespace troupe::share
