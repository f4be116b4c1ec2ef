// Applies records to an image.
#include "runtime/base/cluster_lineage.hpp"
#include "runtime/metadata/borrowing_table.hpp"
#include "runtime/metadata/configs/tier_config.hpp"
#include "runtime/metadata/declarations.hpp"
#include "runtime/metadata/deleted_names.hpp"
#include "runtime/metadata/image.hpp"
#include "runtime/metadata/node_list.hpp"
#include "runtime/metadata/records.hpp"
#include "runtime/metadata/restore_holds.hpp"
#include "runtime/metadata/security_image.hpp"
#include "runtime/metadata/topic_name.hpp"
#include <troupe/check.hpp>

#include <algorithm>
#include <set>
#include <utility>

namespace troupe::metadata {

namespace {

std::unexpected<error> contradiction(const char* what, std::string_view name) {
  return fail(errc::corrupt, std::string{"metadata log: "} + what + " " + std::string{name});
}

/// Sets the fields that the record has. All others keep their values.
template <class Record>
void assign_state(partition& to, const Record& r) {
  to.replicas = r.replicas;
  to.isr = r.isr;
  to.leader = r.leader;
  to.leader_epoch = r.leader_epoch;
  to.partition_epoch = r.partition_epoch;
  to.elr = r.elr;
  to.last_known_elr = r.last_known_elr;
  to.adding = r.adding;
  to.removing = r.removing;
}

} // namespace

/// Applies one batch. Topics that change are copied once for the whole batch: the copies are in the new image
/// already, but nobody else has seen it yet.
class image_builder {
public:
  image_builder(const metadata_image& from, metadata_version version)
      : image_(std::make_shared<metadata_image>(from)), brokers_(image_->brokers_), topics_(image_->topics_),
        by_name_(image_->by_name_), lookalikes_(image_->lookalikes_) {
    delta_.from = from.version_;
    delta_.to = version;
    image_->version_ = version;
  }

  result<void> on(const cluster_record& r) {
    if (!image_->lineage_.empty() && image_->lineage_ != r.cluster_id)
      return contradiction("conflicting cluster id", r.cluster_id);
    image_->lineage_ = r.cluster_id;
    image_->cluster_id_ = cluster_lineage::parse(r.cluster_id).cluster_id;
    delta_.cluster = true;
    return {};
  }

  result<void> on(const feature_level_record& r) {
    image_->features_[r.feature] = r.level;
    delta_.cluster = true;
    return {};
  }

  result<void> on(const register_broker_record& r) {
    auto* known = image_->find_broker(r.node);
    if (known && known->epoch >= r.epoch)
      return contradiction("stale registration of broker", std::to_string(r.node.value()));
    image_->last_broker_epoch_ = std::max(image_->last_broker_epoch_, r.epoch);
    broker registered{r.node, r.incarnation, r.epoch, r.endpoints, r.rack, r.fenced, false, r.served_epoch};
    if (known) {
      registered.drained = known->drained;
      registered.cordoned = known->cordoned;
      registered.absent_ms = known->absent_ms;
    }
    put_broker(std::move(registered));
    return {};
  }

  result<void> on(const fence_broker_record& r) {
    return change_broker(r.node, r.epoch, [](broker& b) { b.fenced = true; });
  }
  result<void> on(const unfence_broker_record& r) {
    return change_broker(r.node, r.epoch, [](broker& b) {
      b.fenced = false;
      b.served_epoch = b.epoch;
    });
  }
  result<void> on(const shut_down_broker_record& r) {
    return change_broker(r.node, r.epoch, [](broker& b) { b.shutting_down = true; });
  }

  result<void> on(const broker_room_record& r) {
    return on(broker_sickness_record{r.node, r.epoch, {r.has_room ? sickness_cause::none : sickness_cause::full_disk}});
  }
  result<void> on(const broker_sickness_record& r) {
    return change_broker(r.node, r.epoch, [&r](broker& b) {
      b.sickness = r.what;
      b.full = r.what.cause == sickness_cause::full_disk;
    });
  }

