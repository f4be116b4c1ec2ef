// What the actors of a cluster link report about their work. DescribeLinks carries it.
#pragma once

#include "runtime/wire/message.hpp"

namespace troupe::wire {

/// From the leader of a mirror partition.
struct mirror_report {
  std::int64_t log_end = -1;
  std::int64_t high_watermark = -1;
  std::int64_t source_end = -1;  ///< the source's high watermark at the last fetch
  std::int64_t copied_bytes = 0; ///< this and the next: since this broker began to lead the partition
  std::int64_t copied_records = 0;
  std::int64_t bytes_per_second = 0; ///< this and the next: over the last seconds
  std::int64_t offsets_per_second = 0;
  std::int64_t behind_ms = 0; ///< since it last had all of the source's records, or since this leadership began
  std::string problem{};      ///< why it is not copying; it keeps trying
  bool is_unchecked = false;  ///< it has yet to confirm that the source still has the mirror's records
  bool differs = false;       ///< `problem` is a difference from the source, which fails the mirror if it lasts
  std::int64_t skipped = 0;   ///< offsets that the source deleted ahead of the first copy, in this leadership

  bool operator==(const mirror_report&) const = default;
};

template <class F>
void describe(F& f, mirror_report& m) {
  f("log_end", m.log_end);
  f("high_watermark", m.high_watermark);
  f("source_end", m.source_end);
  f("copied_bytes", m.copied_bytes);
  f("copied_records", m.copied_records);
  f("bytes_per_second", m.bytes_per_second);
  f("offsets_per_second", m.offsets_per_second);
  f("behind_ms", m.behind_ms);
  f("problem", m.problem);
  f("is_unchecked", m.is_unchecked, since(0).tagged(0));
  f("differs", m.differs, since(0).tagged(1));
  f("skipped", m.skipped, since(0).tagged(2));
}

/// -1 where an offset could not be read.
struct partition_ends {
  std::int64_t source_end = -1;    ///< the high watermark
  std::int64_t source_stable = -1; ///< below `source_end` while a transaction is open there
  std::int64_t local_end = -1;     ///< the high watermark, read after the source's

  bool operator==(const partition_ends&) const = default;
};

/// That is normal while the mirror is copying, since its end is read later.
inline bool is_mirror_longer(const partition_ends& ends) {
  return ends.source_end >= 0 && ends.local_end > ends.source_end;
}

template <class F>
void describe(F& f, partition_ends& m) {
  f("source_end", m.source_end);
  f("source_stable", m.source_stable);
  f("local_end", m.local_end);
}

/// How a local topic can become a mirror of the source's topic: see metadata::mirror_restart.
struct restart_offer {
  troupe::topic_id topic{}; ///< the local one
  troupe::topic_id source_topic{};
  std::int32_t partitions = 0;
  std::vector<std::int64_t> cuts{}; ///< empty: the topic is copied again
  /// For a failback, by partition: the records from here on exist only in this cluster. Otherwise empty.
  std::vector<std::int64_t> promoted_offsets{};
  std::int64_t older_here = 0;      ///< for a failback: offsets below the source's log start that this cluster has
  std::int64_t older_at_source = 0; ///< and the reverse

  bool operator==(const restart_offer&) const = default;
};

template <class F>
void describe(F& f, restart_offer& m) {
  f("topic", m.topic);
  f("source_topic", m.source_topic);
  f("partitions", m.partitions);
  f("cuts", m.cuts);
  f("promoted_offsets", m.promoted_offsets);
  f("older_here", m.older_here);
  f("older_at_source", m.older_at_source);
}

/// Of a mirror, or of a source topic that the link selects but cannot mirror.
struct topic_sync_report {
  std::string name{};
  std::string problem{};            ///< why it is not mirrored
  bool has_failed = false;          ///< the problem needs an operator
  std::vector<std::string> notes{}; ///< what does not carry over
  std::vector<partition_ends> partitions{};
  std::optional<restart_offer> restart{};

  bool operator==(const topic_sync_report&) const = default;
};

template <class F>
void describe(F& f, topic_sync_report& m) {
  f("name", m.name);
  f("problem", m.problem);
  f("has_failed", m.has_failed);
  f("notes", m.notes);
  f("partitions", m.partitions);
  f("restart", m.restart);
}

struct group_sync_report {
  std::string name{};
  bool is_share_group = false;
  bool has_moved = false; ///< it has members or its own offsets here, so the link leaves it alone
  bool is_active_at_source = false;
  std::int32_t partitions = 0; ///< of mirrors, for which it has offsets at the source
  std::int64_t lag = 0;        ///< how far its offsets here are below those at the source, in sum
  bool is_synced = false;      ///< all of them are equal
  std::string problem{};
  std::string obstacle{};                       ///< why a promotion would have to wait for the group
  std::vector<std::string> obstructed_topics{}; ///< sorted; empty: any topic
  bool needs_operator = false;                  ///< waiting does not remove the obstacle
  std::int64_t stale_ms = 0; ///< the round could not read the group, and this is from a round that much earlier

  bool operator==(const group_sync_report&) const = default;
};

template <class F>
void describe(F& f, group_sync_report& m) {
  f("name", m.name);
  f("is_share_group", m.is_share_group);
  f("has_moved", m.has_moved);
  f("is_active_at_source", m.is_active_at_source);
  f("partitions", m.partitions);
  f("lag", m.lag);
  f("is_synced", m.is_synced);
  f("problem", m.problem);
  f("obstacle", m.obstacle, since(0).tagged(0));
  f("obstructed_topics", m.obstructed_topics, since(0).tagged(1));
  f("needs_operator", m.needs_operator, since(0).tagged(2));
  f("stale_ms", m.stale_ms, since(0).tagged(3));
}

/// The last round of a link's coordinator.
struct link_sync_report {
  std::int64_t age_ms = 0;           ///< since the round began
  std::int64_t metadata_version = 0; ///< on which it was based
  bool is_source_reachable = false;
  bool is_another_cluster = false;     ///< the source's address leads to a cluster with another id
  std::vector<std::string> problems{}; ///< if there are any, the round is incomplete
  std::vector<std::string> notes{};
  std::int32_t acls = 0; ///< that the link's filter selects
  std::vector<topic_sync_report> topics{};
  std::vector<group_sync_report> groups{};

  bool operator==(const link_sync_report&) const = default;
};

template <class F>
void describe(F& f, link_sync_report& m) {
  f("age_ms", m.age_ms);
  f("metadata_version", m.metadata_version);
  f("is_source_reachable", m.is_source_reachable);
  f("is_another_cluster", m.is_another_cluster);
  f("problems", m.problems);
  f("notes", m.notes);
  f("acls", m.acls);
  f("topics", m.topics);
  f("groups", m.groups);
}

} // namespace troupe::wire
