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
void serialize(Archive& archive, restore_topic::item& r, unsigned version) {
  fields<restore_topic::item>(archive, version, r.partition, r.leader_epoch, r.state);
}

template <class Archive>
void serialize(Archive& archive, restore_topic& r, unsigned version) {
  fields<restore_topic>(archive, version, r.topic, r.partitions, r.next_producer_id, r.validate_only);
}

} // namespace troupe::metadata

TROUPE_ARCHIVED_CLASS(tier_commit, 1)
TROUPE_ARCHIVED_CLASS(commit_tiers, 1)
TROUPE_ARCHIVED_CLASS(restore_topic::item, 1)
TROUPE_ARCHIVED_CLASS(restore_topic, 1)
