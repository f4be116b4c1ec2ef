// Decides which part of a replica's files is verified next, and tracks the ranges that are corrupt. Pure.
//
// A failed read only raises a suspicion. A range counts as corrupt once a check of the disk has confirmed it, and as
// repaired once a later check has passed over it. A finding is discarded if the log has removed, replaced or truncated
// the segment meanwhile, or is about to.
#pragma once

#include "runtime/storage/log/partition_log.hpp"

#include <map>

namespace troupe::storage {

struct corrupt_range {
  segment_name segment;
  offset from;
  offset end;
  std::string cause;           ///< with file and position
  std::int64_t checked_ms = 0; ///< when a repair was last asked for
  std::int64_t backoff_ms = 0; ///< from then to the next attempt
};

/// What a check means for the replica.
struct verifier_report {
  std::optional<segment_rot> to_repair{};
  std::optional<corrupt_range> found{}; ///< for the first time
  std::vector<corrupt_range> repaired{};
  std::string rebuilt_index{};    ///< what was wrong with it
  std::optional<error> failure{}; ///< of the check itself
  std::optional<scan_progress> scanned{};
};

class log_verifier {
public:
  static constexpr std::int64_t backoff_min_ms = 1'000;
  static constexpr std::int64_t backoff_max_ms = 300'000;
  /// More are repaired as they are found, but not retried before the next pass of the scan.
  static constexpr std::size_t ranges_max = 256;

  explicit log_verifier(const partition_log& log) : log_(log) {}

  /// A read of these offsets has failed. Checks them up to the first damage, at most once per backoff_min_ms if that is
  /// known.
  void suspect(offset from, offset end);
  /// Checks all of these offsets.
  void recheck(offset from, offset end);
  /// Replaces a step that is still waiting. It is answered by a report's `scanned`.
  void scan(const scan_range& step);
  /// Another replica has become reachable.
  void retry_soon();
  /// The log is being truncated.
  void invalidate();

  /// The next check, unless one is in flight. Answer it with on_checked().
  std::optional<segment_check> next(std::int64_t now_ms);
  verifier_report on_checked(const result<segment_findings>& outcome, std::int64_t now_ms);

  /// Whether the log still has this range in that segment, and is not removing files.
  bool holds(const segment_rot& range) const;
  /// By first offset.
  const std::map<offset, corrupt_range>& corrupt() const noexcept { return corrupt_; }

private:
  struct wanted_check {
    offset end;
    bool stops_at_damage = false;
  };
  struct resume_point {
    segment_name segment;
    offset next;
    std::uint64_t position = 0;
  };
  struct damaged_index {
    segment_extent segment;
    std::string cause;
  };

  bool has_segment(segment_name name, offset at) const;
  void forget_removed();
  void want(offset from, wanted_check check);
  segment_check check_from(offset from, std::size_t max_bytes) const;
  std::optional<segment_check> choose();
  void take_batches(const segment_check& check, const segment_findings& found, std::int64_t now_ms,
                    verifier_report& out);
  void mark_intact(offset from, offset end, verifier_report& out);
  void mark_corrupt(const segment_findings& found, std::int64_t now_ms, verifier_report& out);
  void move_on(const segment_check& check, const segment_findings& found, verifier_report& out);

  const partition_log& log_;
  std::map<offset, corrupt_range> corrupt_;
  std::map<offset, wanted_check> wanted_;
  std::optional<wanted_check> running_; ///< taken from wanted_ for the check in flight
  std::optional<scan_range> step_;
  std::optional<damaged_index> index_;
  std::optional<resume_point> resume_;
  std::optional<segment_check> in_flight_;
  bool answers_step_ = false; ///< the check in flight is for step_
  bool is_stale_ = false;     ///< it began before a truncation
};

} // namespace troupe::storage
