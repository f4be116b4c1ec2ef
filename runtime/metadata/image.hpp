// The cluster's metadata at one point of the metadata log, immutable and shared: applying records gives a new
// image that shares with the old one all that did not change, and a delta that names what did.
#pragma once

#include "runtime/base/bytes.hpp"
#include "runtime/metadata/basic_types.hpp"
#include "runtime/metadata/metadata_version.hpp"
#include "runtime/metadata/moves.hpp"
#include "runtime/metadata/persistent_map.hpp"
#include "runtime/metadata/restore_hold.hpp"
#include "runtime/metadata/shared_state.hpp"
#include "runtime/metadata/sickness.hpp"
#include "runtime/metadata/tier_state.hpp"
#include <troupe/error.hpp>

#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace troupe::metadata {

// Only code that looks into a feature's state includes its header.
struct tier_state;       // tier_state.hpp
struct cluster_link;     // link_state.hpp
struct topic_mirror;     // link_state.hpp
struct mirror_progress;  // link_state.hpp
class security_image;    // security_image.hpp
class borrowing_table;   // borrowing_table.hpp
class declaration_table; // declarations.hpp

struct broker {
  node_id node;
  broker_incarnation incarnation;
  broker_epoch epoch;
  std::vector<endpoint> endpoints;
  std::optional<std::string> rack;
  bool fenced = true;
  bool shutting_down = false;       // in good order: is given no more leaderships
  broker_epoch served_epoch = {};   // in which it was last unfenced; 0: not known
  bool full = false;                // its disk has no room: it leads only what nobody else in sync can lead
  metadata::sickness sickness = {}; ///< `full` is set exactly if the cause is full_disk
  bool drained = false;             ///< an operator wants it empty; outlasts its registrations
  /// For how long it has been fenced or sick, as the balancer last recorded. Outlasts its registrations.
  std::int64_t absent_ms = 0;
  /// Of only some of its data directories. It concerns the replicas in partition::sick, and is_sick() ignores it.
  metadata::sickness directory_sickness = {};
  bool cordoned = false; ///< all its online data directories are (KIP-1066); outlasts its registrations

  /// It should get no new replicas. For leadership, see steps_aside() in partition_queries.hpp.
  bool is_sick() const { return static_cast<bool>(sickness); }
  /// An operator keeps new replicas away from it.
  bool is_closed() const { return drained || cordoned; }
  /// Nothing if the broker has no listener of that name.
  const endpoint* find_endpoint(std::string_view listener) const;
  friend bool operator==(const broker&, const broker&) = default;
};

struct partition {
  std::vector<node_id> replicas;
  std::vector<node_id> isr;
  node_id leader = no_leader;
  troupe::leader_epoch leader_epoch;
  metadata::partition_epoch partition_epoch;
  std::vector<node_id> elr = {};
  std::vector<node_id> last_known_elr = {};
  std::vector<node_id> adding = {};
  std::vector<node_id> removing = {};
  std::vector<node_id> offline = {}; ///< of `replicas`: in a failed data directory
  bool pinned = false;               ///< assigned by hand: the balancer moves only replicas on drained and lost brokers
  move_cause cause = move_cause::manual; ///< of the reassignment in progress
  /// Of `last_known_elr`: they have lost only their write cache. The last one to have been in the ISR comes first.
  std::vector<node_id> unsynced = {};
  shared_state<tier_state> tier = {};
  shared_state<mirror_progress> mirror = {};
  /// Of `replicas`: in a sick data directory. An entry counts only while its broker has a directory_sickness.
  std::vector<node_id> sick = {};
  std::int64_t move_bytes = -1; ///< about what each of `adding` has to store; -1: the leader has not reported it
  troupe::leader_epoch unclean_epoch = no_leader_epoch; ///< the last one whose leader may have lacked committed records
  offset local_start{0}; ///< while it is tiered, replicas remove their records below this, and no others

  bool is_reassigned() const { return !adding.empty() || !removing.empty(); }
  /// How many replicas the partition is to have: those that a reassignment adds count once it is done.
  std::int32_t replication_factor() const {
    return static_cast<std::int32_t>(replicas.size()) - static_cast<std::int32_t>(adding.size());
  }
  friend bool operator==(const partition&, const partition&);
};

/// What a topic sets itself; everything else comes from the defaults (topic_config.hpp).
using config_overrides = std::map<std::string, std::string, std::less<>>;

