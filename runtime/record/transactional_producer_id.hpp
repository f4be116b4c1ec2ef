// Producer ids of transactional producers come from a range of their own.
//
// The first release stored batches with the transactional flag as ordinary data, and no marker will ever follow them.
// The range lets every replica tell them from real transactions by the batch alone.
#pragma once

#include "runtime/base/types.hpp"

namespace troupe::record {

/// Far above the ids that are allocated in sequence, and below 2^53, so that JSON readers keep them exact.
constexpr producer_id transactional_ids_begin{4'000'000'000'000'000};
constexpr producer_id transactional_ids_end{5'000'000'000'000'000};

/// `allocated`: an unused id from the controller.
constexpr producer_id transactional_producer_id(producer_id allocated) {
  return producer_id{transactional_ids_begin.value() + allocated.value()};
}

/// Where cluster links put the ids of other clusters' producers, transactional or not. See runtime/mirror.
constexpr producer_id mirrored_ids_begin{0x7400'0000'0000'0000};
constexpr producer_id mirrored_ids_end{0x7800'0000'0000'0000};

constexpr bool is_mirrored_producer(producer_id id) { return id >= mirrored_ids_begin && id < mirrored_ids_end; }

/// Whether this producer's batches with the transactional flag belong to a transaction.
constexpr bool is_transactional_producer(producer_id id) {
  return (id >= transactional_ids_begin && id < transactional_ids_end) || is_mirrored_producer(id);
}

} // namespace troupe::record
