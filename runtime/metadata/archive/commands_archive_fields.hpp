// How each command and reply goes through Boost.Serialization. To change one: raise its version at the end of
// this file, and read the older versions as well. Only commands_archive.cpp includes this.
#pragma once

#include "runtime/metadata/archive/link_commands_archive.hpp"
#include "runtime/metadata/archive/records_archive.hpp"
#include "runtime/metadata/archive/tier_commands_archive.hpp"
#include "runtime/metadata/commands.hpp"
#include "runtime/metadata/configs/topic_config.hpp"

namespace troupe::metadata {

/// Names of options are those of the tables: whoever does not have one was built before it.
template <class Archive>
void option_name_field(Archive& archive, std::string_view& name) {
  std::string text{name};
  field(archive, text);
  if (auto* topic = find_topic_option(text))
    name = topic->name;
  else if (auto* broker = find_broker_option(text))
    name = broker->is.name;
  else
    throw refused_archive{errc::wrong_format};
}

template <class Archive>
void source_field(Archive& archive, config_source& source) {
  field(archive, source);
  if (source > config_source::built_in)
    throw refused_archive{errc::wrong_format};
}

template <class Archive>
void serialize(Archive& archive, config_synonym& r, unsigned version) {
  check_class_version<config_synonym>(version);
  option_name_field(archive, r.name);
  field(archive, r.value);
  source_field(archive, r.source);
}

template <class Archive>
void serialize(Archive& archive, effective_config& r, unsigned version) {
  check_class_version<effective_config>(version);
  auto name = r.option ? r.option->name : std::string_view{};
  option_name_field(archive, name);
  auto* topic = find_topic_option(name);
  r.option = topic ? topic : &find_broker_option(name)->is;
  field(archive, r.value);
  source_field(archive, r.source);
  fields<effective_config>(archive, version, r.read_only, r.synonyms);
}

template <class Archive>
void serialize(Archive& archive, form_cluster& r, unsigned version) {
  fields<form_cluster>(archive, version, r.cluster_id);
}

template <class Archive>
void serialize(Archive& archive, form_cluster_reply& r, unsigned version) {
  fields<form_cluster_reply>(archive, version, r.cluster_id);
}

template <class Archive>
void serialize(Archive& archive, register_broker& r, unsigned version) {
  fields<register_broker>(archive, version, r.node, r.incarnation, r.endpoints, r.rack, r.fenced, r.cluster_id,
                          r.storage_kept);
  if (version >= 2)
    fields<register_broker>(archive, version, r.last_epoch);
}

template <class Archive>
void serialize(Archive& archive, register_unsynced_broker& r, unsigned version) {
  fields<register_unsynced_broker>(archive, version, r.broker, r.topics);
}

template <class Archive>
void serialize(Archive& archive, register_broker_reply& r, unsigned version) {
  fields<register_broker_reply>(archive, version, r.what, r.epoch);
  if (version >= 2)
    fields<register_broker_reply>(archive, version, r.is_older_copy);
}

template <class Archive>
void serialize(Archive& archive, broker_heartbeat& r, unsigned version) {
  fields<broker_heartbeat>(archive, version, r.node, r.epoch, r.version, r.wants_fence, r.wants_shutdown);
}

template <class Archive>
void serialize(Archive& archive, broker_heartbeat_reply& r, unsigned version) {
  fields<broker_heartbeat_reply>(archive, version, r.what, r.is_fenced, r.should_shutdown, r.is_caught_up);
}

template <class Archive>
void serialize(Archive& archive, fence_broker& r, unsigned version) {
  fields<fence_broker>(archive, version, r.node, r.epoch);
}

template <class Archive>
void serialize(Archive& archive, unfence_broker& r, unsigned version) {
  fields<unfence_broker>(archive, version, r.node, r.epoch);
}

template <class Archive>
void serialize(Archive& archive, fencing_reply& r, unsigned version) {
  fields<fencing_reply>(archive, version, r.what);
}

template <class Archive>
void serialize(Archive& archive, report_room& r, unsigned version) {
  fields<report_room>(archive, version, r.node, r.epoch, r.has_room);
}

template <class Archive>
void serialize(Archive& archive, report_sickness& r, unsigned version) {
  fields<report_sickness>(archive, version, r.node, r.epoch, r.what.cause, r.what.detail, r.recovered);
}

template <class Archive>
void serialize(Archive& archive, report_connections& r, unsigned version) {
  fields<report_connections>(archive, version, r.node, r.connected);
}

template <class Archive>
void serialize(Archive& archive, unregister_broker& r, unsigned version) {
  fields<unregister_broker>(archive, version, r.node);
}

template <class Archive>
void serialize(Archive& archive, unregister_broker_reply& r, unsigned version) {
  fields<unregister_broker_reply>(archive, version, r.what);
}

template <class Archive>
void serialize(Archive& archive, in_sync_member& r, unsigned version) {
  fields<in_sync_member>(archive, version, r.node, r.epoch);
}

template <class Archive>
void serialize(Archive& archive, alter_partition::item& r, unsigned version) {
  fields<alter_partition::item>(archive, version, r.topic, r.partition, r.leader_epoch, r.partition_epoch, r.isr);
}

template <class Archive>
void serialize(Archive& archive, alter_partition& r, unsigned version) {
  fields<alter_partition>(archive, version, r.leader, r.epoch, r.partitions);
}

template <class Archive>
void serialize(Archive& archive, alter_partition_reply::item& r, unsigned version) {
  fields<alter_partition_reply::item>(archive, version, r.topic, r.partition, r.what, r.isr, r.elr, r.leader,
                                      r.leader_epoch, r.partition_epoch, r.min_insync_replicas);
}

template <class Archive>
void serialize(Archive& archive, alter_partition_reply& r, unsigned version) {
  fields<alter_partition_reply>(archive, version, r.what, r.partitions);
}

template <class Archive>
void serialize(Archive& archive, named_partition& r, unsigned version) {
  fields<named_partition>(archive, version, r.topic, r.partition);
}

template <class Archive>
void serialize(Archive& archive, elect_leaders& r, unsigned version) {
  fields<elect_leaders>(archive, version, r.kind, r.partitions);
}

template <class Archive>
void serialize(Archive& archive, elect_leaders_reply::item& r, unsigned version) {
  fields<elect_leaders_reply::item>(archive, version, r.partition, r.what);
}

template <class Archive>
void serialize(Archive& archive, elect_leaders_reply& r, unsigned version) {
  fields<elect_leaders_reply>(archive, version, r.what, r.partitions);
}

template <class Archive>
void serialize(Archive& archive, alter_reassignments::item& r, unsigned version) {
  fields<alter_reassignments::item>(archive, version, r.partition, r.replicas);
}

template <class Archive>
void serialize(Archive& archive, alter_reassignments& r, unsigned version) {
  fields<alter_reassignments>(archive, version, r.partitions, r.may_change_factor);
}

template <class Archive>
void serialize(Archive& archive, alter_reassignments_reply::item& r, unsigned version) {
  fields<alter_reassignments_reply::item>(archive, version, r.partition, r.what);
}

template <class Archive>
void serialize(Archive& archive, alter_reassignments_reply& r, unsigned version) {
  fields<alter_reassignments_reply>(archive, version, r.partitions);
}

template <class Archive>
void serialize(Archive& archive, config_entry& r, unsigned version) {
  fields<config_entry>(archive, version, r.key, r.value);
}

template <class Archive>
void serialize(Archive& archive, new_topic& r, unsigned version) {
  fields<new_topic>(archive, version, r.name, r.partitions, r.replication_factor, r.assignments, r.configs);
}

template <class Archive>
void serialize(Archive& archive, create_topics& r, unsigned version) {
  fields<create_topics>(archive, version, r.topics, r.validate_only);
}

template <class Archive>
void serialize(Archive& archive, created_topic& r, unsigned version) {
  fields<created_topic>(archive, version, r.name, r.what, r.id, r.partitions, r.replication_factor, r.configs);
}

template <class Archive>
void serialize(Archive& archive, create_topics_reply& r, unsigned version) {
  fields<create_topics_reply>(archive, version, r.topics);
}

template <class Archive>
void serialize(Archive& archive, topic_reference& r, unsigned version) {
  fields<topic_reference>(archive, version, r.name, r.id);
}

template <class Archive>
void serialize(Archive& archive, delete_topics& r, unsigned version) {
  fields<delete_topics>(archive, version, r.topics);
}

template <class Archive>
void serialize(Archive& archive, deleted_topic& r, unsigned version) {
  fields<deleted_topic>(archive, version, r.name, r.id, r.what);
}

template <class Archive>
void serialize(Archive& archive, delete_topics_reply& r, unsigned version) {
  fields<delete_topics_reply>(archive, version, r.topics);
}

template <class Archive>
void serialize(Archive& archive, more_partitions& r, unsigned version) {
  fields<more_partitions>(archive, version, r.topic, r.total, r.assignments);
}

template <class Archive>
void serialize(Archive& archive, create_partitions& r, unsigned version) {
  fields<create_partitions>(archive, version, r.topics, r.validate_only);
}

template <class Archive>
void serialize(Archive& archive, create_partitions_reply::item& r, unsigned version) {
  fields<create_partitions_reply::item>(archive, version, r.topic, r.what);
}

template <class Archive>
void serialize(Archive& archive, create_partitions_reply& r, unsigned version) {
  fields<create_partitions_reply>(archive, version, r.topics);
}

template <class Archive>
void serialize(Archive& archive, config_change& r, unsigned version) {
  fields<config_change>(archive, version, r.key, r.operation, r.value);
}

template <class Archive>
void serialize(Archive& archive, altered_resource& r, unsigned version) {
  fields<altered_resource>(archive, version, r.kind, r.name, r.changes, r.replace);
}

template <class Archive>
void serialize(Archive& archive, alter_configs& r, unsigned version) {
  fields<alter_configs>(archive, version, r.resources, r.validate_only);
}

template <class Archive>
void serialize(Archive& archive, alter_configs_reply::item& r, unsigned version) {
  fields<alter_configs_reply::item>(archive, version, r.kind, r.name, r.what);
}

template <class Archive>
void serialize(Archive& archive, alter_configs_reply& r, unsigned version) {
  fields<alter_configs_reply>(archive, version, r.resources);
}

template <class Archive>
void serialize(Archive& archive, allocate_producer_ids&, unsigned version) {
  fields<allocate_producer_ids>(archive, version);
}

template <class Archive>
void serialize(Archive& archive, allocate_producer_ids_reply& r, unsigned version) {
  fields<allocate_producer_ids_reply>(archive, version, r.what, r.first, r.count);
}

template <class Archive>
void serialize(Archive& archive, describe_quorum&, unsigned version) {
  fields<describe_quorum>(archive, version);
}

template <class Archive>
void serialize(Archive& archive, describe_quorum_reply::member& r, unsigned version) {
  fields<describe_quorum_reply::member>(archive, version, r.node, r.votes, r.log_end, r.last_heard_ms, r.caught_up_ms);
  if (version > 1)
    archive& r.disk;
}

template <class Archive>
void serialize(Archive& archive, describe_quorum_reply& r, unsigned version) {
  fields<describe_quorum_reply>(archive, version, r.what, r.leader, r.epoch, r.high_watermark, r.members);
}

template <class Archive>
void serialize(Archive& archive, change_quorum& r, unsigned version) {
  fields<change_quorum>(archive, version, r.node, r.disk, r.adds, r.when_committed, r.timeout_ms);
}

template <class Archive>
void serialize(Archive& archive, change_quorum_reply& r, unsigned version) {
  fields<change_quorum_reply>(archive, version, r.what);
}

template <class Archive>
void serialize(Archive& archive, feature_update& r, unsigned version) {
  fields<feature_update>(archive, version, r.feature, r.level, r.kind);
}

template <class Archive>
void serialize(Archive& archive, update_features& r, unsigned version) {
  fields<update_features>(archive, version, r.updates, r.validate_only);
}

template <class Archive>
void serialize(Archive& archive, update_features_reply& r, unsigned version) {
  fields<update_features_reply>(archive, version, r.what);
}

template <class Archive>
void serialize(Archive& archive, report_replicas::item& r, unsigned version) {
  fields<report_replicas::item>(archive, version, r.topic, r.partition, r.state);
}

template <class Archive>
void serialize(Archive& archive, report_replicas& r, unsigned version) {
  fields<report_replicas>(archive, version, r.node, r.epoch, r.replicas);
}

template <class Archive>
void serialize(Archive& archive, acl_filter& r, unsigned version) {
  fields<acl_filter>(archive, version, r.resource, r.name, r.pattern, r.principal, r.host, r.operation, r.permission);
}

template <class Archive>
void serialize(Archive& archive, alter_security& r, unsigned version) {
  fields<alter_security>(archive, version, r.new_acls, r.acl_deletions, r.credentials, r.quotas);
}

template <class Archive>
void serialize(Archive& archive, alter_security_reply& r, unsigned version) {
  fields<alter_security_reply>(archive, version, r.what, r.deleted_acls, r.users_not_found);
}

template <class Archive>
void serialize(Archive& archive, move_replicas& r, unsigned version) {
  fields<move_replicas>(archive, version, r.what, r.cause);
}

template <class Archive>
void serialize(Archive& archive, alter_placement& r, unsigned version) {
  fields<alter_placement>(archive, version, r.drain, r.undrain, r.pin, r.unpin, r.validate_only);
}

template <class Archive>
void serialize(Archive& archive, alter_placement_reply& r, unsigned version) {
  fields<alter_placement_reply>(archive, version, r.what);
}

template <class Archive>
void serialize(Archive& archive, report_load::topic_sizes& r, unsigned version) {
  fields<report_load::topic_sizes>(archive, version, r.id, r.sizes);
}

template <class Archive>
void serialize(Archive& archive, report_load& r, unsigned version) {
  fields<report_load>(archive, version, r.node, r.epoch, r.capacity_bytes, r.available_bytes, r.topics);
}

template <class Archive>
void serialize(Archive& archive, report_directory_load& r, unsigned version) {
  fields<report_directory_load>(archive, version, r.load, r.room_bytes);
}

template <class Archive>
void serialize(Archive& archive, report_sick_directories& r, unsigned version) {
  fields<report_sick_directories>(archive, version, r.node, r.epoch, r.what.cause, r.what.detail, r.replicas);
}

template <class Archive>
void serialize(Archive& archive, report_acl_rules& r, unsigned version) {
  fields<report_acl_rules>(archive, version, r.node, r.epoch, r.is_enabled, r.super_users, r.allows_if_no_acl);
}

template <class Archive>
void serialize(Archive& archive, report_cordon& r, unsigned version) {
  fields<report_cordon>(archive, version, r.node, r.epoch, r.cordoned);
}

template <class Archive>
void serialize(Archive& archive, report_logs::item& r, unsigned version) {
  fields<report_logs::item>(archive, version, r.topic, r.partition, r.leader_epoch, r.last_epoch, r.end);
}

template <class Archive>
void serialize(Archive& archive, report_logs& r, unsigned version) {
  fields<report_logs>(archive, version, r.node, r.epoch, r.logs);
}

template <class Archive>
void serialize(Archive& archive, describe_moves&, unsigned version) {
  fields<describe_moves>(archive, version);
}

template <class Archive>
void serialize(Archive& archive, move_progress& r, unsigned version) {
  fields<move_progress>(archive, version, r.topic, r.partition, r.cause, r.adding, r.removing, r.size_bytes,
                        r.copied_bytes, r.time_left_ms, r.obstacle);
}

template <class Archive>
void serialize(Archive& archive, move_status& r, unsigned version) {
  fields<move_status>(archive, version, r.auto_balance, r.state, r.reason, r.moves, r.moving, r.queued, r.bytes_left,
                      r.time_left_ms);
}

template <class Archive>
void serialize(Archive& archive, describe_moves_reply& r, unsigned version) {
  fields<describe_moves_reply>(archive, version, r.status);
}

} // namespace troupe::metadata