struct topic {
  std::string name;
  topic_id id;
  std::vector<partition> partitions; // by partition id
  config_overrides configs;
  /// Of an internal topic: the brokers that were registered when an operator last reduced its replicas, ascending. The
  /// topic does not grow onto them, or a broker could never be drained. Unregistering a broker removes it from here.
  std::vector<node_id> excluded_brokers = {};
  shared_state<topic_mirror> mirror = {}; ///< stays after a promotion

  /// Whether a cluster link writes it, and no client may.
  bool is_mirror() const;
  /// Nothing if there is no such partition.
  const partition* find_partition(partition_id id) const;
  friend bool operator==(const topic&, const topic&);
};

using topic_ptr = std::shared_ptr<const topic>;
using broker_ptr = std::shared_ptr<const broker>;

/// What is set for brokers while they run, by the broker options' names (broker_config.hpp).
struct broker_overrides {
  const config_overrides& one; // for the broker itself: goes before the others
  const config_overrides& all; // for every broker
};

/// The configs of each actor, by name. See parse_actor().
using actor_table = persistent_map<std::string, config_overrides>;

using link_table = std::map<std::string, std::shared_ptr<const cluster_link>, std::less<>>;

/// By kind, the oldest first. See deleted_names.hpp.
using deleted_name_table = std::map<std::string, std::shared_ptr<const std::vector<std::string>>, std::less<>>;

class metadata_image;
using image_ptr = std::shared_ptr<const metadata_image>;

class metadata_image {
public:
  /// The image before the first record.
  static image_ptr empty();

  metadata_version version() const { return version_; }
  /// Empty until the cluster has been formed.
  const std::string& cluster_id() const { return cluster_id_; }
  /// The cluster id as nodes store and compare it (cluster_lineage.hpp). It differs only after a recovery.
  const std::string& lineage() const { return lineage_; }
  /// The first producer id that has not been given away.
  producer_id next_producer_id() const { return next_producer_id_; }
  const std::map<std::string, std::int16_t>& features() const { return features_; }
  /// The finalized metadata.version. It never decreases; `metadata_delta::cluster` is set when it changes.
  metadata_level level() const;
  /// The largest epoch that any broker ever had.
  broker_epoch last_broker_epoch() const { return last_broker_epoch_; }

  /// Pointers are valid as long as the image (to keep a topic longer, keep its topic_ptr). Null if there is
  /// none.
  const topic* find_topic(std::string_view name) const;
  const topic* find_topic(const topic_id& id) const;
  topic_ptr share_topic(const topic_id& id) const;
  const partition* find_partition(const topic_partition& tp) const;
  /// The topic whose name is the same but for '.' and '_', which metrics can't tell apart; null if there is
  /// none.
  const topic* find_lookalike(std::string_view name) const;
  const broker* find_broker(node_id id) const;
  /// What is set for groups, by group id (group_config.hpp). No entry is empty.
  const persistent_map<std::string, config_overrides>& group_configs() const { return group_configs_; }
  /// Client metrics subscriptions by name (client_metrics_config.hpp). No entry is empty.
  const persistent_map<std::string, config_overrides>& client_metrics() const { return client_metrics_; }
  /// What is set for that broker, or for every_broker; nothing as a rule.
  const config_overrides& broker_configs(node_id id) const;
  broker_overrides overrides_of(node_id id) const { return {broker_configs(id), broker_configs(every_broker)}; }
  const actor_table& actors() const { return actors_; }
  const metadata::move_settings& move_settings() const { return move_settings_; }
  /// Deleted topics that may still have objects in the object store, with their remote.log.delete.restored.
  const persistent_map<topic_id, bool>& retired_topics() const { return retired_topics_; }
  /// Which partitions still need objects in the folders of others. Empty below metadata.version 15.
  const borrowing_table& borrowings() const;

  writer_token store_writer() const { return store_writer_; }
  const metadata::store_ownership& store_ownership() const { return store_ownership_; }
  bool owns_store() const { return store_ownership_.status == store_status::owner; }
  /// They may have been created again since.
  const deleted_name_table& deleted_names() const { return deleted_names_; }
  /// Which files and actors own a resource. Empty below metadata.version 16.
  const declaration_table& declarations() const;
  /// What unfinished restores hold; see restore_holds.hpp. Empty below metadata.version 16.
  const persistent_map<std::string, restore_hold>& restore_holds() const { return restore_holds_; }
  const link_table& links() const { return links_; }
  /// Null if there is none.
  const cluster_link* find_link(std::string_view name) const;
  /// Null unless the topic is a read-only mirror now.
  const topic_mirror* mirror_of(const topic_id& id) const;

