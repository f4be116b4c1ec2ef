#include "runtime/monitoring/sickness_detectors.hpp"

#include <algorithm>
#include <utility>

namespace troupe::monitoring {

using metadata::sickness_cause;

namespace {

constexpr int observations_in(int duration_ms) { return duration_ms * observations_per_second / 1000; }

constexpr std::int64_t hold_min = observations_in(5'000);
constexpr std::int64_t hold_max = observations_in(40'000);
constexpr std::int64_t relapse_within = observations_in(300'000);
constexpr int write_hung_after = observations_in(3'000);
constexpr int other_hung_after = observations_in(15'000);
constexpr int full_after = observations_in(2'000);
/// Longer than the pause before a refused write is retried, and shorter than full_after.
constexpr int refusal_counts_for = observations_in(1'500);
constexpr std::size_t slow_from = observations_in(3'000);
constexpr std::size_t still_slow_from = observations_in(1'000);
constexpr int stale_after = observations_in(5'000);
constexpr int stale_after_with_blocked_disk = observations_in(1'000);

} // namespace

sickness_cause more_severe(sickness_cause a, sickness_cause b) {
  for (auto cause : {sickness_cause::hung_disk, sickness_cause::full_disk, sickness_cause::slow_disk})
    if (a == cause || b == cause)
      return cause;
  return a == sickness_cause::none ? b : a;
}

void sickness_latch::observe(sickness_cause symptom) {
  ++cause_age_;
  if (symptom == sickness_cause::none) {
    if (++quiet_ >= hold_)
      cause_ = sickness_cause::none;
    return;
  }
  if (cause_ == sickness_cause::none)
    hold_ = quiet_ < relapse_within ? std::clamp(2 * hold_, hold_min, hold_max) : hold_min;
  quiet_ = 0;
  if (more_severe(cause_, symptom) == symptom || cause_age_ >= hold_min) {
    cause_ = symptom;
    cause_age_ = 0;
  }
}

std::int64_t disk_detector::streak::extend(std::uint64_t pending) {
  length = pending == 0 ? 0 : pending == id ? length + 1 : 1;
  id = pending;
  return length;
}

bool disk_detector::is_full(const disk_observation& seen) {
  refusal_left_ = seen.was_refused ? refusal_counts_for : std::max(refusal_left_ - 1, 0);
  full_ = seen.lacks_space || refusal_left_ > 0 ? full_ + 1 : 0;
  return full_ >= (latch_.cause() == sickness_cause::full_disk ? 1 : full_after);
}

bool disk_detector::is_slow(const disk_observation& seen) {
  auto is_sick = latch_.cause() != sickness_cause::none;
  slow_ <<= 1;
  slow_[0] = seen.is_slow && (is_sick || !seen.is_late);
  return slow_[0] && slow_.count() >= (is_sick ? still_slow_from : slow_from);
}

void disk_detector::observe(const disk_observation& seen) {
  auto write_hangs = write_.extend(seen.pending_write) >= write_hung_after;
  auto other_hangs = other_.extend(seen.pending_other) >= other_hung_after;
  auto full = is_full(seen);
  auto slow = is_slow(seen);
  if (write_hangs || other_hangs) {
    slow_.reset();
    latch_.observe(sickness_cause::hung_disk);
  } else {
    latch_.observe(full ? sickness_cause::full_disk : slow ? sickness_cause::slow_disk : sickness_cause::none);
  }
}

void staleness_detector::observe(metadata::metadata_version local, metadata::metadata_version controller,
                                 bool disk_blocks) {
  auto has_advanced = std::exchange(local_, local) != local;
  auto is_behind = controller > local;
  stalled_ = is_behind && !has_advanced ? stalled_ + 1 : 0;
  auto stale = is_behind && (is_stale() || stalled_ >= (disk_blocks ? stale_after_with_blocked_disk : stale_after));
  latch_.observe(stale ? sickness_cause::stale_metadata : sickness_cause::none);
}

} // namespace troupe::monitoring
