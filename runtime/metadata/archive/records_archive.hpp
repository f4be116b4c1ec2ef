// How each record goes through Boost.Serialization. To change a record: raise its version at the end of this
// file, and read the older versions as well. Only the archives of this room include this.
#pragma once

#include "runtime/metadata/archive/archive_fields.hpp"
#include "runtime/metadata/records.hpp"

#include <boost/serialization/split_free.hpp>

#include <cmath>

namespace troupe::metadata {

template <class Archive>
void serialize(Archive& archive, endpoint& r, unsigned version) {
  fields<endpoint>(archive, version, r.listener, r.host, r.port);
}

template <class Archive>
void serialize(Archive& archive, cluster_record& r, unsigned version) {
  fields<cluster_record>(archive, version, r.cluster_id);
}

template <class Archive>
void serialize(Archive& archive, feature_level_record& r, unsigned version) {
  fields<feature_level_record>(archive, version, r.feature, r.level);
}

/// Version 1 did not know in which epoch the broker had served.
template <class Archive>
void serialize(Archive& archive, register_broker_record& r, unsigned version) {
  fields<register_broker_record>(archive, version, r.node, r.incarnation, r.epoch, r.endpoints, r.rack, r.fenced);
  if (version >= 2)
    fields<register_broker_record>(archive, version, r.served_epoch);
}

template <class Archive>
void serialize(Archive& archive, fence_broker_record& r, unsigned version) {
  fields<fence_broker_record>(archive, version, r.node, r.epoch);
}

template <class Archive>
void serialize(Archive& archive, unfence_broker_record& r, unsigned version) {
  fields<unfence_broker_record>(archive, version, r.node, r.epoch);
}

template <class Archive>
void serialize(Archive& archive, topic_record& r, unsigned version) {
  fields<topic_record>(archive, version, r.name, r.id);
}

/// Version 1 knew neither eligible leader replicas nor reassignments.
template <class Archive, class Record>
void partition_fields(Archive& archive, unsigned version, Record& r) {
  fields<Record>(archive, version, r.topic, r.partition, r.replicas, r.isr, r.leader, r.leader_epoch,
                 r.partition_epoch);
  if (version >= 2)
    fields<Record>(archive, version, r.elr, r.last_known_elr, r.adding, r.removing);
}

template <class Archive>
void serialize(Archive& archive, partition_record& r, unsigned version) {
  partition_fields(archive, version, r);
}

template <class Archive>
void serialize(Archive& archive, partition_change_record& r, unsigned version) {
  partition_fields(archive, version, r);
}

template <class Archive>
void serialize(Archive& archive, remove_topic_record& r, unsigned version) {
  fields<remove_topic_record>(archive, version, r.topic);
}

template <class Archive>
void serialize(Archive& archive, topic_config_record& r, unsigned version) {
  fields<topic_config_record>(archive, version, r.topic, r.key, r.value);
}

template <class Archive>
void serialize(Archive& archive, producer_ids_record& r, unsigned version) {
  fields<producer_ids_record>(archive, version, r.next);
}

template <class Archive>
void serialize(Archive& archive, broker_config_record& r, unsigned version) {
  fields<broker_config_record>(archive, version, r.node, r.key, r.value);
}

template <class Archive>
void serialize(Archive& archive, client_metrics_record& r, unsigned version) {
  fields<client_metrics_record>(archive, version, r.name, r.configs);
}

template <class Archive>
void serialize(Archive& archive, excluded_brokers_record& r, unsigned version) {
  fields<excluded_brokers_record>(archive, version, r.topic, r.brokers);
}

template <class Archive>
void serialize(Archive& archive, group_config_record& r, unsigned version) {
  fields<group_config_record>(archive, version, r.group, r.key, r.value);
}

template <class Archive>
void serialize(Archive& archive, shut_down_broker_record& r, unsigned version) {
  fields<shut_down_broker_record>(archive, version, r.node, r.epoch);
}

template <class Archive>
void serialize(Archive& archive, unregister_broker_record& r, unsigned version) {
  fields<unregister_broker_record>(archive, version, r.node, r.epoch);
}

template <class Archive>
void serialize(Archive& archive, broker_epoch_record& r, unsigned version) {
  fields<broker_epoch_record>(archive, version, r.last);
}

template <class Archive>
void serialize(Archive& archive, broker_room_record& r, unsigned version) {
  fields<broker_room_record>(archive, version, r.node, r.epoch, r.has_room);
}

template <class Archive>
void serialize(Archive& archive, broker_sickness_record& r, unsigned version) {
  fields<broker_sickness_record>(archive, version, r.node, r.epoch, r.what.cause, r.what.detail);
}

template <class Archive>
void serialize(Archive& archive, actor_record& r, unsigned version) {
  fields<actor_record>(archive, version, r.name, r.configs);
}

template <class Archive>
void serialize(Archive& archive, acl_binding& r, unsigned version) {
  fields<acl_binding>(archive, version, r.resource, r.name, r.pattern, r.principal, r.host, r.operation, r.permission);
}

template <class Archive>
void serialize(Archive& archive, acl_record& r, unsigned version) {
  fields<acl_record>(archive, version, r.binding, r.present);
}

template <class Archive>
void serialize(Archive& archive, scram_credential& r, unsigned version) {
  fields<scram_credential>(archive, version, r.salt, r.stored_key, r.server_key, r.iterations);
}

template <class Archive>
void serialize(Archive& archive, credential_record& r, unsigned version) {
  fields<credential_record>(archive, version, r.user, r.hash, r.credential);
}

template <class Archive>
void serialize(Archive& archive, quota_entity& r, unsigned version) {
  fields<quota_entity>(archive, version, r.user, r.client_id, r.ip);
}

template <class Archive>
void serialize(Archive& archive, quota_record& r, unsigned version) {
  fields<quota_record>(archive, version, r.entity, r.type, r.value);
  if (r.value && std::isnan(*r.value))
    throw refused_archive{errc::malformed};
}

template <class Archive>
void serialize(Archive& archive, offline_replicas_record& r, unsigned version) {
  fields<offline_replicas_record>(archive, version, r.topic, r.partition, r.offline);
}

template <class Archive>
void serialize(Archive& archive, unsynced_replicas_record& r, unsigned version) {
  fields<unsynced_replicas_record>(archive, version, r.topic, r.partition, r.unsynced);
}

template <class Archive>
void serialize(Archive& archive, broker_drain_record& r, unsigned version) {
  fields<broker_drain_record>(archive, version, r.node, r.drained);
}

template <class Archive>
void serialize(Archive& archive, broker_absence_record& r, unsigned version) {
  fields<broker_absence_record>(archive, version, r.node, r.absent_ms);
}

template <class Archive>
void serialize(Archive& archive, partition_placement_record& r, unsigned version) {
  fields<partition_placement_record>(archive, version, r.topic, r.partition, r.pinned, r.cause);
}

template <class Archive>
void serialize(Archive& archive, move_settings_record& r, unsigned version) {
  fields<move_settings_record>(archive, version, r.settings.report_interval_ms, r.settings.bytes_per_second);
}

template <class Archive>
void serialize(Archive& archive, tier_writer& r, unsigned version) {
  fields<tier_writer>(archive, version, r.token, r.first_sequence);
}

/// The top bit of the kind says that a history follows. A new class version would lock 0.3.0 out of every state.
template <class Archive>
void serialize(Archive& archive, tier_state& r, unsigned version) {
  constexpr unsigned with_history = 0x80;
  auto& history = r.history;
  auto kind = static_cast<std::uint8_t>(static_cast<unsigned>(r.kind) | (history == tier_history{} ? 0 : with_history));
  fields<tier_state>(archive, version, kind, r.sequence, r.start, r.end, r.last_epoch, r.manifest, r.size_bytes,
                     r.max_timestamp, r.uploaded_at);
  if constexpr (!Archive::is_saving::value)
    r.kind = static_cast<tier_kind>(kind & ~with_history);
  if ((kind & with_history) != 0)
    fields<tier_state>(archive, version, history.writers, history.unchecked_epoch, history.checked_sequence,
                       history.is_adopted);
}

template <class Archive>
void serialize(Archive& archive, directory_sickness_record& r, unsigned version) {
  fields<directory_sickness_record>(archive, version, r.node, r.epoch, r.what.cause, r.what.detail);
}

template <class Archive>
void serialize(Archive& archive, sick_replicas_record& r, unsigned version) {
  fields<sick_replicas_record>(archive, version, r.topic, r.partition, r.sick);
}

template <class Archive>
void serialize(Archive& archive, broker_cordon_record& r, unsigned version) {
  fields<broker_cordon_record>(archive, version, r.node, r.cordoned);
}

template <class Archive>
void serialize(Archive& archive, move_size_record& r, unsigned version) {
  fields<move_size_record>(archive, version, r.topic, r.partition, r.size_bytes);
}

template <class Archive>
void serialize(Archive& archive, store_writer_record& r, unsigned version) {
  fields<store_writer_record>(archive, version, r.token);
}

template <class Archive>
void serialize(Archive& archive, store_ownership_record& r, unsigned version) {
  auto& own = r.ownership;
  fields<store_ownership_record>(archive, version, own.generation, own.claimants, own.is_confirmed, own.status,
                                 own.owned_since, own.doubt);
}

template <class Archive>
void serialize(Archive& archive, deleted_name_record& r, unsigned version) {
  fields<deleted_name_record>(archive, version, r.kind, r.name);
}

template <class Archive>
void serialize(Archive& archive, local_start_record& r, unsigned version) {
  fields<local_start_record>(archive, version, r.topic, r.partition, r.start);
}

template <class Archive>
void serialize(Archive& archive, borrowing_record& r, unsigned version) {
  fields<borrowing_record>(archive, version, r.topic, r.partition, r.borrowing.folders, r.borrowing.is_known,
                           r.borrowing.keeps_foreign);
}

template <class Archive>
void serialize(Archive& archive, borrowing_survey_record& r, unsigned version) {
  fields<borrowing_survey_record>(archive, version, r.era);
}

template <class Archive>
void serialize(Archive& archive, declaration_record& r, unsigned version) {
  fields<declaration_record>(archive, version, r.entry, r.owner, r.present);
}

template <class Archive>
void serialize(Archive& archive, restore_hold& r, unsigned version) {
  fields<restore_hold>(archive, version, r.command, r.token, r.empty_partitions, r.checked_topic);
}

template <class Archive>
void serialize(Archive& archive, restore_hold_record& r, unsigned version) {
  fields<restore_hold_record>(archive, version, r.entry, r.hold);
}

template <class Archive>
void serialize(Archive& archive, unclean_election_record& r, unsigned version) {
  fields<unclean_election_record>(archive, version, r.topic, r.partition, r.epoch);
}

template <class Archive>
void serialize(Archive& archive, tier_record& r, unsigned version) {
  fields<tier_record>(archive, version, r.topic, r.partition, r.state);
}

template <class Archive>
void serialize(Archive& archive, retired_topic_record& r, unsigned version) {
  fields<retired_topic_record>(archive, version, r.topic, r.deletes_restored);
}

} // namespace troupe::metadata

