#include "actors/operations/tier/newer_metadata.hpp"

#include "actors/operations/moment.hpp"
#include "actors/operations/restore/restore_inputs.hpp"
#include "actors/operations/restore/restore_steps.hpp"
#include "actors/operations/restore/topic_planning.hpp"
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

/// `key` is retention.ms or retention.bytes. No limit, which is -1, becomes the largest one.
std::uint64_t retention_limit(const std::string& key, const std::string& value) {
  const auto options = metadata::topic_defaults{}.resolve({{key, value}});
  return static_cast<std::uint64_t>(key == "retention.ms" ? options.retention_ms : options.retention_bytes);
}

/// The store's default retention, where the cluster does not get it as its own: the cluster keeps the configs that it
/// has for all brokers, a run with `--topic` adds none, and no run changes a node's file.
result<metadata::config_overrides> untaken_default_retention(const upkeep& run, const metadata::metadata_image& image) {
  auto shared = run.admin.describe_configs({admin_client::resource_type::broker});
  if (!shared)
    return fail(std::move(shared));
  metadata::config_overrides untaken;
  for (const auto& [key, value] : default_retention_of(image)) {
    const auto name = "log." + key;
    const auto own = std::ranges::find(*shared, name, &admin_client::config_entry::name);
    const auto has_own = own != shared->end() && own->source == admin_client::config_source::cluster;
    const auto is_left_out =
        !run.arguments.topics.empty() || !image.broker_configs(metadata::every_broker).contains(name);
    if (has_own || is_left_out)
      untaken[key] = value;
  }
  return untaken;
}

/// Keeping the whole store adds the configs for all brokers that the cluster lacks, and these can delete records.
void pin_defaults(const std::string& topic, const std::vector<admin_client::config_entry>& configs,
                  const metadata::config_overrides& stored_shared, newer_metadata& newer) {
  for (const auto& one : configs) {
    const auto can_delete = one.name.starts_with("retention.") || one.name == "cleanup.policy";
    const auto is_set =
        one.source == admin_client::config_source::topic || one.source == admin_client::config_source::cluster;
    const auto theirs = stored_shared.find("log." + one.name);
    if (!can_delete || is_set || !one.value)
      continue;
    if (theirs == stored_shared.end() || theirs->second == *one.value)
      continue;
    newer.pinned_configs[topic].emplace_back(one.name, one.value);
    newer.notes.push_back("topic '" + topic + "' gets its present " + one.name + '=' + *one.value
                          + " as a config, because the store's default is " + theirs->second);
  }
}

bool expires_records(const std::vector<admin_client::config_entry>& configs) {
  const auto policy = std::ranges::find(configs, "cleanup.policy", &admin_client::config_entry::name);
  return policy != configs.end() && policy->value.value_or("").find("delete") != std::string::npos;
}

/// A topic keeps its cleanup policy, so a retention that has no effect in the store could delete records here.
bool ignores_retention(const metadata::topic& stored) {
  return !metadata::topic_defaults{}.resolve(stored.configs).cleanup_delete;
}

bool is_retention_limit(std::string_view key) { return key == "retention.ms" || key == "retention.bytes"; }

/// Those whose default could delete more than before: all, if the topic can take records from a backup, and otherwise
/// the overrides, which it may lose.
std::vector<admin_client::config_entry> configs_at_risk(const live_topic& live,
                                                        std::vector<admin_client::config_entry> configs) {
  const auto has_backup = std::ranges::any_of(
      live.partitions, [](const live_partition& one) { return one.state.kind != metadata::tier_kind::none; });
  std::erase_if(configs,
                [&](const auto& one) { return !has_backup && one.source != admin_client::config_source::topic; });
  return configs;
}

/// Adds those of the store's `defaults` that keep records longer than the topic's default in this cluster.
void add_longer_retention(const metadata::config_overrides& defaults,
                          const std::vector<admin_client::config_entry>& configs, metadata::config_overrides& to) {
  for (const auto& one : configs) {
    const auto theirs = defaults.find(one.name);
    const auto& own = one.source == admin_client::config_source::topic ? one.inherited : one.value;
    if (theirs != defaults.end() && own && retention_limit(one.name, theirs->second) > retention_limit(one.name, *own))
      to.insert(*theirs);
  }
}

