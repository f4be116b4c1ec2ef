#include "cli/restore/restore_inputs.hpp"

#include "actors/admin_client/actor_admin.hpp"
#include "actors/admin_client/tier_admin.hpp"
#include "cli/restore/actor_state.hpp"
#include "cli/tier/backup_reader.hpp"
#include "cli/tier/parallel.hpp"
#include "runtime/metadata/topic_name.hpp"
#include "runtime/object_store/blocking_store.hpp"

#include <troupe/security_admin.hpp>

namespace troupe::command {

namespace {

constexpr std::size_t offsets_readers_max = 16;
constexpr std::int64_t marker_poll_ms = 100;

result<void> check_store_urls(admin_client& admin, const std::string& url) {
  auto advice = ": set object_store = \"" + url + "\" on every node and restart them";
  auto overview = describe_tiers(admin, std::vector<std::string>{});
  if (!overview && overview.error() == errc::invalid_config)
    return fail(errc::invalid_config, "the cluster has no object store, and reads restored records from one" + advice);
  if (!overview)
    return fail(std::move(overview));
  if (overview->stores.empty())
    return fail(errc::permission_denied, "a restore needs the Describe and Alter permissions on the cluster");
  for (const auto& [broker, own] : overview->stores)
    if (without_trailing_slash(own) != url)
      return fail(errc::invalid_config, "broker " + std::to_string(broker) + " has object_store " + own
                                            + ", and reads restored records only from there" + advice
                                            + ", or copy the source's folder into " + own);
  return {};
}

/// The same URL is another store on another endpoint or machine. A broker writes its marker as it starts.
result<void> check_store_markers(const opened_store& store, const std::string& cluster, std::int64_t timeout_ms) {
  for (auto deadline_ms = monotonic_ms() + timeout_ms;; sleep_ms(marker_poll_ms)) {
    auto markers = objects::blocking_store{*store.objects}.list(tier::brokers_folder(cluster));
    if (!markers || !markers->empty())
      return markers.map([](const auto&) {});
    if (monotonic_ms() >= deadline_ms)
      return fail(errc::invalid_config, "the brokers have written nothing to " + store.url
                                            + " as this command sees it: check that both use the same endpoint or "
                                              "file system, and `troupe tier status`");
  }
}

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
      return decode_group_records(batch).map([&](const auto& records) { replay_offsets(source, records, groups); });
    };
    const auto& one = partitions[index];
    replayed[index] =
        reader.for_each_committed(one, one.state.start, one.state.end, apply).map([&] { return std::move(groups); });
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

result<void> check_chosen_topics(const metadata::metadata_image& image, const restore_choices& choices) {
  for (const auto& name : choices.topics)
    if (!image.find_topic(name))
      return fail(errc::not_found, "the snapshot of cluster " + image.cluster_id() + " has no topic '" + name
                                       + "'; --dry-run without --topic lists its topics");
  return {};
}

} // namespace

result<restore_target> look_at_target(admin_client& admin, const admin_client::cluster_info& cluster,
                                      const opened_store& store) {
  auto actors = check_store_urls(admin, store.url)
                    .and_then([&] { return check_store_markers(store, cluster.id, admin.options().timeout_ms); })
                    .and_then([&] { return list_actors(admin); });
  if (!actors)
    return fail(std::move(actors));
  auto acls = security_admin{admin}.list_acls({metadata::acl_resource::cluster});
  if (!acls && acls.error() != errc::security_disabled)
    return fail(std::move(acls));
  return restore_target{cluster.id, cluster.brokers.size(), acls.has_value(), {}, std::move(*actors)};
}

result<std::string> restored_from(admin_client& admin, const std::string& topic) {
  return admin.describe_configs({.name = topic}).map([](const std::vector<admin_client::config_entry>& configs) {
    auto found = std::ranges::find(configs, restored_from_key, &admin_client::config_entry::name);
    return found == configs.end() ? "" : found->value.value_or("");
  });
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

result<restore_source> read_restore_source(objects::object_store& store, const std::string& cluster,
                                           const restore_choices& choices) {
  const backup_reader reader{store};
  auto is_wanted = [&](const std::string& name) {
    return choices.is_whole_cluster() || name == metadata::offsets_topic_name
           || std::ranges::count(choices.topics, name) > 0;
  };
  auto stored = reader.snapshot(cluster).and_then([&](cluster_snapshot&& snapshot) {
    return check_chosen_topics(*snapshot.image, choices).and_then([&] {
      return reader.find_partitions(std::move(snapshot), is_wanted);
    });
  });
  if (!stored)
    return fail(std::move(stored));
  auto groups = reader.load_states(*stored).and_then([&] { return replay_offsets_topic(reader, *stored); });
  if (!groups)
    return fail(std::move(groups));
  auto has_records = [&](const stored_partition& partition, offset from, offset end) {
    auto is_found = false;
    auto note = [&](const record::batch_view&) {
      is_found = true;
      return result<void>{};
    };
    return reader.for_each_committed(partition, from, end, note).map([&] { return is_found; });
  };
  return align_changelogs(*stored, *groups, has_records).map([&](std::set<std::string>&& unaligned) {
    return restore_source{std::move(*stored), std::move(*groups), std::move(unaligned)};
  });
}

} // namespace troupe::command
