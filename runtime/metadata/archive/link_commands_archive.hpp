// How the commands of cluster links go through Boost.Serialization; see commands_archive_fields.hpp.
#pragma once

#include "runtime/metadata/archive/link_records_archive.hpp"
#include "runtime/metadata/link_commands.hpp"

namespace troupe::metadata {

template <class Archive>
void serialize(Archive& archive, mirror_restart& r, unsigned version) {
  fields<mirror_restart>(archive, version, r.topic, r.source_topic, r.partitions, r.cuts);
}

/// The top bit of the action says that the fields of metadata.version 10 follow.
template <class Archive>
void serialize(Archive& archive, alter_link& r, unsigned version) {
  auto is_extended = std::ranges::any_of(r.restarts, [](const auto& one) { return !one.shared_ends.empty(); });
  field_with_flag(archive, r.action, is_extended);
  fields<alter_link>(archive, version, r.name, r.settings, r.source, r.topics, r.restarts, r.now, r.deletes_mirrors,
                     r.validate_only);
  if (is_extended)
    for (auto& one : r.restarts)
      field(archive, one.shared_ends);
}

template <class Archive>
void serialize(Archive& archive, link_reply& r, unsigned version) {
  fields<link_reply>(archive, version, r.what, r.topics);
}

template <class Archive>
void serialize(Archive& archive, sync_link::topic& r, unsigned version) {
  fields<sync_link::topic>(archive, version, r.name, r.source_topic, r.partitions, r.configs);
}

template <class Archive>
void serialize(Archive& archive, sync_link& r, unsigned version) {
  fields<sync_link>(archive, version, r.node, r.name, r.source_cluster_id, r.topics, r.acls, r.promoted);
}

template <class Archive>
void serialize(Archive& archive, mirror_commit& r, unsigned version) {
  fields<mirror_commit>(archive, version, r.topic, r.partition, r.leader_epoch, r.progress);
}

template <class Archive>
void serialize(Archive& archive, commit_mirrors& r, unsigned version) {
  fields<commit_mirrors>(archive, version, r.node, r.commits);
}

} // namespace troupe::metadata

TROUPE_ARCHIVED_CLASS(mirror_restart, 1)
TROUPE_ARCHIVED_CLASS(alter_link, 1)
TROUPE_ARCHIVED_CLASS(link_reply, 1)
TROUPE_ARCHIVED_CLASS(sync_link::topic, 1)
TROUPE_ARCHIVED_CLASS(sync_link, 1)
TROUPE_ARCHIVED_CLASS(mirror_commit, 1)
TROUPE_ARCHIVED_CLASS(commit_mirrors, 1)
