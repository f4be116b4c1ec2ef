#include "actors/operations/restore/restore_inputs.hpp"

#include "actors/admin_client/actor_admin.hpp"
#include "actors/admin_client/masked_options.hpp"
#include "actors/admin_client/tier_admin.hpp"
#include "actors/operations/number_text.hpp"
#include "actors/operations/replica_logs.hpp"
#include "actors/operations/restore/actor_state.hpp"
#include "actors/operations/restore/backup_check.hpp"
#include "actors/operations/restore/forwarded_records.hpp"
#include "actors/operations/restore/schema_inputs.hpp"
#include "actors/operations/restore/source_choice.hpp"
#include "actors/operations/restore/topic_planning.hpp"
#include "actors/operations/tier/cluster_store.hpp"
#include "actors/operations/tier/folder_use.hpp"
#include "runtime/base/io_threads.hpp"
#include "runtime/metadata/topic_name.hpp"
#include "runtime/object_store/object_store_checks.hpp"

#include <troupe/security_admin.hpp>

namespace troupe::operations {

namespace {

constexpr std::size_t offsets_readers_max = 16;

/// A partition that cannot be read to its end yields no offsets, since later records may have replaced any of them.
result<saved_groups> replay_offsets_topic(const backup_reader& reader, backup& source) {
  auto topic = source.topics.find(std::string{metadata::offsets_topic_name});
  if (topic == source.topics.end())
    return saved_groups{};
  auto& partitions = topic->second.partitions;
  std::vector<result<saved_groups>> replayed(partitions.size());
  for_each_parallel(partitions.size(), offsets_readers_max, [&](std::size_t index) {
    saved_groups groups;
    auto apply = [&](const record::batch_view& batch) {
      return decode_group_records(batch).transform(
          [&](const auto& records) { replay_offsets(source, records, groups); });
    };
    const auto& one = partitions[index];
    replayed[index] = reader.for_each_committed(one, one.state.start, one.state.end, apply).transform([&] {
      return std::move(groups);
    });
  });
  saved_groups all;
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    if (replayed[i])
      all.merge(*replayed[i]);
    else if (is_damage(replayed[i].error()))
      partitions[i].damage = sentence_of(replayed[i].error());
    else
      return fail(std::move(replayed[i]));
  }
  return all;
}

/// A restored partition whose first head has not reached the store still has the records of its original there. The two
/// may have diverged since, so it counts as damaged, and the operator decides.
result<void> fall_back_to_originals(const backup_reader& reader, backup& source) {
  backup originals{source.snapshot};
  for (const auto& [name, stored] : source.topics) {
    const auto& configs = stored.topic->configs;
    const auto origin = configs.find(std::string{restored_from_key});
    if (origin == configs.end() || !is_meant_to_be_stored(*source.snapshot.image, configs)
        || metadata::is_set(configs, "remote.log.copy.disable") || !objects::is_valid_key(origin->second))
      continue;
    auto& original = originals.topics[name] = {stored.topic};
    for (const auto& one : stored.partitions)
      original.partitions.push_back({one.state.kind == metadata::tier_kind::none
                                         ? origin->second + '/' + std::to_string(original.partitions.size()) + '/'
                                         : ""});
  }
  return reader.load_states(originals).transform([&] {
    for (const auto& [name, original] : originals.topics)
      for (std::size_t i = 0; i < original.partitions.size(); ++i)
        if (const auto& found = original.partitions[i]; found.damage.empty() && found.state.has_records()) {
          auto& own = source.topics.at(name).partitions[i];
          own.state = found.state;
          own.manifest = found.manifest;
          own.needed_folders = found.needed_folders;
          own.damage = (own.damage.empty() ? "it has uploaded nothing" : own.damage)
                       + "; the store still has the partition that it was restored from, in " + found.folder;
        }
  });
}

result<std::string> topic_config_value(admin_client& admin, const std::string& topic, std::string_view key) {
  return admin.describe_configs({.name = topic}).transform([&](const std::vector<admin_client::config_entry>& configs) {
    auto found = std::ranges::find(configs, key, &admin_client::config_entry::name);
    return found == configs.end() ? "" : found->value.value_or("");
  });
}

result<bool> compacts_by_default(admin_client& admin, const admin_client::cluster_info& cluster) {
  const admin_client::resource broker{admin_client::resource_type::broker, std::to_string(cluster.controller)};
  return admin.describe_configs(broker).transform([](const std::vector<admin_client::config_entry>& configs) {
    const auto found = std::ranges::find(configs, "log.cleanup.policy", &admin_client::config_entry::name);
    return found != configs.end() && found->value.value_or("").find("compact") != std::string::npos;
  });
}

/// Only for the plan: the leaders decide later. Retention and deletions raise only the start, so an end at 0 means that
/// nothing was ever committed.
result<bool> is_unused_topic(admin_client& admin, const std::string& topic) {
  const auto ends = admin.list_offsets(topic, admin_client::latest);
  if (!ends)
    return std::unexpected<error>{ends.error()};
  admin_client::partitions_by_topic partitions;
  for (const auto& [partition, end] : *ends) {
    if (end != offset{0})
      return false;
    partitions[topic].push_back(partition);
  }
  // With acks=1, a record is acknowledged before the high watermark passes it.
  return std::ranges::all_of(describe_replica_logs(admin, partitions),
                             [](const auto& one) { return one.second.end <= offset{0}; });
}

} // namespace