TROUPE_ARCHIVED_CLASS(config_synonym, 1)
TROUPE_ARCHIVED_CLASS(effective_config, 1)
TROUPE_ARCHIVED_CLASS(form_cluster, 1)
TROUPE_ARCHIVED_CLASS(form_cluster_reply, 1)
TROUPE_ARCHIVED_CLASS(register_broker, 2)
TROUPE_ARCHIVED_CLASS(register_unsynced_broker, 1)
TROUPE_ARCHIVED_CLASS(register_broker_reply, 2)
TROUPE_ARCHIVED_CLASS(broker_heartbeat, 1)
TROUPE_ARCHIVED_CLASS(broker_heartbeat_reply, 1)
TROUPE_ARCHIVED_CLASS(fence_broker, 1)
TROUPE_ARCHIVED_CLASS(unfence_broker, 1)
TROUPE_ARCHIVED_CLASS(fencing_reply, 1)
TROUPE_ARCHIVED_CLASS(report_room, 1)
TROUPE_ARCHIVED_CLASS(report_sickness, 1)
TROUPE_ARCHIVED_CLASS(report_connections, 1)
TROUPE_ARCHIVED_CLASS(unregister_broker, 1)
TROUPE_ARCHIVED_CLASS(unregister_broker_reply, 1)
TROUPE_ARCHIVED_CLASS(in_sync_member, 1)
TROUPE_ARCHIVED_CLASS(alter_partition::item, 1)
TROUPE_ARCHIVED_CLASS(alter_partition, 1)
TROUPE_ARCHIVED_CLASS(alter_partition_reply::item, 1)
TROUPE_ARCHIVED_CLASS(alter_partition_reply, 1)
TROUPE_ARCHIVED_CLASS(named_partition, 1)
TROUPE_ARCHIVED_CLASS(elect_leaders, 1)
TROUPE_ARCHIVED_CLASS(elect_leaders_reply::item, 1)
TROUPE_ARCHIVED_CLASS(elect_leaders_reply, 1)
TROUPE_ARCHIVED_CLASS(alter_reassignments::item, 1)
TROUPE_ARCHIVED_CLASS(alter_reassignments, 1)
TROUPE_ARCHIVED_CLASS(alter_reassignments_reply::item, 1)
TROUPE_ARCHIVED_CLASS(alter_reassignments_reply, 1)
TROUPE_ARCHIVED_CLASS(config_entry, 1)
TROUPE_ARCHIVED_CLASS(new_topic, 1)
TROUPE_ARCHIVED_CLASS(create_topics, 1)
TROUPE_ARCHIVED_CLASS(created_topic, 1)
TROUPE_ARCHIVED_CLASS(create_topics_reply, 1)
TROUPE_ARCHIVED_CLASS(topic_reference, 1)
TROUPE_ARCHIVED_CLASS(delete_topics, 1)
TROUPE_ARCHIVED_CLASS(deleted_topic, 1)
TROUPE_ARCHIVED_CLASS(delete_topics_reply, 1)
TROUPE_ARCHIVED_CLASS(more_partitions, 1)
TROUPE_ARCHIVED_CLASS(create_partitions, 1)
TROUPE_ARCHIVED_CLASS(create_partitions_reply::item, 1)
TROUPE_ARCHIVED_CLASS(create_partitions_reply, 1)
TROUPE_ARCHIVED_CLASS(config_change, 1)
TROUPE_ARCHIVED_CLASS(altered_resource, 1)
TROUPE_ARCHIVED_CLASS(alter_configs, 1)
TROUPE_ARCHIVED_CLASS(alter_configs_reply::item, 1)
TROUPE_ARCHIVED_CLASS(alter_configs_reply, 1)
TROUPE_ARCHIVED_CLASS(allocate_producer_ids, 1)
TROUPE_ARCHIVED_CLASS(allocate_producer_ids_reply, 1)
TROUPE_ARCHIVED_CLASS(describe_quorum, 1)
TROUPE_ARCHIVED_CLASS(describe_quorum_reply::member, 2)
TROUPE_ARCHIVED_CLASS(describe_quorum_reply, 1)
TROUPE_ARCHIVED_CLASS(change_quorum, 1)
TROUPE_ARCHIVED_CLASS(change_quorum_reply, 1)
TROUPE_ARCHIVED_CLASS(feature_update, 1)
TROUPE_ARCHIVED_CLASS(update_features, 1)
TROUPE_ARCHIVED_CLASS(update_features_reply, 1)
TROUPE_ARCHIVED_CLASS(report_replicas::item, 1)
TROUPE_ARCHIVED_CLASS(report_replicas, 1)
TROUPE_ARCHIVED_CLASS(acl_filter, 1)
TROUPE_ARCHIVED_CLASS(alter_security, 1)
TROUPE_ARCHIVED_CLASS(alter_security_reply, 1)
TROUPE_ARCHIVED_CLASS(move_replicas, 1)
TROUPE_ARCHIVED_CLASS(alter_placement, 1)
TROUPE_ARCHIVED_CLASS(alter_placement_reply, 1)
TROUPE_ARCHIVED_CLASS(report_load::topic_sizes, 1)
TROUPE_ARCHIVED_CLASS(report_load, 1)
TROUPE_ARCHIVED_CLASS(report_directory_load, 1)
TROUPE_ARCHIVED_CLASS(report_sick_directories, 1)
TROUPE_ARCHIVED_CLASS(report_cordon, 1)
TROUPE_ARCHIVED_CLASS(report_acl_rules, 1)
TROUPE_ARCHIVED_CLASS(report_logs::item, 1)
TROUPE_ARCHIVED_CLASS(report_logs, 1)
TROUPE_ARCHIVED_CLASS(describe_moves, 1)
TROUPE_ARCHIVED_CLASS(move_progress, 1)
TROUPE_ARCHIVED_CLASS(move_status, 1)
TROUPE_ARCHIVED_CLASS(describe_moves_reply, 1)
