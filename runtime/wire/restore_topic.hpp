// RestoreTopic (key 16001), version 0, which only Troupe has: creates a topic whose partitions continue from manifests
// in the cluster's object store, or gives partitions of an existing topic a repaired manifest, or attaches the
// cluster to the store, or changes objects there for a command, or records what a restore holds.
#pragma once

#include "runtime/wire/message.hpp"

namespace troupe::wire {

/// See metadata::tier_state.
struct tier_state_fields {
  std::int8_t kind = 0; ///< 0: none; 1: tiered; 2: backup
  std::int64_t start_offset = 0;
  std::int64_t end_offset = 0;
  std::int32_t last_epoch = -1;
  std::string manifest{};
  std::int64_t size_bytes = 0;
  std::int64_t max_timestamp = -1;
  std::int64_t uploaded_at_ms = -1;

  bool operator==(const tier_state_fields&) const = default;
};

template <class F>
void describe(F& f, tier_state_fields& m) {
  f("kind", m.kind);
  f("start_offset", m.start_offset);
  f("end_offset", m.end_offset);
  f("last_epoch", m.last_epoch);
  f("manifest", m.manifest);
  f("size_bytes", m.size_bytes);
  f("max_timestamp", m.max_timestamp);
  f("uploaded_at_ms", m.uploaded_at_ms);
}

struct restore_topic_request {
  static constexpr auto api = api_key::restore_topic;
  static constexpr std::string_view label = "restore_topic_request";

  struct config {
    std::string name;
    std::string value;

    bool operator==(const config&) const = default;
  };
  struct partition {
    std::int32_t partition_index = 0;
    std::int32_t leader_epoch = -1; ///< the source's last one
    tier_state_fields state{};

    bool operator==(const partition&) const = default;
  };

  struct repair {
    std::int32_t partition_index = 0;
    std::int64_t previous_sequence = 0; ///< of the state that it replaces; any other state stays
    bytes head{};                       ///< the new state, encoded as in the store

    bool operator==(const repair&) const = default;
  };

  std::string name{};
  std::int32_t num_partitions = 0;
  std::int16_t replication_factor = 0;
  std::vector<config> configs{};
  std::vector<partition> partitions{}; ///< ascending; the others start empty
  std::int64_t next_producer_id = 0;   ///< no lower id is allocated afterwards
  std::int32_t timeout_ms = 60'000;
  bool validate_only = false;
  std::vector<repair> repairs{}; ///< if there are any, no topic is created
  /// With a repair: that chooses between two histories. Without: the cluster becomes the owner above that generation.
  bool attaches = false;
  std::int64_t highest_generation = 0;
  std::vector<std::int64_t> abandoned_writers{}; ///< whose histories that attachment gives up
  /// If there are any, only these objects change. Without a content or a source, they are removed.
  std::vector<std::string> object_keys{};
  bytes object_content{};      ///< of the only key
  std::string object_source{}; ///< the object that is copied to the only key
  /// No topic is created: the existing one copies the objects that it borrows from other clusters.
  bool copies_borrowed = false;
  /// If there are any, no topic is created. See metadata::alter_restore_holds.
  std::vector<std::string> held_entries{};
  std::vector<std::string> released_entries{};
  std::string restore_command{};
  /// If there are any, no topic is created: their leader records that these partitions of a held topic have never had
  /// a record. With `validate_only`, it checks only the permissions.
  std::vector<std::int32_t> unused_partitions{};

  bool changes_holds() const { return !held_entries.empty() || !released_entries.empty(); }

  bool operator==(const restore_topic_request&) const = default;
};

template <class F>
void describe(F& f, restore_topic_request& m) {
  f("name", m.name);
  f("num_partitions", m.num_partitions);
  f("replication_factor", m.replication_factor);
  f("configs", m.configs);
  f("partitions", m.partitions);
  f("next_producer_id", m.next_producer_id);
  f("timeout_ms", m.timeout_ms);
  f("validate_only", m.validate_only);
  f("repairs", m.repairs, since(0).tagged(0));
  f("attaches", m.attaches, since(0).tagged(1));
  f("highest_generation", m.highest_generation, since(0).tagged(2));
  f("abandoned_writers", m.abandoned_writers, since(0).tagged(3));
  f("object_keys", m.object_keys, since(0).tagged(4));
  f("object_content", m.object_content, since(0).tagged(5));
  f("object_source", m.object_source, since(0).tagged(6));
  f("copies_borrowed", m.copies_borrowed, since(0).tagged(7));
  f("held_entries", m.held_entries, since(0).tagged(8));
  f("released_entries", m.released_entries, since(0).tagged(9));
  f("restore_command", m.restore_command, since(0).tagged(10));
  f("unused_partitions", m.unused_partitions, since(0).tagged(11));
}

template <class F>
void describe(F& f, restore_topic_request::repair& m) {
  f("partition_index", m.partition_index);
  f("previous_sequence", m.previous_sequence);
  f("head", m.head);
}

template <class F>
void describe(F& f, restore_topic_request::config& m) {
  f("name", m.name);
  f("value", m.value);
}

template <class F>
void describe(F& f, restore_topic_request::partition& m) {
  f("partition_index", m.partition_index);
  f("leader_epoch", m.leader_epoch);
  f("state", m.state);
}

/// Errors: those of CreateTopics; CLUSTER_AUTHORIZATION_FAILED; INVALID_CONFIG without an object store.
/// For objects: NOT_LEADER_OR_FOLLOWER; INVALID_UPDATE_VERSION if the plan is outdated; KAFKA_STORAGE_ERROR.
/// For unused partitions: NOT_LEADER_OR_FOLLOWER; FENCED_LEADER_EPOCH; POLICY_VIOLATION if one has had a record.
struct restore_topic_response {
  static constexpr auto api = api_key::restore_topic;
  static constexpr std::string_view label = "restore_topic_response";

  std::int32_t throttle_time_ms = 0;
  std::int16_t error_code = 0;
  std::optional<std::string> error_message{};
  troupe::topic_id topic_id{};
  std::int32_t leader_id = -1; ///< the broker that may change the objects

  bool operator==(const restore_topic_response&) const = default;
};

template <class F>
void describe(F& f, restore_topic_response& m) {
  f("throttle_time_ms", m.throttle_time_ms);
  f("error_code", m.error_code);
  f("error_message", m.error_message);
  f("topic_id", m.topic_id);
  f("leader_id", m.leader_id, since(0).tagged(0), -1);
}

} // namespace troupe::wire