result<restore_target> look_at_target(admin_client& admin, const admin_client::cluster_info& cluster,
                                      const opened_store& store) {
  auto actors =
      check_cluster_store(admin, cluster.id, store).and_then([&] { return admin_requests::list_actors(admin); });
  if (!actors)
    return fail(std::move(actors));
  for (auto& [name, actor] : *actors) // they are compared with those of the backup
    if (auto unmasked = admin_requests::unmask_options(admin, actor); !unmasked)
      return fail(std::move(unmasked));
  auto acls = security_admin{admin}.list_acls({.resource = metadata::acl_resource::topic});
  if (!acls && acls.error() != errc::security_disabled)
    return fail(std::move(acls));
  auto tiers = admin_requests::describe_tiers(admin, std::vector<std::string>{});
  auto deleted_users = tiers.and_then([&](const auto&) { return admin_requests::names_deleted(admin, "user"); });
  auto deleted_acls = deleted_users.and_then([&](const auto&) { return admin_requests::names_deleted(admin, "acl"); });
  auto deleted_topics =
      deleted_acls.and_then([&](const auto&) { return admin_requests::names_deleted(admin, "topic"); });
  auto compacts = deleted_topics.and_then([&](const auto&) { return compacts_by_default(admin, cluster); });
  if (!compacts)
    return fail(std::move(compacts));
  std::map<std::string, std::string> held_entries;
  for (const auto& [command, entries] : tiers->restores)
    for (const auto& entry : entries)
      held_entries[entry] = command;
  return restore_target{.cluster_id = cluster.id,
                        .brokers = cluster.brokers.size(),
                        .has_authorizer = acls.has_value(),
                        .actors = std::move(*actors),
                        .retention_ms = tiers->retention_ms,
                        .retention_bytes = tiers->retention_bytes,
                        .deleted_users = std::move(*deleted_users),
                        .deleted_acls = std::move(*deleted_acls),
                        .deleted_topics = std::move(*deleted_topics),
                        .records_restores = tiers->records_restores,
                        .held_entries = std::move(held_entries),
                        .compacts_by_default = *compacts,
                        .topic_acls = acls.value_or(std::vector<metadata::acl_binding>{})};
}

result<std::string> restored_from(admin_client& admin, const std::string& topic) {
  return topic_config_value(admin, topic, restored_from_key);
}

result<void> find_existing_topics(admin_client& admin, const backup& source, const restore_choices& choices,
                                  restore_target& target) {
  auto topics = admin.list_topics();
  if (!topics)
    return fail(std::move(topics));
  for (const auto& topic : *topics) {
    if (choices.new_name.empty() ? !source.topics.contains(topic.name) : topic.name != choices.new_name)
      continue;
    auto origin = restored_from(admin, topic.name);
    if (!origin)
      return fail(std::move(origin));
    target.topics[topic.name] = std::move(*origin);
  }
  return {};
}

