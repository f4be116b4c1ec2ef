// Decides what a restore does, from the backup and the state of the target cluster. No I/O.
#pragma once

#include "actors/operations/restore/saved_offsets.hpp"
#include "runtime/metadata/actor_definition.hpp"
#include "runtime/metadata/restored_origin.hpp"
#include "runtime/metadata/security_types.hpp"
#include "runtime/registry/state.hpp"

#include <set>
#include <troupe/group_types.hpp>

namespace troupe::operations {

using metadata::restored_from_key;

struct restore_choices {
  std::vector<std::string> topics{}; ///< empty: the whole cluster
  std::string new_name{};            ///< of the only topic
  bool skips_damaged = false;
  bool is_without_schemas = false; ///< records may come back although their schemas do not

  bool is_deleted = false;                        ///< the topics are deleted ones, whichever have their names now
  std::optional<std::set<topic_id>> live{};       ///< the source's topics, if it is running
  std::optional<metadata::writer_token> writer{}; ///< whose history counts, where there are several
  std::string command{};                          ///< that finishes the restore, unless it is `troupe restore`
  bool lists_all = false;                         ///< messages shorten no list
  bool is_without_acls = false; ///< records that ACLs have protected may come back in a cluster without an authorizer

  bool is_whole_cluster() const { return topics.empty(); }
};

struct damaged_backup {
  offset end; ///< that the head names
  std::string why;
};

/// By topic and partition.
using damaged_backups = std::map<std::pair<std::string, std::size_t>, damaged_backup>;

struct source_schemas {
  registry::registry_state registry{};
  timestamp_ms uploaded_at = no_timestamp;
  std::map<std::string, result<std::set<std::int32_t>>> named_ids{}; ///< by each topic's newest records
};

struct restore_source {
  backup stored;
  saved_groups groups{};
  std::set<std::string> unaligned{}; ///< see align_changelogs()
  damaged_backups damaged{};         ///< their states in `stored` end before the damage
  std::optional<source_schemas> schemas{};
};

struct restore_target {
  std::string cluster_id;
  std::size_t brokers = 0;
  bool has_authorizer = true;
  std::map<std::string, std::string> topics{}; ///< those that would be restored and exist, with their restored_from_key
  std::map<std::string, metadata::actor_definition> actors{};
  std::map<std::string, std::string> owners{}; ///< of the source's topic folders: the topic that deletes their objects
  std::optional<result<registry::registry_state>> schemas{}; ///< if it has a _schemas that must be compared
  /// Its defaults; UINT64_MAX: no limit.
  std::uint64_t retention_ms = UINT64_MAX;
  std::uint64_t retention_bytes = UINT64_MAX;
  std::set<std::string> deleted_users{};
  std::set<std::string> deleted_acls{};                  ///< by metadata::deletion_name()
  std::set<std::string> unused_topics{};                 ///< those of `topics` that have never had a record
  std::map<std::string, std::string> unchecked_topics{}; ///< those of which that is not known, with the reason
  std::set<std::string> deleted_topics{};                ///< the names that it remembers as deleted
  bool records_restores = true;                          ///< from metadata.version 16 on
  /// Of unfinished restores, each with the command that finishes it; see metadata/restore_holds.hpp.
  std::map<std::string, std::string> held_entries{};
  bool compacts_by_default = false;
  std::vector<metadata::acl_binding> topic_acls{};
};

enum class topic_action : std::uint8_t {
  create,
  resume, ///< an earlier run has created it
  conflict,
  owned, ///< another topic deletes its objects
  damaged,
};

struct partition_plan {
  metadata::tier_state state{};         ///< unused: it starts empty at offset 0
  leader_epoch epoch = no_leader_epoch; ///< the source's last one, plus the gap
  bool is_known = true;                 ///< false: its head is unreadable or gone
  offset stored_end{0};                 ///< above that of `state` if the backup is damaged
  bool needs_repair = false;
  history_ends other_histories{};
};

struct topic_plan {
  std::string name;
  std::string source_name;
  topic_id source_id;
  topic_action action = topic_action::create;
  metadata::tier_kind kind = metadata::tier_kind::none;
  std::int16_t replicas = 1;
  metadata::config_overrides configs{};
  std::vector<partition_plan> partitions{};
  bool replaces_unused = false; ///< it takes the place of a topic of that name that has never had a record
  bool is_unfinished = false;   ///< an earlier run has created it, and still holds it

  /// Whether this restore holds it.
  bool is_arriving() const { return action == topic_action::create || is_unfinished; }
  bool is_restored() const { return action == topic_action::create || action == topic_action::resume; }
};

struct group_plan {
  client::offset_map offsets; ///< their changelog marks still name the source's topics
  std::map<client::named_partition, offset> share_starts;
};

struct actor_plan {
  std::string name;
  metadata::actor_configs configs;
  std::set<std::string> topics{}; ///< it must not start without them
  bool is_paused_by_restore = false;
};

struct restore_plan {
  restore_choices choices;
  cluster_snapshot snapshot;
  std::vector<topic_plan> topics{};
  producer_id next_producer_id{0};
  metadata::config_overrides broker_configs{};
  std::vector<metadata::acl_binding> acls{};
  std::map<std::string, group_plan> groups{};
  timestamp_ms offsets_uploaded_at = no_timestamp;
  std::vector<actor_plan> actors{};
  std::vector<std::string> notes{};
  std::vector<std::string> problems{};   ///< what is left out; the restore fails after doing the rest
  std::vector<std::string> blockers{};   ///< nothing may be changed
  bool has_damage = false;               ///< of the kind that skips_damaged accepts
  std::set<std::string> deleted_users{}; ///< they are left out
  std::string command{};                 ///< that finishes this restore
  /// The actors that are paused afterwards, if the target has them by then. The notes have the reasons.
  std::set<std::string> paused_actors{};
  std::set<std::string> waiting_actors{}; ///< of the target, which an earlier run has left stopped
  /// The target's actors whose state or outputs go back to the backup, and so must their offsets.
  std::set<std::string> rewound_actors{};
};

/// Such an actor does not run until the restore has finished.
bool uses_arriving_topic(const metadata::actor_definition& actor, const restore_plan& plan);

/// Without a target, plans for an empty cluster that is large enough.
restore_plan plan_restore(const restore_source& source, const std::optional<restore_target>& target,
                          const restore_choices& choices, timestamp_ms now = no_timestamp);

} // namespace troupe::operations
