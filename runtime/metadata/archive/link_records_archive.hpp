// How the records of cluster links go through Boost.Serialization; see records_archive.hpp.
#pragma once

#include "runtime/metadata/archive/records_archive.hpp"

namespace troupe::metadata {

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

template <class Archive>
void serialize(Archive& archive, mirror_progress& r, unsigned version) {
  fields<mirror_progress>(archive, version, r.sequence, r.epochs, r.cuts, r.caught_up_at, r.failure.fault,
                          r.failure.from, r.failure.until, r.skip_until, r.own_end, r.promoted_at,
                          r.promoted_source_epoch, r.is_closed);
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
