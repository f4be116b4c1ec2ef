#include "runtime/worker/time/leap_detector.hpp"

#include "runtime/worker/time/invariants.hpp"
#include "runtime/worker/time/time_rows.hpp"

#include <cstdlib>
#include <utility>

namespace troupe::worker {

namespace {

/// A time this close to the clock needs no second record to confirm it.
constexpr std::int64_t live_record_max_ms = 60'000;
/// A leap is lone once no time has moved for this long.
constexpr std::int64_t leap_quiet_ms = 1'000;
/// If so many records in a row each have another key than the one before, the keys are not the names of files.
constexpr std::int64_t mixed_key_changes = 2;

bool confirms_leap(event_instant time, event_instant leap) { return leap - time <= event_time_leap_ms; }

std::int64_t distance_from_clock_ms(event_instant time, wall_instant now) {
  return std::abs(time - as_event_time(now));
}

void check_invariants(const input_clock& clock) {
  CHECK_INSTANCE(!clock.latest || clock.latest > event_epoch, "only a time after the epoch counts");
  CHECK_INSTANCE(!clock.leap || !confirms_leap(clock.latest.value_or(event_epoch), *clock.leap),
                 "a leap that is near the latest time is confirmed");
}

} // namespace

// --- input_clock ---

bool input_clock::is_leap(event_instant time) const {
  return time - latest.value_or(event_epoch) > std::max(event_time_leap_ms, 2 * pace_ms);
}

void input_clock::advance(event_instant time) {
  if (time > latest.value_or(event_epoch)) {
    pace_ms = latest ? time - *latest : 0;
    latest = time;
  }
  if (leap && confirms_leap(latest.value_or(event_epoch), *leap)) {
    const auto confirmed = *leap;
    leap.reset();
    advance(confirmed);
  }
}

void input_clock::note(event_instant time, std::size_t sequence) {
  if (is_leap(time) && time >= leap) {
    const auto earlier_leap = leap;
    leap = time;
    leap_sequence = sequence;
    // A record beyond a leap confirms it. But a record may be noted several times, so an equal time confirms nothing.
    if (earlier_leap && earlier_leap != time)
      advance(*earlier_leap);
    return;
  }
  advance(time);
  // Another sequence may simply be behind, so only that of the leap refutes it.
  if (!leap_sequence || leap_sequence == sequence)
    leap.reset();
}

// --- records ---

void leap_detector::load(const time_mark& committed) {
  clock_ = {.latest = committed.latest, .leap = committed.leap};
  if (committed.lone_while)
    lone_ = {committed.lone_while, committed.leap};
}

void leap_detector::note_key(std::size_t partition, std::int64_t offset, std::string_view key) {
  auto& last = last_records_[partition];
  if (last.offset == offset) // a record comes again after each timer that it has made due
    return;
  const auto key_hash = std::hash<std::string_view>{}(key);
  last.key_changes = key_hash == last.key_hash ? 0 : last.key_changes + 1;
  last.key_hash = key_hash;
  last.offset = offset;
}

bool leap_detector::is_plausible(event_instant time, wall_instant now) const {
  if (time < event_epoch)
    return false;
  // What has counted before still counts, also if the clock has been set back since.
  return time <= clock_.latest.value_or(event_epoch) || time <= as_event_time(now) + event_time_ahead_max_ms;
}

bool leap_detector::judge_by_next(event_instant leap, std::optional<event_instant> next, wall_instant now) {
  if (next && !confirms_leap(*next, leap))
    return false;
  // The first time of all has nothing to be wrong against, and a time near the clock is no mistake.
  if (next || !clock_.latest || distance_from_clock_ms(leap, now) < live_record_max_ms)
    trust(leap);
  return true;
}

void leap_detector::add(event_instant time, const record_source& source) {
  if (!clock_.leap && !clock_.is_leap(time)) // as for nearly every record, so its sequence is not looked up
    clock_.advance(time);
  else
    clock_.note(time, sequence_of(time, source));
  check_invariants(clock_);
}

/// A sequence is usually a partition. But a source sends its files in turn, each under its own key, so where a source's
/// keys come in runs, each key is a sequence.
std::size_t leap_detector::sequence_of(event_instant time, const record_source& source) const {
  const auto last = last_records_.find(source.partition);
  if (last == last_records_.end() || source.has_come_back)
    return source.partition;
  const auto file = source.partition + last->second.key_hash;
  if (clock_.leap_sequence == file)
    return file;
  const auto is_new_leap = clock_.is_leap(time) && time >= clock_.leap;
  const auto are_keys_files = last->second.key_changes < mixed_key_changes;
  return is_new_leap && are_keys_files ? file : source.partition;
}

// --- between steps ---

bool leap_detector::judge(const evidence& known) {
  const snapshot current{std::max(clock_.latest, known.peers_latest), clock_.leap};
  if (current != quiet_) {
    quiet_ = current;
    quiet_since_ = known.now;
  }
  // There is no leap, or nothing has happened since it became lone.
  if (!current.leap || current == lone_)
    return false;
  const auto is_confirmed = known.peers_latest && confirms_leap(*known.peers_latest, *current.leap);
  const auto is_quiet = known.settled >= quiet_since_ + leap_quiet_ms;
  if (is_pending() && !is_confirmed && !is_quiet)
    return false;

  // As in judge_by_next(), but a time that no record has refuted may be further from the clock.
  if (is_confirmed || !current.latest || distance_from_clock_ms(*current.leap, known.now) <= event_time_leap_ms)
    trust(*current.leap);
  else if (is_pending())
    lone_ = current;
  else if (current.latest > lone_.latest) // the input goes on at its earlier times
    clock_.leap.reset();
  return true;
}

} // namespace troupe::worker