  result<void> on(const directory_sickness_record& r) {
    return change_broker(r.node, r.epoch, [&r](broker& b) { b.directory_sickness = r.what; });
  }
  result<void> on(const broker_cordon_record& r) {
    return change_broker(r.node, std::nullopt, [&r](broker& b) { b.cordoned = r.cordoned; });
  }
  result<void> on(const broker_drain_record& r) {
    return change_broker(r.node, std::nullopt, [&r](broker& b) { b.drained = r.drained; });
  }
  result<void> on(const broker_absence_record& r) {
    return change_broker(r.node, std::nullopt, [&r](broker& b) { b.absent_ms = r.absent_ms; });
  }

  result<void> on(const move_settings_record& r) {
    delta_.cluster = true;
    delta_.broker_configs |= r.settings.bytes_per_second != image_->move_settings_.bytes_per_second;
    image_->move_settings_ = r.settings;
    return {};
  }

  result<void> on(const unregister_broker_record& r) {
    auto* known = image_->find_broker(r.node);
    if (!known || known->epoch != r.epoch)
      return contradiction("unregistration with an unknown id or epoch for broker", std::to_string(r.node.value()));
    changed_brokers_.insert(r.node);
    brokers_.erase(r.node);
    for (auto name : {offsets_topic_name, transaction_topic_name})
      if (const auto* t = image_->find_topic(name); t && contains(t->excluded_brokers, r.node))
        std::erase(edit(t->id)->excluded_brokers, r.node);
    return {};
  }

  result<void> on(const broker_epoch_record& r) {
    image_->last_broker_epoch_ = std::max(image_->last_broker_epoch_, r.last);
    return {};
  }

  result<void> on(const topic_record& r) {
    if (r.id.is_zero() || image_->find_topic(r.id) || image_->find_topic(r.name))
      return contradiction("duplicate topic", r.name);
    auto fresh = std::make_shared<topic>();
    fresh->name = r.name;
    fresh->id = r.id;
    adopt(fresh);
    lookalikes_.set(lookalike_key(r.name), r.id);
    changes_[r.id].created = true;
    return {};
  }

  result<void> on(const partition_record& r) {
    auto t = edit(r.topic);
    if (!t)
      return contradiction("partition record for unknown topic", r.topic.to_string());
    if (r.partition.value() != static_cast<std::int32_t>(t->partitions.size()))
      return contradiction("a gap in the partitions of", t->name);
    assign_state(t->partitions.emplace_back(), r);
    ++image_->partition_count_;
    changes_[r.topic].partitions.insert(r.partition);
    return {};
  }

  result<void> on(const partition_change_record& r) {
    auto* known = image_->find_partition({r.topic, r.partition});
    if (!known)
      return contradiction("change record for unknown partition", topic_partition{r.topic, r.partition}.to_string());
    if (r.leader_epoch < known->leader_epoch || r.partition_epoch <= known->partition_epoch)
      return contradiction("stale epoch for partition", topic_partition{r.topic, r.partition}.to_string());
    auto shrinks = r.replicas.size() - r.removing.size() < known->replicas.size() - known->removing.size();
    auto t = edit(r.topic);
    auto& state = t->partitions[static_cast<std::size_t>(r.partition.value())];
    assign_state(state, r);
    std::erase_if(state.offline, [&r](node_id node) { return !contains(r.replicas, node); });
    std::erase_if(state.unsynced, [&r](node_id node) { return !contains(r.last_known_elr, node); });
    std::erase_if(state.sick, [&r](node_id node) { return !contains(r.replicas, node); });
    state.move_bytes = state.adding.empty() ? -1 : state.move_bytes;
    state.cause = state.is_reassigned() ? state.cause : move_cause::manual;
    if (shrinks && is_internal_topic(t->name)) {
      t->excluded_brokers.clear();
      image_->for_each_broker([&t](const broker& b) { t->excluded_brokers.push_back(b.node); });
    }
    changes_[r.topic].partitions.insert(r.partition);
    return {};
  }

