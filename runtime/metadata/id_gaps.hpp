// Metadata can go back in time, and what was lost may have given out epochs and ids that clients and logs still hold.
#pragma once

#include "runtime/base/types.hpp"

#include <algorithm>

namespace troupe::metadata {

/// Skipped after a recovery, a restore, or `troupe tier attach`.
constexpr std::int32_t epoch_gap = 1'000'000;
/// Skipped where a log may have lost its end while the metadata have not: by a link's failover, and by an unclean
/// election of _schemas. It is smaller, so that a recovery also gets past those that it has missed.
constexpr std::int32_t loss_epoch_gap = 100'000;
/// Skipped by an election that may lose synced records. partition::unclean_epoch alone does not show that: it is also
/// set after the loss of a write cache, which holds no transactions.
constexpr std::int32_t unclean_epoch_gap = 1'000;
constexpr std::int64_t producer_id_gap = 1'000'000'000;

/// Leaves room for ordinary elections, even if that takes the gap away.
constexpr leader_epoch after_loss(leader_epoch epoch) {
  return epoch.value() < INT32_MAX / 2 ? epoch + loss_epoch_gap : epoch;
}

constexpr leader_epoch after_unclean_election(leader_epoch epoch) {
  return epoch.value() < INT32_MAX / 2 ? epoch + unclean_epoch_gap : epoch;
}

/// Whether such an election has followed `epoch`, which is a recent one. The larger gaps do not count.
constexpr bool precedes_unclean_election(leader_epoch epoch, leader_epoch unclean_epoch) {
  return (unclean_epoch.value() - epoch.value()) % loss_epoch_gap >= unclean_epoch_gap;
}

/// The epochs that were skipped between the two. The schema registry skips as many ids.
constexpr std::int32_t skipped_epochs(leader_epoch from, leader_epoch to) {
  return std::max(to.value() - std::max(from.value(), 0), 0) / loss_epoch_gap * loss_epoch_gap;
}

/// Two recoveries from the same copy skip the same epochs. So the registry skips up to another gap, ten ids for each
/// second on the clock.
constexpr std::int32_t with_clock_gap(std::int32_t ids, timestamp_ms now) {
  return std::min(ids, INT32_MAX - epoch_gap)
         + static_cast<std::int32_t>(std::max<std::int64_t>(now.value(), 0) / 100 % epoch_gap);
}

/// Above every id that a cluster has given out by `now`, if it began at an earlier floor and has used fewer than 10,000
/// a second. A clock that is far ahead does not use up the ids.
constexpr producer_id producer_id_floor(timestamp_ms now) {
  return producer_id{std::clamp<std::int64_t>(now.value(), 0, 5'000'000'000'000) * 10};
}

} // namespace troupe::metadata
