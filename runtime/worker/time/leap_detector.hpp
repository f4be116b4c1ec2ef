// Finds the latest event time of an instance's input, without letting one wrong time make all other records late. Pure.
//
// A leap is a time far ahead of all earlier ones. It does not count until it is confirmed:
//
// clang-format off
//     pending -> confirmed   a second record is near it or beyond it, here or at an instance that shares the watermark;
//                            or it is the first time of all, or is near the clock or the watermark
//     pending -> dropped     an earlier time follows it in the same sequence, which is a partition or a source's file
//     pending -> lone        no time has moved for a second. What is due before it closes, and the watermark stops there
//     lone    -> confirmed   as above
//     lone    -> dropped     any other time moves
// clang-format on
#pragma once

#include "runtime/worker/time/time_mark.hpp"

#include <map>
#include <string_view>

namespace troupe::worker {

/// The latest time that counts, and at most one leap.
///
/// Invariants, after advance() or note(): `latest` is after the epoch, and `leap` is more than event_time_leap_ms ahead
/// of it.
struct input_clock {
  /// In a sparse input, a gap of twice the last one is no leap either.
  bool is_leap(event_instant time) const;
  /// The time counts, and so does a leap that is near it.
  void advance(event_instant time);
  /// The time counts unless it is a leap. It may confirm or drop an earlier leap.
  void note(event_instant time, std::size_t sequence);

  std::optional<event_instant> latest{};
  std::optional<event_instant> leap{};
  std::optional<std::size_t> leap_sequence{}; ///< unknown after a restart, so that any sequence can drop the leap
  std::int64_t pace_ms = 0;                   ///< how far `latest` has last moved
};

class leap_detector {
public:
  struct record_source {
    std::size_t partition = 0;  ///< a hash
    bool has_come_back = false; ///< through the repartition topic, which mixes the files of a source
  };

  /// What the instance knows between two steps.
  struct evidence {
    wall_instant now;
    std::optional<wall_instant> settled{};       ///< everything that had entered by then is handled
    std::optional<event_instant> peers_latest{}; ///< of the instances that share the watermark
  };

  void load(const time_mark& committed);
  /// The records so far were no events.
  void forget_times() { clock_ = {}; }

  std::optional<event_instant> latest() const { return clock_.latest; }
  /// Pending or lone.
  std::optional<event_instant> leap() const { return clock_.leap; }
  bool is_lone() const { return clock_.leap && clock_.leap == lone_.leap; }
  bool is_pending() const { return clock_.leap && !is_lone(); }
  /// The latest time of all instances when a leap last became lone.
  std::optional<event_instant> latest_when_lone() const { return lone_.latest; }

  // --- for each record, in this order ---

  /// For a record of a source, with the key that it has in its topic.
  void note_key(std::size_t partition, std::int64_t offset, std::string_view key);
  /// False for a negative time, and for a new one that is too far ahead of the clock. Those never count.
  bool is_plausible(event_instant time, wall_instant now) const;
  bool is_leap(event_instant time) const { return clock_.is_leap(time); }
  /// The time counts at once, even if it is a leap.
  void trust(event_instant time) { clock_.advance(time); }
  /// Judges a leap at once by the time of the record after it, if possible. False if that refutes it.
  bool judge_by_next(event_instant leap, std::optional<event_instant> next, wall_instant now);
  void add(event_instant time, const record_source& source);

  // --- between steps ---

  /// Judges the leap by the other instances, and by the time that has passed. True if its state may have changed.
  bool judge(const evidence& known);

private:
  /// The latest time of all instances, and the leap of this one.
  struct snapshot {
    std::optional<event_instant> latest;
    std::optional<event_instant> leap;

    friend bool operator==(const snapshot&, const snapshot&) = default;
  };
  /// The latest record of a partition that a source writes.
  struct last_record {
    std::optional<std::int64_t> offset;
    std::size_t key_hash = 0;
    std::int64_t key_changes = 0; ///< in a row, up to this record
  };

  std::size_t sequence_of(event_instant time, const record_source& source) const;

  input_clock clock_;
  std::map<std::size_t, last_record> last_records_; ///< by partition
  snapshot quiet_;                                  ///< judge() has found it unchanged since `quiet_since_`
  wall_instant quiet_since_;
  snapshot lone_; ///< when a leap last became lone
};

} // namespace troupe::worker