void find_unused_topics(admin_client& admin, restore_target& target) {
  for (const auto& [name, origin] : target.topics) {
    if (!origin.empty())
      continue;
    const auto is_unused = is_unused_topic(admin, name);
    if (!is_unused)
      target.unchecked_topics[name] = sentence_of(is_unused.error());
    else if (*is_unused)
      target.unused_topics.insert(name);
  }
}

result<void> find_owners(admin_client& admin, const opened_store& store, const backup& source, restore_target& target) {
  auto uses = find_folder_use(admin, target.cluster_id, backup_reader{*store.objects});
  if (!uses)
    return fail(std::move(uses));
  std::set<std::string> needed;
  for (const auto& [name, topic] : source.topics)
    needed.merge(folders_of(source, topic));
  for (const auto& [name, use] : *uses) {
    if (std::ranges::none_of(use.foreign, [&](const std::string& folder) { return needed.contains(folder); }))
      continue;
    auto deletes = topic_config_value(admin, name, metadata::delete_restored_key);
    if (!deletes)
      return fail(std::move(deletes));
    if (metadata::is_set({{std::string{metadata::delete_restored_key}, *deletes}}, metadata::delete_restored_key))
      for (const auto& folder : use.foreign)
        target.owners[folder] = name;
  }
  return {};
}

void find_target_schemas(admin_client& admin, const restore_source& source, restore_target& target) {
  const auto& image = *source.stored.snapshot.image;
  const auto* topic = image.find_topic(metadata::schemas_topic_name);
  if (!topic || target.cluster_id == image.cluster_id()
      || (target.topics.contains(topic->name) && target.topics.at(topic->name) == origin_of(image, *topic)))
    return;
  if (auto schemas = read_target_schemas(admin); schemas || schemas.error() != errc::not_found)
    target.schemas = std::move(schemas);
}

result<restore_source> read_restore_source(objects::object_store& store, const std::string& cluster,
                                           const restore_choices& choices, std::set<std::string>* intact) {
  const backup_reader reader{store, choices.writer};
  auto is_chosen = [&](std::string_view name) {
    return choices.is_whole_cluster() || std::ranges::count(choices.topics, name) > 0;
  };
  auto is_wanted = [&](const std::string& name) {
    return is_chosen(name) || name == metadata::offsets_topic_name || name == metadata::schemas_topic_name;
  };
  auto stored = choose_snapshot(store, cluster, choices).and_then([&](cluster_snapshot&& snapshot) {
    return reader.find_partitions(std::move(snapshot), is_wanted);
  });
  if (!stored)
    return fail(std::move(stored));
  std::set<std::string> none;
  auto damaged =
      reader.load_states(*stored).and_then([&] { return fall_back_to_originals(reader, *stored); }).and_then([&] {
        return check_backups(reader, *stored, intact ? *intact : none);
      });
  auto schemas = damaged.and_then([&](const auto&) { return read_source_schemas(reader, *stored); });
  if (!is_chosen(metadata::schemas_topic_name))
    stored->topics.erase(std::string{metadata::schemas_topic_name});
  auto groups = schemas.and_then([&](const auto&) { return replay_offsets_topic(reader, *stored); });
  if (!groups)
    return fail(std::move(groups));
  auto scan = [&](const stored_partition& partition, offset from, const batch_callback& visit) {
    return reader.for_each_committed(partition, from, partition.state.end, visit);
  };
  if (auto dropped = drop_repeated_forwards(*stored, *groups, scan); !dropped)
    return fail(std::move(dropped));
  auto has_records = [&](const stored_partition& partition, offset from, offset end) {
    auto is_found = false;
    auto note = [&](const record::batch_view&) {
      is_found = true;
      return result<void>{};
    };
    return reader.for_each_committed(partition, from, end, note).transform([&] { return is_found; });
  };
  return align_changelogs(*stored, *groups, has_records).transform([&](std::set<std::string>&& unaligned) {
    return restore_source{std::move(*stored), std::move(*groups), std::move(unaligned), std::move(*damaged),
                          std::move(*schemas)};
  });
}

} // namespace troupe::operations
