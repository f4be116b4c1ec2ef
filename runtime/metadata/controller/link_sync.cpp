// What the brokers of a cluster link report: the source's topics, configs and ACLs, and the progress of partitions.
#include "runtime/metadata/acl_scope.hpp"
#include "runtime/metadata/configs/config_value.hpp"
#include "runtime/metadata/configs/failed_jobs_topic.hpp"
#include "runtime/metadata/controller/config_control.hpp"
#include "runtime/metadata/controller/link_control.hpp"
#include "runtime/metadata/controller/topic_control.hpp"
#include "runtime/metadata/declarations.hpp"
#include "runtime/metadata/link_queries.hpp"
#include "runtime/metadata/namesakes.hpp"
#include "runtime/metadata/security_image.hpp"
#include "runtime/metadata/topic_owner.hpp"
#include "runtime/metadata/topic_traits.hpp"

#include <algorithm>

namespace troupe::metadata {

namespace {

std::vector<std::string> keys_to_manage(const cluster_link& link, const sync_link::topic& wanted) {
  std::vector<std::string> keys;
  for (const auto& [key, value] : wanted.configs)
    if (follows_config(link.settings, key))
      keys.push_back(key);
  return keys;
}

/// Whether the clients of a promoted topic depend on the ACL: it names that topic, or denies access to it.
bool guards_promoted_topic(const acl_binding& acl, const std::vector<topic_ptr>& topics) {
  return std::ranges::any_of(topics, [&](const topic_ptr& one) {
    return !one->is_mirror() && covers_topic(acl, one->name)
           && (acl.permission == acl_permission::deny || acl == for_topic(acl, one->name));
  });
}

/// For a mirror that is being promoted, and has the owner of its source. An actor of that name in this cluster gets it
/// only if it reads, as mirrors of the same cluster, all the topics whose records it may hold. A source must have such
/// an output instead. Otherwise the owner is retired.
std::vector<record> namesake_records(const metadata_image& image, const topic& promoted) {
  const auto owner = value_or_empty(promoted.configs, owner_key);
  const std::string name{owner.substr(0, owner.find('/'))};
  const auto* configs = is_current_owner(owner) ? image.actors().find(name) : nullptr;
  if (configs == nullptr || promoted.mirror->since != timestamp_ms{0}) // before a failback, it was this actor's
    return {};
  const auto has_same_source = [&](std::string_view topic_name) {
    const auto* used = image.find_topic(topic_name);
    return used != nullptr && used->mirror->source_cluster_id == promoted.mirror->source_cluster_id;
  };
  const auto listed = [&](std::string_view key) { return split_list(value_or_empty(*configs, key)); };
  auto read = listed("inputs");
  read.append_range(listed("tables"));
  const auto is_read = [&](std::string_view source) {
    return std::ranges::contains(read, source) && has_same_source(source);
  };
  if (may_own_copies(*role_of_owner(owner), copied_from(promoted), is_read)
      && std::ranges::any_of(read.empty() ? listed("outputs") : read, has_same_source))
    return {};
  return {topic_config_record{promoted.id, std::string{owner_key}, retired_owner_value(name, *role_of_owner(owner))}};
}

} // namespace

link_reply link_control::decide(const sync_link& what) {
  const auto* known = image().find_link(what.name);
  if (!known || known->source.cluster_id != what.source_cluster_id)
    return {{errc::not_found, "the cluster link was deleted"}};
  if (coordinator_of_link(image(), what.name) != what.node)
    return {{errc::not_coordinator, "another broker coordinates the link"}};
  const auto link = *known;
  link_reply answer;
  for (const auto& wanted : what.topics)
    if (auto wrong = link.is_active() ? sync_topic(link, wanted) : error{}; wrong != errc::none)
      answer.topics.emplace_back(wanted.name, std::move(wrong));
  for (const auto& id : what.promoted)
    if (auto t = image().share_topic(id);
        t && t->mirror->link == link.name && t->mirror->is_closing()
        && std::ranges::all_of(t->partitions, [](const partition& p) { return p.mirror->is_closed; })) {
      begin_epochs(*t);
      set_state(*t, mirror_state::promoted);
      add(namesake_records(image(), *t));
    }
  if (!what.acls || !link.is_active())
    return answer;
  if (what.acls->size() > link_acls_max || image().security().acl_count() + what.acls->size() > acls_max)
    answer.what = {errc::policy_violation, "a link copies at most " + std::to_string(link_acls_max) + " ACLs"};
  else
    sync_acls(link, *what.acls);
  return answer;
}

error link_control::sync_topic(const cluster_link& link, const sync_link::topic& wanted) {
  auto t = image().share_topic(image().find_topic(wanted.name) ? image().find_topic(wanted.name)->id : topic_id{});
  if (!t) {
    if (!traits_of(wanted.name).is_mirrored)
      return {errc::invalid_topic, "an internal topic cannot be a mirror"};
    new_topic fresh{wanted.name, wanted.partitions, link.settings.replication_factor, {}, {}};
    for (const auto& [key, value] : wanted.configs)
      fresh.configs.push_back({key, value});
    return create_mirror(fresh, {.link = link.name,
                                 .source_cluster_id = link.source.cluster_id,
                                 .source_topic = wanted.source_topic,
                                 .managed_configs = keys_to_manage(link, wanted)});
  }
  if (t->mirror->link != link.name || t->mirror->source_topic != wanted.source_topic || !is_copying(link, *t))
    return {};
  if (wanted.partitions > std::ssize(t->partitions))
    if (auto wrong = topic_control{into()}.extend_one({wanted.name, wanted.partitions, {}}); wrong != errc::none)
      return wrong;
  return sync_configs(link, *t, wanted);
}

error link_control::sync_configs(const cluster_link& link, const topic& t, const sync_link::topic& wanted) {
  auto mirror = *t.mirror;
  mirror.managed_configs = keys_to_manage(link, wanted);
  altered_resource change{resource_kind::topic, t.name, {}};
  for (const auto& [key, value] : wanted.configs)
    if (follows_config(link.settings, key))
      change.changes.push_back({key, config_operation::set, value});
  for (const auto& key : t.mirror->managed_configs)
    if (follows_config(link.settings, key) && std::ranges::count(mirror.managed_configs, key) == 0)
      change.changes.push_back({key, config_operation::remove, {}});
  auto wrong = config_control{into()}.alter_topic(change);
  if (wrong == errc::none && mirror != *t.mirror)
    add({topic_mirror_record{t.id, std::move(mirror)}});
  return wrong;
}

/// An ACL that existed before the link wanted it is never the link's to delete, nor is one that a file or an actor
/// owns, or that guards a promoted topic.
void link_control::sync_acls(cluster_link link, const std::vector<acl_binding>& wanted) {
  const std::set<acl_binding> all{wanted.begin(), wanted.end()};
  const auto topics = topics_of_link(image(), link.name);
  std::set<acl_binding> own;
  std::vector<record> records;
  for (const auto& acl : link.acls)
    if (all.contains(acl))
      own.insert(acl);
    else if (!image().declarations().find(declared_entry(acl)) && !guards_promoted_topic(acl, topics))
      records.emplace_back(acl_record{acl, false});
  for (const auto& acl : all)
    if (!has_acl(image(), acl)) {
      own.insert(acl);
      records.emplace_back(acl_record{acl, true});
    }
  if (records.empty() && own.size() == link.acls.size())
    return;
  link.acls.assign(own.begin(), own.end());
  records.emplace_back(link_record{std::move(link)});
  add(std::move(records));
}

link_reply link_control::decide(const commit_mirrors& what) {
  std::vector<record> records;
  std::set<topic_partition> changed;
  for (const auto& [id, partition, epoch, progress] : what.commits) {
    const auto* known = image().find_partition({id, partition});
    if (!known || !image().mirror_of(id) || known->leader != what.node || known->leader_epoch != epoch
        || progress.sequence != known->mirror->sequence + 1 || !changed.insert({id, partition}).second)
      continue;
    records.emplace_back(mirror_progress_record{id, partition, progress});
  }
  add(std::move(records));
  return {};
}

} // namespace troupe::metadata
