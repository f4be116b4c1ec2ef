#include "actors/operations/restore/topic_planning.hpp"

#include "runtime/metadata/configs/tier_config.hpp"
#include "runtime/metadata/id_gaps.hpp"
#include "runtime/metadata/restore_holds.hpp"
#include "runtime/metadata/topic_traits.hpp"
#include "runtime/tier/snapshot_writer.hpp"

namespace troupe::operations {

namespace {

using metadata::tier_kind;

constexpr std::size_t names_shown_max = 5;

bool has_tiered_partition(const stored_topic& topic) {
  return std::ranges::any_of(topic.partitions, [](const auto& one) { return one.state.is_tiered(); });
}

metadata::tier_state state_as(tier_kind kind, metadata::tier_state state) {
  if (state.kind == tier_kind::none)
    return {kind, 1};
  state.kind = kind;
  return state;
}

/// Empty if it came from a node's file, which releases before 0.10.0 did not record in their snapshots.
std::string cleanup_policy_of(const metadata::metadata_image& image, const metadata::topic& topic) {
  if (const auto own = topic.configs.find("cleanup.policy"); own != topic.configs.end())
    return own->second;
  for (const auto node : {metadata::every_broker, tier::node_file_defaults})
    if (const auto& defaults = image.broker_configs(node); defaults.contains("log.cleanup.policy"))
      return defaults.at("log.cleanup.policy");
  return {};
}

/// Releases before 0.10.0 backed up only compacted topics.
bool is_of_older_release(const metadata::metadata_image& image) {
  return image.level() < metadata::metadata_level::backups_of_every_topic
         && !image.broker_configs(tier::node_file_defaults).contains("log.cleanup.policy");
}

/// The heads may be newer than the snapshot, and the source may have had its cleanup.policy from a node's file.
metadata::config_overrides restored_configs(const metadata::metadata_image& image, const stored_topic& stored,
                                            const std::string& name, tier_kind kind) {
  const auto& topic = *stored.topic;
  const std::string policy_key = "cleanup.policy";
  auto configs = topic.configs;
  std::erase_if(configs, [is_synced = metadata::traits_of(name).is_always_synced](const auto& one) {
    return is_throttle_config(one.first) || one.first == metadata::delete_restored_key
           || (is_synced && one.first == "write.caching");
  });
  configs[std::string{restored_from_key}] = origin_of(image, topic);
  const auto policy = cleanup_policy_of(image, topic);
  auto is_compacted = policy.find("compact") != std::string::npos;
  if (kind == tier_kind::tiered) {
    configs[std::string{metadata::remote_storage_key}] = "true";
    if (is_compacted)
      configs[policy_key] = "delete";
  } else if (kind == tier_kind::backup) {
    configs.erase(std::string{metadata::remote_storage_key});
    configs.erase("remote.log.copy.disable");
    if (has_tiered_partition(stored)) // so the source no longer compacted it
      configs[policy_key] = "delete";
    else if (is_compacted)
      configs[policy_key] = policy;
    else if (is_of_older_release(image))
      configs[policy_key] = "compact";
  }
  return configs;
}

topic_plan plan_one_topic(const restore_source& source, const stored_topic& stored, const restore_choices& choices) {
  const auto& topic = *stored.topic;
  topic_plan plan{choices.new_name.empty() ? topic.name : choices.new_name, topic.name, topic.id};
  plan.kind = restored_kind(stored);
  plan.configs = restored_configs(*source.stored.snapshot.image, stored, plan.name, plan.kind);
  if (!topic.partitions.empty())
    plan.replicas = static_cast<std::int16_t>(topic.partitions.front().replication_factor());
  for (std::size_t i = 0; i < stored.partitions.size(); ++i) {
    const auto& one = stored.partitions[i];
    auto& partition = plan.partitions.emplace_back();
    partition.is_known = one.damage.empty() && !one.folder.empty();
    partition.needs_repair = one.needs_repair;
    partition.other_histories = one.other_histories;
    if (plan.kind != tier_kind::none)
      partition.state = state_as(plan.kind, one.state);
    if (!partition.state.has_records())
      partition.state.manifest.clear();
    auto damaged = source.damaged.find({topic.name, i});
    partition.stored_end =
        damaged == source.damaged.end() || plan.kind == tier_kind::none ? partition.state.end : damaged->second.end;
    // A partition without records gets the gap too: it tells the registry that ids may be lost.
    auto epoch = std::max(one.state.last_epoch,
                          i < topic.partitions.size() ? topic.partitions[i].leader_epoch : leader_epoch{0});
    if (one.manifest && !one.manifest->epochs.empty())
      epoch = std::max(epoch, one.manifest->epochs.back().epoch);
    partition.epoch = std::min(epoch, leader_epoch{INT32_MAX - metadata::epoch_gap}) + metadata::epoch_gap;
  }
  return plan;
}

void judge_topic(const restore_source& source, const stored_topic& stored, const std::optional<restore_target>& target,
                 topic_plan& topic, restore_plan& plan) {
  // The schema registry reads its topic all the time, so that one is compared instead.
  // A topic that has the new name was not created for these records.
  topic.replaces_unused = target && target->unused_topics.contains(topic.name) && topic.name == topic.source_name
                          && !metadata::traits_of(topic.name).gives_out_ids;
  if (target && target->topics.contains(topic.name) && !topic.replaces_unused) {
    auto is_ours = target->topics.at(topic.name) == topic.configs.at(std::string{restored_from_key});
    topic.action = is_ours ? topic_action::resume : topic_action::conflict;
    if (const auto unchecked = target->unchecked_topics.find(topic.name); unchecked != target->unchecked_topics.end()) {
      // The end of this run would release it, and a waiting producer would then make it irreplaceable.
      const auto is_held = target->held_entries.contains(metadata::held_topic_entry(topic.name));
      (is_held ? plan.blockers : plan.problems)
          .push_back("topic '" + topic.name + "' already exists and is left as it is, because it cannot be "
                     + "checked for records: " + unchecked->second);
    } else if (!is_ours
               && !(target->schemas
                    && metadata::traits_of(topic.source_name).gives_out_ids)) { // it is compared instead
      plan.problems.push_back("topic '" + topic.name
                              + (target->topics.at(topic.name).empty()
                                     ? "' already exists and is left as it is"
                                     : "' already exists, from an earlier restore of another backup")
                              + ": delete it, or use --topic " + topic.source_name
                              + (plan.choices.is_deleted ? " --deleted" : "") + " --as NAME");
    }
    return;
  }
  for (const auto& folder : folders_of(source.stored, stored))
    if (target && target->owners.contains(folder)) {
      topic.action = topic_action::owned;
      plan.problems.push_back("topic '" + topic.name + "' is not restored, because topic '" + target->owners.at(folder)
                              + "' owns the objects in " + folder + " and would delete them");
      return;
    }
  for (std::size_t i = 0; i < stored.partitions.size(); ++i) {
    auto damaged = source.damaged.find({topic.source_name, i});
    const auto& damage = damaged == source.damaged.end() ? stored.partitions[i].damage : damaged->second.why;
    if (damage.empty())
      continue;
    const auto& state = topic.partitions[i].state;
    auto label = partition_label(topic.source_name, i);
    auto extent = state.has_records() ? "only below offset " + std::to_string(state.end.value()) : "empty";
    plan.has_damage = true;
    if (plan.choices.skips_damaged) {
      plan.notes.push_back(label + " is damaged and comes back " + extent + ": " + damage);
    } else {
      topic.action = topic_action::damaged;
      plan.problems.push_back(label + " is damaged, so its topic is not restored: " + damage
                              + "; --skip-damaged restores the other partitions, and this one " + extent);
    }
  }
}

/// The retention.ms and retention.bytes of a snapshot's topics that set none, as far as it records them.
metadata::config_overrides default_retention_of(const metadata::metadata_image& source) {
  metadata::config_overrides defaults;
  for (auto node : {tier::node_file_defaults, metadata::every_broker})
    for (const std::string key : {"retention.ms", "retention.bytes"})
      if (const auto& configs = source.broker_configs(node); configs.contains("log." + key))
        defaults[key] = configs.at("log." + key);
  return defaults;
}

struct topic_remarks {
  std::vector<std::string> reduced;
  std::vector<std::string> never_stored;
  std::vector<std::string> not_uploaded;
  std::vector<std::string> default_retention;
  std::vector<std::string> kept_retention;
  std::vector<std::string> kept_policy;
  std::vector<std::string> replaced;
  std::vector<std::string> not_tiered;

