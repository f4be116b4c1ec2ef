#include "actors/operations/tier/newer_metadata.hpp"

#include "actors/operations/moment.hpp"
#include "actors/operations/restore/restore_inputs.hpp"
#include "actors/operations/restore/restore_steps.hpp"
#include "actors/operations/restore/topic_planning.hpp"
#include "actors/operations/tier/attached_retention.hpp"
#include "actors/operations/tier/backup_reader.hpp"
#include "actors/operations/tier/leader_writes.hpp"
#include "actors/operations/topic_changes.hpp"
#include "runtime/metadata/configs/failed_jobs_topic.hpp"
#include "runtime/metadata/configs/topic_config.hpp"
#include "runtime/metadata/security_image.hpp"
#include "runtime/metadata/topic_owner.hpp"
#include "runtime/metadata/topic_traits.hpp"
#include "runtime/object_store/blocking_store.hpp"
#include "runtime/tier/object_requests.hpp"

namespace troupe::operations {

namespace {

/// The others decide whether the store is used at all, and could delete what it has.
bool is_taken_config(std::string_view key) {
  return !key.starts_with("remote.") && key != "cleanup.policy" && key != restored_from_key && !is_throttle_config(key);
}

result<std::set<topic_id>> read_kept_topics(const upkeep& run, const live_store& cluster) {
  auto listed = objects::blocking_store{*run.store.objects}.list(tier::attaching_folder(cluster.cluster_id));
  if (!listed)
    return fail(std::move(listed));
  std::set<topic_id> kept;
  for (const auto& object : *listed)
    if (const auto topic = tier::kept_topic_of(cluster.cluster_id, cluster.generation, object.key))
      kept.insert(*topic);
  return kept;
}

/// Those of the store's configs for all brokers that can delete records, and that keeping the whole store adds.
result<metadata::config_overrides> gained_defaults(admin_client& admin, const metadata::metadata_image& store) {
  auto shared = admin.describe_configs({admin_client::resource_type::broker});
  if (!shared)
    return fail(std::move(shared));
  const auto& theirs = store.broker_configs(metadata::every_broker);
  metadata::config_overrides gained;
  for (const std::string key : {"retention.ms", "retention.bytes", "cleanup.policy"}) {
    const auto own = std::ranges::find(*shared, "log." + key, &admin_client::config_entry::name);
    const auto has_own = own != shared->end() && own->source == admin_client::config_source::cluster;
    if (!has_own && theirs.contains("log." + key))
      gained[key] = theirs.at("log." + key);
  }
  return gained;
}

std::optional<std::string> own_value(const admin_client::config_entry& config) {
  return config.source == admin_client::config_source::topic ? config.value : std::nullopt;
}

std::optional<std::string> value_in(const metadata::config_overrides& configs, const std::string& key) {
  const auto found = configs.find(key);
  return found == configs.end() ? std::nullopt : std::optional{found->second};
}

/// The store's metadata may be older than an adoption, or than the actor that writes to the topic.
bool is_set_by_cluster(const std::string& key, const std::optional<std::string>& stored_value) {
  return metadata::is_copy_record_key(key)
         || (!stored_value && (key == metadata::owner_key || key == metadata::retention_from_key));
}

/// What the topic sets itself afterwards, before its retention is compared.
metadata::config_overrides taken_configs(const attached_topic& topic, bool is_kept, newer_metadata& newer) {
  metadata::config_overrides wanted;
  for (const auto& one : topic.configs) {
    auto value = own_value(one);
    const auto theirs = topic.stored != nullptr ? value_in(topic.stored->configs, one.name) : value;
    if (theirs != value && !is_set_by_cluster(one.name, theirs)) {
      if (is_taken_config(one.name) && !is_kept)
        value = theirs;
      else if (one.name != "retention.ms" && one.name != "retention.bytes") // these get a note of their own
        newer.notes.push_back("topic '" + topic.name + "' keeps its " + one.name
                              + (is_kept ? ", as an earlier --keep disks --topic chose" : "") + "; the store has "
                              + theirs.value_or("the default"));
    }
    if (value)
      wanted[one.name] = *value;
  }
  return wanted;
}

admin_client::config_changes changes_to(const metadata::config_overrides& wanted,
                                        const std::vector<admin_client::config_entry>& configs) {
  admin_client::config_changes changes;
  for (const auto& one : configs)
    if (auto value = value_in(wanted, one.name); value != own_value(one))
      changes.emplace_back(one.name, std::move(value));
  return changes;
}

result<void> compare_topic(admin_client& admin, const live_topic& live, const attached_defaults& defaults,
                           newer_metadata& newer) {
  auto configs = admin.describe_configs({.name = live.name});
  if (!configs)
    return fail(std::move(configs));
  const attached_topic topic{live.name, *configs, defaults.store.find_topic(live.id)};
  if (topic.stored == nullptr)
    newer.notes.push_back(
        "topic '" + live.name + "' stays as it is here, although the store's history "
        + (defaults.store.find_topic(live.name) ? "has another topic of that name" : "does not have it"));
  auto accepts = [&](const result<void>& valid) {
    if (!valid)
      newer.notes.push_back("topic '" + live.name + "' keeps its definition: " + sentence_of(valid.error()));
    return valid.has_value();
  };
  auto takes = [&](metadata::config_overrides wanted) {
    auto notes = keep_longer_retention(topic, defaults, wanted);
    auto changes = changes_to(wanted, *configs);
    if (!changes.empty()
        && !accepts(
            admin.alter_configs({.name = live.name}, changes, true).and_then(&admin_client::outcome::to_result)))
      return false;
    std::ranges::move(notes, std::back_inserter(newer.notes));
    if (!changes.empty())
      newer.configs[live.name] = std::move(changes);
    return true;
  };
  // A topic that cannot take the store's configs still needs the longer retention.
  if (!takes(taken_configs(topic, newer.kept_topics.contains(live.id), newer)))
    takes(taken_configs({live.name, *configs, nullptr}, false, newer));
  if (const auto count = topic.stored != nullptr ? static_cast<std::int32_t>(topic.stored->partitions.size()) : 0;
      count > std::ssize(live.partitions)
      && accepts(add_partitions(admin, live.name, count, true).and_then(&admin_client::outcome::to_result)))
    newer.partition_counts[live.name] = count;
  return {};
}

/// Whether the restore puts the store's topic of that name in its place, or has done so.
bool is_replaced(const newer_metadata& newer, const std::string& name) {
  return newer.restore && std::ranges::any_of(newer.restore->topics, [&](const topic_plan& one) {
           return one.is_restored() && one.name == name;
         });
}

result<void> compare_topics(const upkeep& run, const live_store& cluster, const metadata::metadata_image& store,
                            newer_metadata& newer) {
  auto gained = newer.restore ? gained_defaults(run.admin, store) : metadata::config_overrides{};
  if (!gained)
    return fail(std::move(gained));
  const attached_defaults defaults{store, std::move(*gained)};
  const auto& chosen = run.arguments.topics;
  for (const auto& topic : cluster.topics) {
    const auto is_chosen = chosen.empty() || std::ranges::count(chosen, topic.name) > 0;
    if (!is_chosen || !metadata::traits_of(topic.name).is_restorable || is_replaced(newer, topic.name))
      continue;
    if (auto compared = compare_topic(run.admin, topic, defaults, newer); !compared)
      return compared;
  }
  return {};
}

result<restore_plan> plan_newer_restore(const upkeep& run, const live_store& cluster, metadata::writer_token writer) {
  restore_choices choices{.skips_damaged = true,
                          .live = std::set<topic_id>{},
                          .writer = writer,
                          .command = std::string{keep_store_command},
                          .lists_all = true};
  for (const auto& topic : cluster.topics)
    choices.live->insert(topic.id);
  auto target =
      run.admin.describe_cluster().and_then([&](const auto& one) { return look_at_target(run.admin, one, run.store); });
  auto source = target.and_then(
      [&](const auto&) { return read_restore_source(*run.store.objects, cluster.cluster_id, choices); });
  if (!source)
    return fail(std::move(source));
  // A link creates its mirrors again.
  std::erase_if(source->stored.topics, [&](const auto& one) {
    return choices.live->contains(one.second.topic->id) || one.second.topic->is_mirror();
  });
  for (const auto& [name, configs] : source->stored.snapshot.image->actors())
    source->unaligned.insert(name); // its inputs and its state come back in different ways
  return find_existing_topics(run.admin, source->stored, choices, *target).transform([&] {
    if (target->records_restores)
      find_unused_topics(run.admin, *target);
    auto plan = plan_restore(*source, *target, choices, wall_time(run.admin));
    for (const auto& problem : std::exchange(plan.problems, {}))
      plan.notes.push_back("left for `troupe restore`: " + problem);
    if (plan.snapshot.image->security().users().size() == 0 && target->has_authorizer)
      plan.notes.emplace_back(
          "no SCRAM user comes back, since a snapshot has them only with remote_backup_users = true");
    if (!target->actors.empty())
      plan.notes.emplace_back(
          "the state of an actor may not match its offsets: check `troupe actor describe` afterwards");
    restore_outcome refused;
    progress_sink shown;
    restore_settings(run.admin, plan, true, refused);
    create_restored_topics(run.admin, plan, true, shown, refused);
    std::ranges::move(refused.problems, std::back_inserter(plan.blockers));
    return plan;
  });
}

} // namespace

result<newer_metadata> plan_newer_metadata(const upkeep& run, const live_store& cluster) {
  const auto& wanted = run.arguments;
  auto folders = objects::blocking_store{*run.store.objects}.list_folders(tier::cluster_folder(cluster.cluster_id));
  if (!folders)
    return fail(std::move(folders));
  auto kept = read_kept_topics(run, cluster);
  if (!kept)
    return fail(std::move(kept));
  newer_metadata newer{.kept_topics = std::move(*kept)};
  for (const auto& name : *folders)
    if (topic_id::parse(name))
      newer.topics[name];
  auto snapshot = backup_reader{*run.store.objects, wanted.writer}.snapshot(
      cluster.cluster_id, [&](const metadata::metadata_image& image) {
        auto is_newer = cluster.is_detached && image.store_writer() != cluster.writer
                        && image.store_ownership().generation >= cluster.generation;
        image.for_each_topic([&](const metadata::topic& one) {
          if (is_newer || newer.topics.contains(one.id.to_string()))
            newer.topics[one.id.to_string()] = one.name;
        });
        return is_newer;
      });
  if (!snapshot && !is_damage(snapshot.error()))
    return fail(std::move(snapshot));
  for (const auto& topic : cluster.topics)
    newer.topics.erase(topic.id.to_string());
  std::erase_if(newer.topics, [&](const auto& one) {
    auto has_namesake = std::ranges::count(cluster.topics, one.second, &live_topic::name) > 0;
    return !wanted.topics.empty()
           || (has_namesake && restored_from(run.admin, one.second).value_or("").ends_with(one.first));
  });
  if (!snapshot)
    return newer;
  if (wanted.keep == kept_history::store && wanted.topics.empty()) {
    auto restore = plan_newer_restore(run, cluster, snapshot->image->store_writer());
    if (!restore)
      return fail(std::move(restore));
    newer.restore = std::move(*restore);
  }
  return compare_topics(run, cluster, *snapshot->image, newer).transform([&] { return std::move(newer); });
}

result<void> alter_to_newer_topics(admin_client& admin, const newer_metadata& newer) {
  result<void> done;
  for (const auto& [topic, changes] : newer.configs)
    done = done ? admin.alter_configs({.name = topic}, changes).and_then(&admin_client::outcome::to_result) : done;
  for (const auto& [topic, count] : newer.partition_counts)
    done = done ? add_partitions(admin, topic, count, false).and_then(&admin_client::outcome::to_result) : done;
  return done;
}

result<void> save_kept_topics(const upkeep& run, const live_store& cluster, const newer_metadata& newer) {
  std::vector<new_object> markers;
  for (const auto& topic : cluster.topics)
    if (!newer.kept_topics.contains(topic.id) && std::ranges::count(run.arguments.topics, topic.name) > 0)
      markers.push_back(
          {tier::kept_topic_key(cluster.cluster_id, cluster.generation, topic.id), bytes::copy_of(topic.name)});
  return write_objects(run, markers);
}

void remove_kept_topics(const upkeep& run, const live_store& cluster, const newer_metadata& newer,
                        progress_sink& shown) {
  std::vector<std::string> keys;
  for (const auto topic : newer.kept_topics)
    keys.push_back(tier::kept_topic_key(cluster.cluster_id, cluster.generation, topic));
  if (auto removed = remove_objects(run, keys); !removed) // an attached cluster has another generation
    shown.warn("cannot remove the objects below " + tier::attaching_folder(cluster.cluster_id)
               + ", which are no longer needed: " + sentence_of(removed.error()));
}

bool is_restored_topic(const newer_metadata& newer, const std::string& id) {
  return newer.restore && std::ranges::any_of(newer.restore->topics, [&](const topic_plan& one) {
           return one.is_restored() && one.source_id.to_string() == id;
         });
}

} // namespace troupe::operations