  result<void> on(const offline_replicas_record& r) {
    return change_partition(r, "offline replicas of unknown partition", [&r](partition& p) { p.offline = r.offline; });
  }
  result<void> on(const sick_replicas_record& r) {
    return change_partition(r, "sick replicas of unknown partition", [&r](partition& p) { p.sick = r.sick; });
  }
  result<void> on(const move_size_record& r) {
    return change_partition(r, "size of unknown partition", [&r](partition& p) { p.move_bytes = r.size_bytes; });
  }
  result<void> on(const unclean_election_record& r) {
    return change_partition(r, "election in unknown partition", [&r](partition& p) { p.unclean_epoch = r.epoch; });
  }
  result<void> on(const local_start_record& r) {
    return change_partition(r, "local start of unknown partition", [&r](partition& p) { p.local_start = r.start; });
  }
  result<void> on(const unsynced_replicas_record& r) {
    return change_partition(r, "unsynced replicas of unknown partition",
                            [&r](partition& p) { p.unsynced = r.unsynced; });
  }
  result<void> on(const partition_placement_record& r) {
    return change_partition(r, "placement of unknown partition", [&r](partition& p) {
      p.pinned = r.pinned;
      p.cause = r.cause;
    });
  }
  result<void> on(const tier_record& r) {
    return change_partition(r, "tier state of unknown partition",
                            [&r](partition& p) { p.tier = shared_tier_state{r.state}; });
  }
  result<void> on(const mirror_progress_record& r) {
    return change_partition(r, "mirror progress of unknown partition",
                            [&r](partition& p) { p.mirror = shared_state{r.progress}; });
  }

  result<void> on(const topic_mirror_record& r) {
    auto t = edit(r.topic);
    if (!t)
      return contradiction("mirror record for unknown topic", r.topic.to_string());
    t->mirror = shared_state{r.mirror};
    changes_[r.topic].configs = delta_.cluster = true;
    return {};
  }

  result<void> on(const link_record& r) {
    image_->links_.erase(r.link.name);
    if (r.present)
      image_->links_.emplace(r.link.name, std::make_shared<const cluster_link>(r.link));
    else
      note_deleted("link", r.link.name);
    if (!r.present)
      forget_owners(declared_entry("link", r.link.name));
    delta_.cluster = true;
    return {};
  }

  result<void> on(const retired_topic_record& r) {
    persistent_map<topic_id, bool>::editor retired{image_->retired_topics_};
    if (r.deletes_restored)
      retired.set(r.topic, *r.deletes_restored);
    else
      retired.erase(r.topic);
    delta_.cluster = true;
    return {};
  }

  result<void> on(const borrowing_record& r) {
    edit_borrowings().set({r.topic, r.partition}, r.borrowing);
    return {};
  }

  result<void> on(const borrowing_survey_record& r) {
    edit_borrowings().set_surveyed_era(r.era);
    return {};
  }

  result<void> on(const store_writer_record& r) {
    image_->store_writer_ = r.token;
    delta_.cluster = true;
    return {};
  }

  result<void> on(const store_ownership_record& r) {
    delta_.cluster |= r.ownership.status != image_->store_ownership_.status;
    image_->store_ownership_ = r.ownership;
    return {};
  }

  result<void> on(const excluded_brokers_record& r) {
    auto t = edit(r.topic);
    if (!t)
      return contradiction("excluded brokers of unknown topic", r.topic.to_string());
    t->excluded_brokers = r.brokers;
    return {};
  }

  result<void> on(const remove_topic_record& r) {
    auto gone = image_->share_topic(r.topic);
    if (!gone)
      return contradiction("removal of unknown topic", r.topic.to_string());
    if (!is_replaceable(*image_, *gone)) { // being replaced by a restore is not a deletion
      note_deleted("topic", gone->name);
      forget_owners(declared_entry("topic", gone->name));
    }
    topics_.erase(gone->id);
    by_name_.erase(gone->name);
    lookalikes_.erase(lookalike_key(gone->name));
    image_->partition_count_ -= gone->partitions.size();
    if (!changes_[r.topic].created)
      removed_[r.topic] = gone;
    changes_.erase(r.topic);
    drafts_.erase(r.topic);
    if (std::ranges::none_of(gone->partitions, [](const partition& p) { return bool{p.tier}; }))
      return {};
    return on(retired_topic_record{r.topic, is_set(gone->configs, delete_restored_key)});
  }

  result<void> on(const topic_config_record& r) {
    auto t = edit(r.topic);
    if (!t)
      return contradiction("config record for unknown topic", r.topic.to_string());
    if (r.value)
      t->configs.insert_or_assign(r.key, *r.value);
    else
      t->configs.erase(r.key);
    changes_[r.topic].configs = true;
    return {};
  }