  /// A topic that the source did not compact would lose all but the last record of each key.
  void keep_policy(const metadata::metadata_image& source, const restore_target& target, topic_plan& topic) {
    const auto* original = source.find_topic(topic.source_id);
    if (target.compacts_by_default && original != nullptr
        && cleanup_policy_of(source, *original).find("compact") == std::string::npos
        && topic.configs.emplace("cleanup.policy", "delete").second)
      kept_policy.push_back(topic.name);
  }

  /// Sets the source's default on the topic if the target's would delete records earlier.
  void keep_retention(const metadata::metadata_image& source, const restore_target& target, topic_plan& topic) {
    const auto defaults = default_retention_of(source);
    auto configs = topic.configs;
    configs.insert(defaults.begin(), defaults.end());
    const auto had = metadata::topic_defaults{}.resolve(configs);
    if (topic.kind == tier_kind::none || !had.cleanup_delete)
      return;
    auto keep = [&](const std::string& key, std::int64_t value, std::uint64_t limit) {
      if (defaults.contains(key) && static_cast<std::uint64_t>(value) > limit
          && topic.configs.emplace(key, std::to_string(value)).second)
        kept_retention.push_back(topic.name + " (" + key + '=' + std::to_string(value) + ')');
    };
    keep("retention.ms", had.retention_ms, target.retention_ms);
    keep("retention.bytes", had.retention_bytes, target.retention_bytes);
    if (topic.kind == tier_kind::tiered && !topic.configs.contains("retention.ms")
        && !source.broker_configs(metadata::every_broker).contains("log.retention.ms"))
      default_retention.push_back(topic.name);
  }

