// What the metadata log knows of cluster links and their mirror topics. See docs/design/links.md.
#pragma once

#include "runtime/base/types.hpp"
#include "runtime/metadata/link_settings.hpp"
#include "runtime/metadata/security_types.hpp"

#include <string>
#include <vector>

namespace troupe::metadata {

constexpr std::size_t link_acls_max = 10'000;

/// What a broker has learned from a link's source.
struct link_source {
  std::string cluster_id{};
  /// It is Troupe, whose first release stored batches with the transactional flag as ordinary data.
  bool has_legacy_batches = false;

  bool operator==(const link_source&) const = default;
};

struct cluster_link {
  std::string name{};
  link_settings settings{};
  link_source source{};
  bool is_paused = false;
  bool is_promoted = false;        ///< as a whole: it takes no more topics or ACLs
  std::vector<acl_binding> acls{}; ///< those that it has created, sorted

  bool is_active() const { return !is_paused && !is_promoted; }
  bool operator==(const cluster_link&) const = default;
};

///     mirroring <-> paused
///     mirroring -> promoting -> promoted
///     mirroring, paused, promoting -> failing_over -> promoted
///     promoted -> mirroring, by a failback
enum class mirror_state : std::uint8_t { mirroring, paused, promoting, failing_over, promoted };

/// Of a topic that is or was a mirror.
struct topic_mirror {
  std::string link{}; ///< empty once the link of a promoted topic is deleted
  std::string source_cluster_id{};
  topic_id source_topic{};
  mirror_state state = mirror_state::mirroring;
  /// When a failback made it a mirror. Offsets that groups committed here before that may be overwritten.
  timestamp_ms since{0};
  std::vector<std::string> managed_configs{}; ///< the configs that follow the source, sorted

  bool is_read_only() const { return state != mirror_state::promoted; }
  bool is_closing() const { return state == mirror_state::promoting || state == mirror_state::failing_over; }
  bool operator==(const topic_mirror&) const = default;
};

/// From `start` on, the batches that leaders of `local_epoch` or later append have `epoch` at the source.
struct source_epoch {
  leader_epoch epoch = no_leader_epoch;
  offset start{0};
  leader_epoch local_epoch = no_leader_epoch;

  bool operator==(const source_epoch&) const = default;
};

/// Every replica discards what it has from `at` on, if that was written before `epoch`.
struct log_cut {
  offset at{0};
  leader_epoch epoch = no_leader_epoch;
  /// Of a repair or failback, from metadata.version 10 on: offsets that groups committed before go back to `at`.
  timestamp_ms time = no_timestamp;

  bool operator==(const log_cut&) const = default;
};

enum class mirror_fault : std::uint8_t {
  none,
  diverged,      ///< the source has other records from `from` on; -1 if that is too far back to tell
  records_lost,  ///< the source deleted the offsets from `from` up to `until` before they were copied
  source_behind, ///< the source's log ends at `from`, below the mirror's
  old_format,    ///< the records at `from` have message format 0 or 1
  too_large,     ///< the batch at `from` is larger than a log may hold
  stale,         ///< compaction removed tombstones or markers before they were copied, and the link cannot supply them
};

struct mirror_failure {
  mirror_fault fault = mirror_fault::none;
  offset from = no_offset;
  offset until = no_offset;

  explicit operator bool() const { return fault != mirror_fault::none; }
  bool operator==(const mirror_failure&) const = default;
};

/// Of a partition of a topic that is or was a mirror.
struct mirror_progress {
  static constexpr std::size_t epochs_max = 32;
  static constexpr std::size_t cuts_max = 16;

  std::uint64_t sequence = 0;               ///< counts the changes
  std::vector<source_epoch> epochs{};       ///< the latest ones, in the order of their commits
  std::vector<log_cut> cuts{};              ///< the latest ones
  timestamp_ms caught_up_at = no_timestamp; ///< it had all records then; kept current only for compacted topics
  mirror_failure failure{};
  offset skip_until = no_offset; ///< an operator has accepted the loss of what is missing below
  offset own_end{0};             ///< the records below were written in this cluster, before a failback
  offset promoted_at = no_offset;
  leader_epoch promoted_source_epoch = no_leader_epoch; ///< of the record before `promoted_at`
  bool is_closed = false;  ///< the transactions that were open at `promoted_at` are aborted
  offset caught_up_end{0}; ///< where the log ended at `caught_up_at`, or -1 in a first copy; from metadata.version 10

  void add_cut(log_cut cut) {
    cuts.push_back(cut);
    if (cuts.size() > cuts_max)
      cuts.erase(cuts.begin());
  }
  bool operator==(const mirror_progress&) const = default;
};

} // namespace troupe::metadata
