#include "runtime/mirror/source_epochs.hpp"

#include <algorithm>

namespace troupe::mirror {

// Entries are never truncated: a replica with a longer log may still be elected, and needs those of its own history.
leader_epoch source_epoch_at(const source_epochs& known, offset at, leader_epoch local_epoch) {
  auto found = std::find_if(known.rbegin(), known.rend(),
                            [&](const auto& one) { return one.start <= at && one.local_epoch <= local_epoch; });
  return found == known.rend() ? no_leader_epoch : found->epoch;
}

bool add_epochs(source_epochs& known, std::span<const metadata::source_epoch> appended, offset end) {
  if (appended.empty())
    return false;
  // Only the last entries would be kept anyway.
  appended = appended.last(std::min(appended.size(), metadata::mirror_progress::epochs_max));
  auto has_epoch = [&](const metadata::source_epoch& run, offset run_end) {
    auto is_another = [&](const auto& one) {
      return one.start > run.start && one.start < run_end
             && source_epoch_at(known, one.start, run.local_epoch) != run.epoch;
    };
    return source_epoch_at(known, run.start, run.local_epoch) == run.epoch && std::ranges::none_of(known, is_another);
  };
  auto missing = appended.begin();
  while (missing != appended.end() && has_epoch(*missing, missing + 1 == appended.end() ? end : missing[1].start))
    ++missing;
  known.insert(known.end(), missing, appended.end());
  if (known.size() > metadata::mirror_progress::epochs_max)
    known.erase(known.begin(), known.end() - metadata::mirror_progress::epochs_max);
  return missing != appended.end();
}

offset divergence_point(const source_epochs& known, leader_epoch epoch, offset source_end) {
  auto at = source_end;
  auto limit = offset{INT64_MAX};
  for (auto one = known.rbegin(); one != known.rend(); ++one) {
    if (one->start >= limit) // a later entry has replaced it
      continue;
    if (one->epoch <= epoch)
      return at;
    limit = one->start;
    at = std::min(at, limit);
  }
  return known.size() < metadata::mirror_progress::epochs_max ? at : no_offset;
}

} // namespace troupe::mirror