/// The limits of a topic's retention that are higher in the store, whether they are its own or defaults.
metadata::config_overrides longer_in_store(const metadata::metadata_image& image, const metadata::topic& stored,
                                           const std::vector<admin_client::config_entry>& configs) {
  auto theirs = default_retention_of(image);
  metadata::config_overrides longer;
  for (const auto& one : configs) {
    if (!is_retention_limit(one.name))
      continue;
    if (stored.configs.contains(one.name))
      theirs[one.name] = stored.configs.at(one.name);
    if (theirs.contains(one.name) && one.value
        && retention_limit(one.name, theirs.at(one.name)) > retention_limit(one.name, *one.value))
      longer[one.name] = theirs.at(one.name);
  }
  return longer;
}

/// The restore adds the configs for all brokers only after the records, which retention could delete meanwhile.
void note_longer_defaults(const metadata::metadata_image& image, const metadata::config_overrides& untaken_retention,
                          const std::vector<admin_client::config_entry>& configs, newer_metadata& newer) {
  metadata::config_overrides longer;
  add_longer_retention(default_retention_of(image), configs, longer);
  for (const auto& [key, value] : longer)
    if (!untaken_retention.contains(key))
      newer.longer_defaults["log." + key] = value;
}

/// `image` has the topic.
result<void> compare_topic(admin_client& admin, const live_topic& live, bool takes_records,
                           const metadata::metadata_image& image, const metadata::config_overrides& untaken_retention,
                           newer_metadata& newer) {
  auto configs = admin.describe_configs({.name = live.name});
  if (!configs)
    return fail(std::move(configs));
  const auto& stored = *image.find_topic(live.id);
  const auto is_kept = newer.kept_topics.contains(live.id);
  const auto keeps_retention = is_kept || (ignores_retention(stored) && expires_records(*configs));
  const std::string reason = is_kept ? ", as an earlier --keep disks --topic chose" : "";
  auto stored_configs = stored.configs;
  if (!keeps_retention && expires_records(*configs))
    add_longer_retention(untaken_retention, configs_at_risk(live, *configs), stored_configs);
  note_longer_defaults(image, untaken_retention, *configs, newer);
  // A kept topic still takes the records of added partitions. It takes others too if the run that kept it has failed,
  // or was for another copy of the disks.
  const auto keeps_disks = is_kept && !takes_records && stored.partitions.size() <= live.partitions.size();
  const auto longer =
      keeps_retention && !keeps_disks ? longer_in_store(image, stored, *configs) : metadata::config_overrides{};
  stored_configs.insert(longer.begin(), longer.end());
  admin_client::config_changes changes;
  for (const auto& one : *configs) {
    auto theirs = stored_configs.find(one.name);
    auto value = theirs == stored_configs.end() ? std::nullopt : std::optional{theirs->second};
    if (value == (one.source == admin_client::config_source::topic ? one.value : std::nullopt))
      continue;
    if (one.name == metadata::owner_key && !value) // the store's metadata may be older than the adoption
      continue;
    if (metadata::is_failed_jobs_key(one.name)) // only the controller changes them
      continue;
    if (one.name == metadata::retention_from_key && !value) // or than the actor that writes to the topic
      continue;
    const auto stays = is_kept || (keeps_retention && is_retention_limit(one.name));
    if (is_taken_config(one.name) && (!stays || longer.contains(one.name)))
      changes.emplace_back(one.name, value);
    else
      newer.notes.push_back("topic '" + live.name + "' keeps its " + one.name + reason + "; the store has "
                            + value.value_or("the default"));
  }
  auto accepts = [&](const result<void>& valid) {
    if (!valid)
      newer.notes.push_back("topic '" + live.name + "' keeps its definition: " + sentence_of(valid.error()));
    return valid.has_value();
  };
  if (!changes.empty()
      && accepts(admin.alter_configs({.name = live.name}, changes, true).and_then(&admin_client::outcome::to_result)))
    newer.configs[live.name] = std::move(changes);
  if (auto count = static_cast<std::int32_t>(stored.partitions.size());
      count > std::ssize(live.partitions)
      && accepts(add_partitions(admin, live.name, count, true).and_then(&admin_client::outcome::to_result)))
    newer.partition_counts[live.name] = count;
  return {};
}