  /// ACLs, users and quotas (security_image.hpp).
  const security_image& security() const;

  std::size_t topic_count() const { return topics_.size(); }
  std::size_t partition_count() const { return partition_count_; }
  std::size_t broker_count() const { return brokers_.size(); }

  /// f(const topic&) in the order of names.
  template <class F>
  void for_each_topic(F&& f) const {
    by_name_.for_each([&f](const std::string&, const topic_ptr& t) { f(*t); });
  }
  /// f(const broker&) in the order of node ids.
  template <class F>
  void for_each_broker(F&& f) const {
    brokers_.for_each([&f](node_id, const broker_ptr& b) { f(*b); });
  }
  /// f(node_id, const config_overrides&) for whoever has some, every_broker first.
  template <class F>
  void for_each_broker_config(F&& f) const {
    for (auto& [node, configs] : broker_configs_)
      f(node, configs);
  }

  friend bool operator==(const metadata_image& a, const metadata_image& b);

private:
  friend class image_builder;

  metadata_version version_;
  std::string cluster_id_;
  std::string lineage_;
  producer_id next_producer_id_{0};
  broker_epoch last_broker_epoch_{0};
  std::map<std::string, std::int16_t> features_;
  std::map<node_id, config_overrides> broker_configs_; // none of them empty
  actor_table actors_;
  persistent_map<node_id, broker_ptr> brokers_;
  persistent_map<topic_id, topic_ptr> topics_;
  persistent_map<std::string, topic_ptr> by_name_;
  persistent_map<std::string, config_overrides> group_configs_;
  persistent_map<std::string, config_overrides> client_metrics_;
  persistent_map<std::string, topic_id> lookalikes_;
  std::shared_ptr<const security_image> security_; // null until the first such record
  std::size_t partition_count_ = 0;
  metadata::move_settings move_settings_;
  persistent_map<topic_id, bool> retired_topics_;
  std::shared_ptr<const borrowing_table> borrowings_; // null until the first such record
  writer_token store_writer_{0};
  metadata::store_ownership store_ownership_;
  link_table links_;
  deleted_name_table deleted_names_;
  std::shared_ptr<const declaration_table> declarations_; // null until the first such record
  persistent_map<std::string, restore_hold> restore_holds_;
};

/// A topic that was created or whose partitions or configuration changed.
struct topic_change {
  topic_id id;
  bool created = false;
  bool configs = false;                 // also topic::mirror, and whether a restore holds it
  std::vector<partition_id> partitions; // new or changed, ascending
};

/// What tells an image from the one before. Sorted by id throughout.
struct metadata_delta {
  metadata_version from;
  metadata_version to;
  /// There is no "before" (an image that was read from a snapshot): look at all of the image.
  bool everything = false;
  bool cluster = false;        // cluster id, a feature level, a group config, a link or the move settings
  bool broker_configs = false; // also the rate of automatic moves
  std::vector<topic_change> topics;
  std::vector<topic_ptr> removed_topics; // as they were
  std::vector<node_id> brokers;          // registered, fenced, unfenced, sick or not, stopping or forgotten
  bool actors = false;                   // also what a restore holds
  bool security = false;

  bool empty() const {
    return !everything && !cluster && !broker_configs && topics.empty() && removed_topics.empty() && brokers.empty()
           && !actors && !security;
  }
};

/// The delta that spans both. It may name what has changed and changed back, and a topic that came and went.
metadata_delta merge(const metadata_delta& first, const metadata_delta& second);

struct applied {
  image_ptr image;
  metadata_delta delta;
};

/// The image after `records`, which came through the metadata log at `version`. Error corrupt: a record that
/// contradicts the image (a partition of no topic, say), which no controller writes; the image is then to be
/// given up.
result<applied> apply(const image_ptr& image, std::span<const record> records, metadata_version version);

/// The records that make the image.
std::vector<record> records_of(const metadata_image& image);
/// The whole image as bytes, for the metadata log's snapshots. The same framing as a batch of records, of
/// another kind.
bytes encode_snapshot(const metadata_image& image);
/// Errors as those of decode(), and corrupt.
result<image_ptr> decode_snapshot(std::string_view data);

} // namespace troupe::metadata