  result<void> on(const producer_ids_record& r) {
    if (r.next < image_->next_producer_id_)
      return contradiction("the next producer id decreases to", std::to_string(r.next.value()));
    image_->next_producer_id_ = r.next;
    return {};
  }

  result<void> on(const group_config_record& r) {
    const auto* known = image_->group_configs_.find(r.group);
    auto configs = known ? *known : config_overrides{};
    configs.erase(r.key);
    if (r.value)
      configs.emplace(r.key, *r.value);
    return store(image_->group_configs_, r.group, std::move(configs));
  }

  result<void> on(const client_metrics_record& r) {
    return store(image_->client_metrics_, r.name, config_overrides(r.configs.begin(), r.configs.end()));
  }

  result<void> store(persistent_map<std::string, config_overrides>& table, const std::string& name,
                     config_overrides configs) {
    persistent_map<std::string, config_overrides>::editor entries{table};
    if (configs.empty())
      entries.erase(name);
    else
      entries.set(name, std::move(configs));
    delta_.cluster = true;
    return {};
  }

  result<void> on(const broker_config_record& r) {
    auto& configs = image_->broker_configs_[r.node];
    if (r.value)
      configs.insert_or_assign(r.key, *r.value);
    else
      configs.erase(r.key);
    if (configs.empty())
      image_->broker_configs_.erase(r.node);
    delta_.broker_configs = true;
    return {};
  }

  result<void> on(const actor_record& r) {
    actor_table::editor actors{image_->actors_};
    if (!r.configs.empty())
      actors.set(r.name, config_overrides(r.configs.begin(), r.configs.end()));
    else if (actors.erase(r.name))
      note_deleted("actor", r.name);
    if (r.configs.empty())
      forget_owners(declared_entry("actor", r.name));
    delta_.actors = true;
    return {};
  }

  result<void> on(const deleted_name_record& r) {
    edit_deleted(r.kind).push_back(r.name);
    return {};
  }

  result<void> on(const declaration_record& r) {
    const auto* known = image_->declarations().find(r.entry);
    auto owners = known ? *known : owner_set{};
    if (r.present)
      owners.insert(r.owner);
    else
      owners.erase(r.owner);
    set_owners(r.entry, std::move(owners));
    return {};
  }

  result<void> on(const restore_hold_record& r) {
    const auto was_held = image_->restore_holds_.find(r.entry) != nullptr;
    persistent_map<std::string, restore_hold>::editor holds{image_->restore_holds_};
    if (r.hold)
      holds.set(r.entry, *r.hold);
    else
      holds.erase(r.entry);
    if (was_held == r.hold.has_value())
      return {};
    delta_.actors = true;
    if (r.entry.starts_with(held_topic_prefix))
      if (const auto* held = image_->find_topic(std::string_view{r.entry}.substr(held_topic_prefix.size())))
        changes_[held->id].configs = true;
    return {};
  }

  /// An ACL, credential or quota record.
  template <class Record>
  result<void> on(const Record& r) {
    auto next = std::make_shared<security_image>(image_->security());
    next->replay(r);
    note_removal(r);
    image_->security_ = std::move(next);
    forget_owners_if_deleted(r);
    delta_.security = true;
    return {};
  }

  applied finish() && {
    for (auto& [id, c] : changes_)
      delta_.topics.push_back({id, c.created, c.configs, {c.partitions.begin(), c.partitions.end()}});
    for (auto& [id, t] : removed_)
      delta_.removed_topics.push_back(t);
    delta_.brokers.assign(changed_brokers_.begin(), changed_brokers_.end());
    return {std::move(image_), std::move(delta_)};
  }

private:
  struct change {
    bool created = false;
    bool configs = false;
    std::set<partition_id> partitions;
  };

  std::vector<std::string>& edit_deleted(const std::string& kind) {
    auto& draft = deleted_drafts_[kind];
    if (auto& shared = image_->deleted_names_[kind]; !draft)
      shared = draft = std::make_shared<std::vector<std::string>>(shared ? *shared : std::vector<std::string>{});
    return *draft;
  }

  borrowing_table& edit_borrowings() {
    if (!borrowings_) {
      borrowings_ = std::make_shared<borrowing_table>(image_->borrowings());
      image_->borrowings_ = borrowings_;
    }
    return *borrowings_;
  }