TROUPE_ARCHIVED_CLASS(endpoint, 1)
TROUPE_ARCHIVED_CLASS(cluster_record, 1)
TROUPE_ARCHIVED_CLASS(feature_level_record, 1)
TROUPE_ARCHIVED_CLASS(register_broker_record, 2)
TROUPE_ARCHIVED_CLASS(fence_broker_record, 1)
TROUPE_ARCHIVED_CLASS(unfence_broker_record, 1)
TROUPE_ARCHIVED_CLASS(topic_record, 1)
TROUPE_ARCHIVED_CLASS(partition_record, 2)
TROUPE_ARCHIVED_CLASS(partition_change_record, 2)
TROUPE_ARCHIVED_CLASS(remove_topic_record, 1)
TROUPE_ARCHIVED_CLASS(topic_config_record, 1)
TROUPE_ARCHIVED_CLASS(producer_ids_record, 1)
TROUPE_ARCHIVED_CLASS(broker_config_record, 1)
TROUPE_ARCHIVED_CLASS(client_metrics_record, 1)
TROUPE_ARCHIVED_CLASS(excluded_brokers_record, 1)
TROUPE_ARCHIVED_CLASS(offline_replicas_record, 1)
TROUPE_ARCHIVED_CLASS(unsynced_replicas_record, 1)
TROUPE_ARCHIVED_CLASS(group_config_record, 1)
TROUPE_ARCHIVED_CLASS(shut_down_broker_record, 1)
TROUPE_ARCHIVED_CLASS(unregister_broker_record, 1)
TROUPE_ARCHIVED_CLASS(broker_epoch_record, 1)
TROUPE_ARCHIVED_CLASS(broker_room_record, 1)
TROUPE_ARCHIVED_CLASS(broker_sickness_record, 1)
TROUPE_ARCHIVED_CLASS(actor_record, 1)
TROUPE_ARCHIVED_CLASS(acl_binding, 1)
TROUPE_ARCHIVED_CLASS(acl_record, 1)
TROUPE_ARCHIVED_CLASS(scram_credential, 1)
TROUPE_ARCHIVED_CLASS(credential_record, 1)
TROUPE_ARCHIVED_CLASS(quota_entity, 1)
TROUPE_ARCHIVED_CLASS(quota_record, 1)
TROUPE_ARCHIVED_CLASS(broker_drain_record, 1)
TROUPE_ARCHIVED_CLASS(broker_absence_record, 1)
TROUPE_ARCHIVED_CLASS(partition_placement_record, 1)
TROUPE_ARCHIVED_CLASS(move_settings_record, 1)
TROUPE_ARCHIVED_CLASS(tier_writer, 1)
TROUPE_ARCHIVED_CLASS(tier_state, 1)
TROUPE_ARCHIVED_CLASS(directory_sickness_record, 1)
TROUPE_ARCHIVED_CLASS(sick_replicas_record, 1)
TROUPE_ARCHIVED_CLASS(broker_cordon_record, 1)
TROUPE_ARCHIVED_CLASS(move_size_record, 1)
TROUPE_ARCHIVED_CLASS(store_writer_record, 1)
TROUPE_ARCHIVED_CLASS(store_ownership_record, 1)
TROUPE_ARCHIVED_CLASS(unclean_election_record, 1)
TROUPE_ARCHIVED_CLASS(deleted_name_record, 1)
TROUPE_ARCHIVED_CLASS(local_start_record, 1)
TROUPE_ARCHIVED_CLASS(borrowing_record, 1)
TROUPE_ARCHIVED_CLASS(borrowing_survey_record, 1)
TROUPE_ARCHIVED_CLASS(declaration_record, 1)
TROUPE_ARCHIVED_CLASS(restore_hold, 1)
TROUPE_ARCHIVED_CLASS(restore_hold_record, 1)
TROUPE_ARCHIVED_CLASS(tier_record, 1)
TROUPE_ARCHIVED_CLASS(retired_topic_record, 1)
