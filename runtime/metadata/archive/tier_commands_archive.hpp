// How the commands of tiered storage go through Boost.Serialization; see commands_archive_fields.hpp.
#pragma once

#include "runtime/metadata/archive/records_archive.hpp"
#include "runtime/metadata/commands.hpp"

namespace troupe::metadata {

template <class Archive>
void serialize(Archive& archive, tier_commit& r, unsigned version) {
  fields<tier_commit>(archive, version, r.topic, r.partition, r.leader_epoch, r.state, r.previous, r.start,
                      r.epoch_before_start);
}

template <class Archive>
void serialize(Archive& archive, commit_tiers& r, unsigned version) {
  fields<commit_tiers>(archive, version, r.node, r.epoch, r.commits, r.purged);
}

template <class Archive>
void serialize(Archive& archive, commit_local_starts::item& r, unsigned version) {
  fields<commit_local_starts::item>(archive, version, r.topic, r.partition, r.leader_epoch, r.start);
}

template <class Archive>
void serialize(Archive& archive, commit_local_starts& r, unsigned version) {
  fields<commit_local_starts>(archive, version, r.node, r.epoch, r.starts);
}

template <class Archive>
void serialize(Archive& archive, commit_borrowings::item& r, unsigned version) {
  fields<commit_borrowings::item>(archive, version, r.topic, r.partition, r.folders, r.is_known, r.leader_epoch,
                                  r.sequence);
}

template <class Archive>
void serialize(Archive& archive, commit_borrowings& r, unsigned version) {
  fields<commit_borrowings>(archive, version, r.node, r.epoch, r.items, r.surveyed_era);
}

template <class Archive>
void serialize(Archive& archive, copy_borrowed_objects& r, unsigned version) {
  fields<copy_borrowed_objects>(archive, version, r.topic);
}

template <class Archive>
void serialize(Archive& archive, restore_topic::item& r, unsigned version) {
  fields<restore_topic::item>(archive, version, r.partition, r.leader_epoch, r.state);
}

template <class Archive>
void serialize(Archive& archive, restore_topic& r, unsigned version) {
  fields<restore_topic>(archive, version, r.topic, r.partitions, r.next_producer_id, r.validate_only);
}

template <class Archive>
void serialize(Archive& archive, alter_restore_holds& r, unsigned version) {
  fields<alter_restore_holds>(archive, version, r.command, r.held, r.released);
}

template <class Archive>
void serialize(Archive& archive, report_empty_partitions& r, unsigned version) {
  fields<report_empty_partitions>(archive, version, r.node, r.topic, r.token, r.partitions);
}

template <class Archive>
void serialize(Archive& archive, store_claim& r, unsigned version) {
  fields<store_claim>(archive, version, r.generation, r.writer);
}

template <class Archive>
void serialize(Archive& archive, foreign_head& r, unsigned version) {
  fields<foreign_head>(archive, version, r.topic, r.partition, r.leader_epoch, r.sequence);
}

template <class Archive>
void serialize(Archive& archive, report_store& r, unsigned version) {
  fields<report_store>(archive, version, r.claims, r.listed_at, r.used_generation, r.heads);
}

template <class Archive>
void serialize(Archive& archive, attach_store& r, unsigned version) {
  fields<attach_store>(archive, version, r.highest_generation);
}

template <class Archive>
void serialize(Archive& archive, abandon_histories& r, unsigned version) {
  fields<abandon_histories>(archive, version, r.attach.highest_generation, r.writers);
}

} // namespace troupe::metadata

TROUPE_ARCHIVED_CLASS(tier_commit, 1)
TROUPE_ARCHIVED_CLASS(commit_tiers, 1)
TROUPE_ARCHIVED_CLASS(restore_topic::item, 1)
TROUPE_ARCHIVED_CLASS(restore_topic, 1)
TROUPE_ARCHIVED_CLASS(alter_restore_holds, 1)
TROUPE_ARCHIVED_CLASS(report_empty_partitions, 1)
TROUPE_ARCHIVED_CLASS(store_claim, 1)
TROUPE_ARCHIVED_CLASS(foreign_head, 1)
TROUPE_ARCHIVED_CLASS(report_store, 1)
TROUPE_ARCHIVED_CLASS(attach_store, 1)
TROUPE_ARCHIVED_CLASS(abandon_histories, 1)
TROUPE_ARCHIVED_CLASS(commit_local_starts::item, 1)
TROUPE_ARCHIVED_CLASS(commit_local_starts, 1)
TROUPE_ARCHIVED_CLASS(commit_borrowings::item, 1)
TROUPE_ARCHIVED_CLASS(commit_borrowings, 1)
TROUPE_ARCHIVED_CLASS(copy_borrowed_objects, 1)
