// How the records of cluster links go through Boost.Serialization; see records_archive.hpp.
#pragma once

#include "runtime/metadata/archive/records_archive.hpp"

#include <algorithm>

namespace troupe::metadata {

/// A one-byte enum with a flag in its top bit. A new class version would lock older releases out of every value.
template <class Archive, class Enum>
void field_with_flag(Archive& archive, Enum& value, bool& flag) {
  constexpr unsigned top_bit = 0x80;
  auto raw = static_cast<std::uint8_t>((static_cast<unsigned>(value) & ~top_bit) | (flag ? top_bit : 0));
  field(archive, raw);
  if constexpr (!Archive::is_saving::value) {
    value = static_cast<Enum>(raw & ~top_bit);
    flag = (raw & top_bit) != 0;
  }
}

template <class Archive>
void serialize(Archive& archive, link_settings& r, unsigned version) {
  fields<link_settings>(archive, version, r.source, r.source_config, r.topics, r.excluded_topics, r.groups,
                        r.excluded_groups, r.acl_principals, r.bytes_per_second, r.replication_factor, r.keeps_deleted,
                        r.sync_interval_ms);
}

template <class Archive>
void serialize(Archive& archive, link_source& r, unsigned version) {
  fields<link_source>(archive, version, r.cluster_id, r.has_legacy_batches);
}

template <class Archive>
void serialize(Archive& archive, link_record& r, unsigned version) {
  fields<link_record>(archive, version, r.link.name, r.link.settings, r.link.source, r.link.is_paused,
                      r.link.is_promoted, r.link.acls, r.present);
}

template <class Archive>
void serialize(Archive& archive, topic_mirror_record& r, unsigned version) {
  fields<topic_mirror_record>(archive, version, r.topic, r.mirror.link, r.mirror.source_cluster_id,
                              r.mirror.source_topic, r.mirror.state, r.mirror.since, r.mirror.managed_configs);
}

template <class Archive>
void serialize(Archive& archive, source_epoch& r, unsigned version) {
  fields<source_epoch>(archive, version, r.epoch, r.start, r.local_epoch);
}

template <class Archive>
void serialize(Archive& archive, log_cut& r, unsigned version) {
  fields<log_cut>(archive, version, r.at, r.epoch);
}

/// The top bit of the fault says that the fields of metadata.version 10 follow.
template <class Archive>
void serialize(Archive& archive, mirror_progress& r, unsigned version) {
  auto is_extended = r.caught_up_end != offset{0}
                     || std::ranges::any_of(r.cuts, [](const log_cut& cut) { return cut.time != no_timestamp; });
  fields<mirror_progress>(archive, version, r.sequence, r.epochs, r.cuts, r.caught_up_at);
  field_with_flag(archive, r.failure.fault, is_extended);
  fields<mirror_progress>(archive, version, r.failure.from, r.failure.until, r.skip_until, r.own_end, r.promoted_at,
                          r.promoted_source_epoch, r.is_closed);
  if (!is_extended)
    return;
  field(archive, r.caught_up_end);
  for (auto& cut : r.cuts)
    field(archive, cut.time);
}

template <class Archive>
void serialize(Archive& archive, mirror_progress_record& r, unsigned version) {
  fields<mirror_progress_record>(archive, version, r.topic, r.partition, r.progress);
}

} // namespace troupe::metadata

TROUPE_ARCHIVED_CLASS(link_settings, 1)
TROUPE_ARCHIVED_CLASS(link_source, 1)
TROUPE_ARCHIVED_CLASS(link_record, 1)
TROUPE_ARCHIVED_CLASS(topic_mirror_record, 1)
TROUPE_ARCHIVED_CLASS(source_epoch, 1)
TROUPE_ARCHIVED_CLASS(log_cut, 1)
TROUPE_ARCHIVED_CLASS(mirror_progress, 1)
TROUPE_ARCHIVED_CLASS(mirror_progress_record, 1)