/// For a topic that does not take the store's retention. It follows `compare_topic`, and leaves its changes alone.
result<void> pin_kept_retention(admin_client& admin, const live_topic& live, const metadata::metadata_image& image,
                                newer_metadata& newer) {
  const auto* stored = image.find_topic(live.id);
  const auto is_kept = newer.kept_topics.contains(live.id);
  if (!is_kept && (stored == nullptr || !ignores_retention(*stored)))
    return {};
  auto configs = admin.describe_configs({.name = live.name});
  if (!configs)
    return fail(std::move(configs));
  if (!is_kept && !expires_records(*configs))
    return {};
  if (const auto changes = newer.configs.find(live.name); changes != newer.configs.end())
    for (const auto& [key, value] : changes->second)
      std::erase_if(*configs, [&name = key](const auto& one) { return one.name == name; });
  pin_defaults(live.name, *configs, image.broker_configs(metadata::every_broker), newer);
  return {};
}

result<restore_plan> plan_newer_restore(const upkeep& run, const live_store& cluster, metadata::writer_token writer) {
  restore_choices choices{.skips_damaged = true, .live = std::set<topic_id>{}, .writer = writer, .lists_all = true};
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
  return find_existing_topics(run.admin, source->stored, choices, *target).map([&] {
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

result<newer_metadata> plan_newer_metadata(const upkeep& run, const live_store& cluster,
                                           const std::set<std::string>& replaced) {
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
  metadata::config_overrides untaken_retention;
  if (snapshot) {
    auto untaken = untaken_default_retention(run, *snapshot->image);
    if (!untaken)
      return fail(std::move(untaken));
    untaken_retention = std::move(*untaken);
  }
  const auto keeps_whole_store = wanted.keep == kept_history::store && wanted.topics.empty();
  for (const auto& topic : cluster.topics) {
    newer.topics.erase(topic.id.to_string());
    if (!snapshot || (!wanted.topics.empty() && std::ranges::count(wanted.topics, topic.name) == 0)
        || !metadata::traits_of(topic.name).is_restorable)
      continue;
    if (!snapshot->image->find_topic(topic.id))
      newer.notes.push_back(
          "topic '" + topic.name + "' stays as it is here, although the store's history "
          + (snapshot->image->find_topic(topic.name) ? "has another topic of that name" : "does not have it"));
    else if (auto compared = compare_topic(run.admin, topic, replaced.contains(topic.name), *snapshot->image,
                                           untaken_retention, newer);
             !compared)
      return fail(std::move(compared));
    if (auto pinned =
            keeps_whole_store ? pin_kept_retention(run.admin, topic, *snapshot->image, newer) : result<void>{};
        !pinned)
      return fail(std::move(pinned));
  }
  std::erase_if(newer.topics, [&](const auto& one) {
    auto has_namesake = std::ranges::count(cluster.topics, one.second, &live_topic::name) > 0;
    return !wanted.topics.empty()
           || (has_namesake && restored_from(run.admin, one.second).value_or("").ends_with(one.first));
  });
  if (!snapshot || !keeps_whole_store)
    return newer;
  return plan_newer_restore(run, cluster, snapshot->image->store_writer()).map([&](restore_plan&& plan) {
    newer.restore = std::move(plan);
    return std::move(newer);
  });
}

result<void> alter_to_newer_topics(admin_client& admin, const newer_metadata& newer) {
  result<void> done;
  auto alter = [&](const admin_client::resource& what, const admin_client::config_changes& changes) {
    if (done && !changes.empty())
      done = admin.alter_configs(what, changes).and_then(&admin_client::outcome::to_result);
  };
  // In this order, no topic has a shorter retention in between than it has before and afterwards.
  for (const auto& [topic, changes] : newer.pinned_configs)
    alter({.name = topic}, changes);
  alter({admin_client::resource_type::broker}, {newer.longer_defaults.begin(), newer.longer_defaults.end()});
  for (const auto& [topic, changes] : newer.configs)
    alter({.name = topic}, changes);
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
