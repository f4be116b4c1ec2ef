#include "actors/operations/tier/newer_metadata.hpp"

#include "actors/operations/moment.hpp"
#include "actors/operations/restore/restore_inputs.hpp"
#include "actors/operations/restore/restore_steps.hpp"
#include "actors/operations/restore/topic_planning.hpp"
#include "actors/operations/tier/backup_reader.hpp"
#include "actors/operations/topic_changes.hpp"
#include "runtime/metadata/security_image.hpp"
#include "runtime/metadata/topic_traits.hpp"
#include "runtime/object_store/blocking_store.hpp"

namespace troupe::command {

namespace {

/// The others decide whether the store is used at all, and could delete what it has.
bool is_taken_config(std::string_view key) {
  return !key.starts_with("remote.") && key != "cleanup.policy" && key != restored_from_key && !is_throttle_config(key);
}

result<void> compare_topic(admin_client& admin, const live_topic& live, const metadata::topic& stored,
                           newer_metadata& newer) {
  auto configs = admin.describe_configs({.name = live.name});
  if (!configs)
    return fail(std::move(configs));
  admin_client::config_changes changes;
  for (const auto& one : *configs) {
    auto theirs = stored.configs.find(one.name);
    auto value = theirs == stored.configs.end() ? std::nullopt : std::optional{theirs->second};
    if (value == (one.source == admin_client::config_source::topic ? one.value : std::nullopt))
      continue;
    if (is_taken_config(one.name))
      changes.emplace_back(one.name, value);
    else
      newer.notes.push_back("topic '" + live.name + "' keeps its " + one.name + "; the store has "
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

result<newer_metadata> plan_newer_metadata(const upkeep& run, const live_store& cluster) {
  const auto& wanted = run.arguments;
  auto folders = objects::blocking_store{*run.store.objects}.list_folders(tier::cluster_folder(cluster.cluster_id));
  if (!folders)
    return fail(std::move(folders));
  newer_metadata newer;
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
  for (const auto& topic : cluster.topics) {
    newer.topics.erase(topic.id.to_string());
    if (!snapshot || (!wanted.topics.empty() && std::ranges::count(wanted.topics, topic.name) == 0)
        || !metadata::traits_of(topic.name).is_restorable)
      continue;
    if (const auto* stored = snapshot->image->find_topic(topic.id); !stored)
      newer.notes.push_back(
          "topic '" + topic.name + "' stays as it is here, although the store's history "
          + (snapshot->image->find_topic(topic.name) ? "has another topic of that name" : "does not have it"));
    else if (auto compared = compare_topic(run.admin, topic, *stored, newer); !compared)
      return fail(std::move(compared));
  }
  std::erase_if(newer.topics, [&](const auto& one) {
    auto has_namesake = std::ranges::count(cluster.topics, one.second, &live_topic::name) > 0;
    return !wanted.topics.empty()
           || (has_namesake && restored_from(run.admin, one.second).value_or("").ends_with(one.first));
  });
  if (!snapshot || wanted.keep != kept_history::store || !wanted.topics.empty())
    return newer;
  return plan_newer_restore(run, cluster, snapshot->image->store_writer()).map([&](restore_plan&& plan) {
    newer.restore = std::move(plan);
    return std::move(newer);
  });
}

result<void> alter_to_newer_topics(admin_client& admin, const newer_metadata& newer) {
  result<void> done;
  for (const auto& [topic, changes] : newer.configs)
    done = done ? admin.alter_configs({.name = topic}, changes).and_then(&admin_client::outcome::to_result) : done;
  for (const auto& [topic, count] : newer.partition_counts)
    done = done ? add_partitions(admin, topic, count, false).and_then(&admin_client::outcome::to_result) : done;
  return done;
}

bool is_restored_topic(const newer_metadata& newer, const std::string& id) {
  return newer.restore && std::ranges::any_of(newer.restore->topics, [&](const topic_plan& one) {
           return one.is_restored() && one.source_id.to_string() == id;
         });
}

} // namespace troupe::command