  void note_deleted(const std::string& kind, const std::string& name) {
    if (image_->level() < metadata_level::deleted_names)
      return;
    auto& names = edit_deleted(kind);
    if (std::erase(names, name) == 0 && names.size() >= deleted_names_max)
      names.erase(names.begin());
    names.push_back(name);
  }

  void note_removal(const acl_record& r) {
    if (!r.present)
      note_deleted("acl", deletion_name(r.binding));
  }
  void note_removal(const credential_record& r) {
    if (!r.credential && image_->security().find_credential(r.user, r.hash))
      note_deleted("user", r.user);
  }
  void note_removal(const quota_record& r) {
    if (!r.value && image_->security().quotas().find(r.entity))
      note_deleted("quota", deletion_name(r.entity));
  }

  void set_owners(const std::string& entry, owner_set owners) {
    auto next = std::make_shared<declaration_table>(image_->declarations());
    next->set_owners(entry, std::move(owners));
    image_->declarations_ = std::move(next);
  }

  /// So that a resource which is created again by hand does not belong to the file of the deleted one.
  void forget_owners(const std::string& entry) {
    if (image_->declarations().find(entry))
      set_owners(entry, {});
  }

  void forget_owners_if_deleted(const acl_record& r) {
    if (r.present)
      return;
    forget_owners(declared_entry(r.binding));
    forget_owners(copied_acl_entry(r.binding));
  }
  void forget_owners_if_deleted(const credential_record& r) {
    if (!image_->security().users().find(r.user))
      forget_owners(declared_entry("user", r.user));
  }
  void forget_owners_if_deleted(const quota_record& r) {
    if (!image_->security().quotas().find(r.entity))
      forget_owners(declared_entry("quota", deletion_name(r.entity)));
  }

  void adopt(const std::shared_ptr<topic>& t) {
    drafts_[t->id] = t;
    topics_.set(t->id, t);
    by_name_.set(t->name, t);
  }

  std::shared_ptr<topic> edit(const topic_id& id) {
    if (auto draft = drafts_.find(id); draft != drafts_.end())
      return draft->second;
    auto* known = image_->find_topic(id);
    if (!known)
      return nullptr;
    auto copy = std::make_shared<topic>(*known);
    adopt(copy);
    return copy;
  }

  result<void> change_partition(const auto& r, const char* what, const auto& change) {
    if (!image_->find_partition({r.topic, r.partition}))
      return contradiction(what, topic_partition{r.topic, r.partition}.to_string());
    change(edit(r.topic)->partitions[static_cast<std::size_t>(r.partition.value())]);
    changes_[r.topic].partitions.insert(r.partition);
    return {};
  }

  void put_broker(broker b) {
    changed_brokers_.insert(b.node);
    auto node = b.node;
    brokers_.set(node, std::make_shared<const broker>(std::move(b)));
  }

  template <class F>
  result<void> change_broker(node_id node, std::optional<broker_epoch> epoch, F&& change) {
    auto* known = image_->find_broker(node);
    if (!known || (epoch && known->epoch != *epoch))
      return contradiction("change record with an unknown id or epoch for broker", std::to_string(node.value()));
    auto changed = *known;
    change(changed);
    put_broker(std::move(changed));
    return {};
  }

  std::shared_ptr<metadata_image> image_;
  persistent_map<node_id, broker_ptr>::editor brokers_;
  persistent_map<topic_id, topic_ptr>::editor topics_;
  persistent_map<std::string, topic_ptr>::editor by_name_;
  persistent_map<std::string, topic_id>::editor lookalikes_;
  std::map<std::string, std::shared_ptr<std::vector<std::string>>> deleted_drafts_;
  std::shared_ptr<borrowing_table> borrowings_;
  metadata_delta delta_;
  std::map<topic_id, std::shared_ptr<topic>> drafts_;
  std::map<topic_id, change> changes_;
  std::map<topic_id, topic_ptr> removed_;
  std::set<node_id> changed_brokers_;
};

result<applied> apply(const image_ptr& image, std::span<const record> records, metadata_version version) {
  image_builder builder{*image, version};
  for (const auto& r : records) {
    auto done = std::visit([&builder](const auto& concrete) { return builder.on(concrete); }, r);
    if (!done)
      return fail(std::move(done));
  }
  return std::move(builder).finish();
}

} // namespace troupe::metadata
