// A cluster link as an operator sees it: lag, rate and problems, by topic and group.
#pragma once

#include "runtime/metadata/link_state.hpp"
#include "runtime/mirror/report/overview.hpp"

namespace troupe::mirror {

/// Begins with the values of metadata::mirror_state.
enum class topic_state : std::uint8_t {
  mirroring,
  paused,
  promoting,
  failing_over,
  promoted,
  failed,
  waiting,  ///< the mirror does not exist yet
  conflict, ///< it cannot be created without an operator
};

enum class group_state : std::uint8_t { synced, syncing, active_at_source, moved, failed };

std::string_view name_of(topic_state state);
std::string_view name_of(group_state state);
std::string_view name_of(metadata::mirror_fault fault);

/// How far copying has come, for a partition or a sum of them.
struct copy_progress {
  std::optional<std::int64_t> lag = 0; ///< in offsets; nothing if an end is unknown
  std::int64_t bytes_per_second = 0;
  std::optional<std::int64_t> seconds_left = 0; ///< at the current rate; nothing if the lag is unknown or not falling
  std::int64_t behind_ms = 0;
  std::int64_t left_behind = 0; ///< offsets that the source has beyond the promotion
  bool is_caught_up = true;     ///< it has all that the source had in the last sync round

  void add(const copy_progress& part);
};

struct partition_status {
  wire::described_mirror_partition described{};
  wire::partition_ends round{}; ///< as the last sync round saw them
  std::int64_t source_end = -1; ///< this and the next: the latest known; -1 if there is none
  std::int64_t local_end = -1;  ///< the leader's log end, where a failover would stop
  copy_progress progress{};

  /// Its leader has yet to compare it with the source, or has seen a difference.
  bool is_in_doubt() const { return described.report && (described.report->is_unchecked || described.report->differs); }
  metadata::mirror_fault fault() const { return static_cast<metadata::mirror_fault>(described.fault); }
};

struct topic_status {
  std::string name{};
  topic_state state = topic_state::waiting;
  bool is_mirror = false; ///< it exists and is read-only
  bool can_truncate = false;
  std::vector<partition_status> partitions{};
  std::optional<wire::restart_offer> restart{};
  copy_progress progress{};

  bool is_closing() const { return state == topic_state::promoting || state == topic_state::failing_over; }
  bool has_left_records_behind() const { return progress.left_behind > 0 && !restart; }
  /// The source took this topic over from this cluster.
  bool can_fail_back() const { return restart && !restart->promoted_offsets.empty(); }
};

struct group_status {
  wire::group_sync_report report{};
  group_state state = group_state::syncing;

  /// A group that has moved once may have gone back to the source since.
  bool can_move() const {
    return report.stale_ms == 0
           && (state == group_state::synced
               || (state == group_state::moved && report.lag == 0 && !report.is_active_at_source));
  }
};

struct problem {
  std::string topic{};                    ///< empty: the link or a group
  std::vector<std::int32_t> partitions{}; ///< empty: the whole topic
  bool has_failed = false;                ///< it lasts until an operator acts
  std::string message{};
  std::string advice{};

  /// "orders/0,1: MESSAGE; ADVICE"
  std::string text() const;
};

struct link_status {
  wire::described_link link{};
  std::vector<topic_status> topics{}; ///< by name
  std::vector<group_status> groups{};
  std::vector<problem> problems{};
  std::vector<std::string> notes{};
  copy_progress progress{};
  std::map<std::string, std::vector<std::string>>
      note_subjects{}; ///< all topics or groups of a note, which names a few

  /// "active", "paused", "promoting", "failing_over" or "promoted"
  std::string_view state() const;
  /// Whether the last sync round could read all that it needed.
  bool has_complete_round() const;
  /// Something needs an operator, or the link needs its source and cannot reach it.
  bool has_failed() const;
};

/// Of the topics whose whole name matches one of `topics`, or of all without patterns.
link_status status_of(const overview& all, const wire::described_link& link,
                      const std::vector<std::string>& topics = {});

} // namespace troupe::mirror