  void add(const metadata::metadata_image& source, const stored_topic& stored, const topic_plan& topic) {
    if (topic.kind == tier_kind::backup && has_tiered_partition(stored))
      not_tiered.push_back(topic.name);
    if (topic.replaces_unused)
      replaced.push_back(topic.name);
    auto was_uploaded = [](const partition_plan& one) { return one.stored_end > offset{0}; };
    if (topic.kind == tier_kind::none)
      (is_meant_to_be_stored(source, topic.configs) ? not_uploaded : never_stored).push_back(topic.name);
    else if (std::ranges::none_of(topic.partitions, was_uploaded))
      not_uploaded.push_back(topic.name);
  }

  void add_notes(restore_plan& plan) const {
    auto note = [&](const std::string& text, const std::vector<std::string>& names) {
      if (!names.empty())
        plan.notes.push_back(text + ": " + some_names(plan.choices, names));
    };
    note("these topics exist but have never had a record, so they are replaced; keep their producers stopped",
         replaced);
    note("these topics get fewer replicas than they had, because the cluster has fewer brokers", reduced);
    note("these topics were only partly tiered, so they come back without tiering; turn it on again", not_tiered);
    note("these topics had no backup, so their records are lost and they come back empty", never_stored);
    note("these topics have nothing in the store, so they come back empty", not_uploaded);
    note("these topics get the source's default retention as a config, because this cluster's is shorter",
         kept_retention);
    note("these topics get cleanup.policy=delete as a config, because this cluster's default compacts", kept_policy);
    note("these topics set no retention.ms, so this cluster's default deletes their older records", default_retention);
  }
};

} // namespace

tier_kind restored_kind(const stored_topic& topic) {
  const auto is_backup = [](const stored_partition& one) { return one.state.kind == tier_kind::backup; };
  const auto is_compacted = [&](const stored_partition& one) {
    return is_backup(one) && one.manifest && one.manifest->compacted_end > offset{0};
  };
  if (has_tiered_partition(topic) && std::ranges::none_of(topic.partitions, is_compacted))
    return tier_kind::tiered;
  return std::ranges::any_of(topic.partitions, is_backup) ? tier_kind::backup : tier_kind::none;
}

std::set<std::string> folders_of(const backup& source, const stored_topic& stored) {
  std::set<std::string> folders{tier::topic_folder(source.snapshot.image->cluster_id(), stored.topic->id)};
  for (const auto& one : stored.partitions)
    for (const auto& folder : one.needed_folders)
      folders.insert(topic_folder_of(folder));
  return folders;
}

std::string some_names(const restore_choices& choices, const std::vector<std::string>& names) {
  auto shown = choices.lists_all ? names.size() : std::min(names.size(), names_shown_max);
  std::string text;
  for (std::size_t i = 0; i < shown; ++i)
    text += (i == 0 ? "" : ", ") + names[i];
  return names.size() > shown ? text + " and " + std::to_string(names.size() - shown) + " more (--json lists all)"
                              : text;
}

void plan_restored_topics(const restore_source& source, const std::optional<restore_target>& target,
                          restore_plan& plan) {
  topic_remarks remarks;
  const restore_target unlimited{""};
  for (const auto& [name, stored] : source.stored.topics) {
    if (!metadata::traits_of(name).is_restorable)
      continue;
    auto topic = plan_one_topic(source, stored, plan.choices);
    judge_topic(source, stored, target, topic, plan);
    if (target && std::cmp_greater(topic.replicas, target->brokers)) {
      topic.replicas = static_cast<std::int16_t>(target->brokers);
      if (topic.action == topic_action::create)
        remarks.reduced.push_back(topic.name);
    }
    if (topic.action == topic_action::create) {
      remarks.add(*plan.snapshot.image, stored, topic);
      remarks.keep_policy(*plan.snapshot.image, target ? *target : unlimited, topic);
      remarks.keep_retention(*plan.snapshot.image, target ? *target : unlimited, topic);
    }
    plan.topics.push_back(std::move(topic));
  }
  std::ranges::stable_partition(plan.topics,
                                [](const auto& one) { return metadata::traits_of(one.name).is_backed_up_first; });
  remarks.add_notes(plan);
}

} // namespace troupe::operations
