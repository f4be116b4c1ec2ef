#include "actors/operations/restore/restore_losses.hpp"

#include "actors/operations/restore/topic_planning.hpp"
#include "runtime/metadata/link_state.hpp"
#include "runtime/metadata/security_image.hpp"
#include "runtime/metadata/topic_name.hpp"

#include <cstring>

namespace troupe::operations {

namespace {

/// " NAME=VALUE", quoted for a shell.
std::string shell_option(std::string_view name, std::string_view value) {
  auto is_plain = [](unsigned char c) { return std::isalnum(c) != 0 || std::strchr("-_.,:/=@", c) != nullptr; };
  auto text = ' ' + std::string{name} + '=';
  if (!value.empty() && std::ranges::all_of(value, is_plain))
    return text.append(value);
  text += '\'';
  for (auto c : value)
    text += c == '\'' ? "'\\''" : std::string(1, c);
  return text + '\'';
}

std::string link_create_command(const metadata::cluster_link& link) {
  const auto& set = link.settings;
  const metadata::link_settings usual;
  auto text = "troupe link create " + link.name + shell_option("--source", set.source);
  auto add = [&](std::string_view name, const std::vector<std::string>& patterns, bool is_needed = true) {
    for (const auto& pattern : patterns)
      text += is_needed ? shell_option(name, pattern) : "";
  };
  add("--source-config", {set.source_config}, !set.source_config.empty());
  add("--topics", set.topics, set.topics != usual.topics);
  add("--exclude-topics", set.excluded_topics);
  add("--groups", set.groups, set.groups != usual.groups);
  add("--exclude-groups", set.excluded_groups);
  add("--acls", set.acl_principals);
  add("--rate-limit", {std::to_string(set.bytes_per_second)}, set.bytes_per_second > 0);
  add("--replicas", {std::to_string(set.replication_factor)}, set.replication_factor > 0);
  add("--sync-interval", {std::to_string(set.sync_interval_ms) + "ms"}, set.sync_interval_ms != usual.sync_interval_ms);
  return text + (set.groups.empty() ? " --no-groups" : "") + (set.keeps_deleted ? " --keep-deleted" : "");
}

void note_lost_link(const metadata::cluster_link& link, restore_plan& plan) {
  std::string mirrors;
  for (const auto& topic : plan.topics)
    if (const auto* mirror = plan.snapshot.image->mirror_of(topic.source_id);
        mirror && mirror->link == link.name && topic.is_restored())
      mirrors += ' ' + topic.name;
  auto text = "link '" + link.name + "' is not restored";
  if (!mirrors.empty())
    text += ", so its mirrors become ordinary topics that clients can write to";
  if (!plan.choices.is_whole_cluster()) {
    if (!mirrors.empty())
      plan.notes.push_back(text + ":" + mirrors);
    return;
  }
  if (!mirrors.empty())
    text += "; to mirror them again, which loses the records that " + link.settings.source
            + " no longer has, first run `troupe topic delete" + mirrors + '`';
  if ((mirrors + ' ').find(" _schemas ") != std::string::npos)
    text += " while the nodes run without schema_registry_listener";
  plan.notes.push_back(text + (link.is_promoted ? "; it was promoted, and" : ";") + " `" + link_create_command(link)
                       + "` creates the link again");
}

void note_lost_users(const metadata::security_image& security, restore_plan& plan) {
  if (security.users().size() > 0)
    return;
  std::set<std::string> named;
  for (const auto& acl : security.find_acls({}))
    if (acl.principal != "User:*" && acl.principal != "User:ANONYMOUS")
      named.insert(acl.principal);
  plan.notes.push_back(
      "no SCRAM user is restored, since a snapshot has them only with remote_backup_users = true: "
      "create any that the source had with `troupe user create NAME --generate`"
      + (named.empty() ? "" : "; its ACLs name " + some_names(plan.choices, {named.begin(), named.end()})));
}

void note_lost_broker_settings(const metadata::metadata_image& image, restore_plan& plan) {
  image.for_each_broker_config([&](node_id node, const metadata::config_overrides& configs) {
    std::string options;
    for (const auto& [key, value] : configs)
      if (node != metadata::every_broker || is_throttle_config(key))
        options += shell_option("--config", key + '=' + value);
    auto id = std::to_string(node.value());
    if (!options.empty() && node >= metadata::every_broker)
      plan.notes.push_back((node == metadata::every_broker
                                ? "the brokers' throttles are not restored: `troupe cluster config alter"
                                : "the configs that were set for broker " + id
                                      + " alone are not restored: `troupe cluster config alter --broker=" + id)
                           + options + "` sets them again");
  });
  image.for_each_broker([&](const metadata::broker& one) {
    if (auto id = std::to_string(one.node.value()); one.drained)
      plan.notes.push_back("broker " + id + " was drained, which is not restored: `troupe cluster drain " + id
                           + "` drains it again");
  });
}

void note_lost_placement(restore_plan& plan) {
  std::vector<std::string> placed;
  for (const auto& topic : plan.topics)
    if (const auto* known = plan.snapshot.image->find_topic(topic.source_id);
        known && topic.action == topic_action::create
        && (std::ranges::any_of(known->partitions, &metadata::partition::pinned)
            || std::ranges::any_of(known->configs, [](const auto& one) { return is_throttle_config(one.first); })))
      placed.push_back(topic.name);
  if (!placed.empty())
    plan.notes.push_back("these topics lose their manual replica assignments or their throttles: "
                         + some_names(plan.choices, placed));
}

/// Kafka Streams names its internal topics after its group.
void note_streams_state(restore_plan& plan) {
  std::set<std::string> groups;
  plan.snapshot.image->for_each_topic([&](const metadata::topic& topic) {
    const auto& name = topic.name;
    if (!name.ends_with("-changelog") && !name.ends_with("-repartition"))
      return;
    if (auto stem = name.substr(0, name.rfind('-')); !plan.snapshot.image->actors().contains(stem))
      for (auto dash = stem.find('-'); dash != std::string::npos; dash = stem.find('-', dash + 1))
        if (plan.groups.contains(stem.substr(0, dash)))
          groups.insert(stem.substr(0, dash));
  });
  for (const auto& group : groups)
    plan.notes.push_back("the state of Kafka Streams application '" + group
                         + "' may not match its offsets, so its results can be wrong: unless it was idle, run "
                           "`kafka-streams-application-reset` and delete its local state before you start it");
}

void note_forwarded_records(const backup& source, restore_plan& plan) {
  auto is_stored = [](const stored_partition& one) { return one.state.kind != metadata::tier_kind::none; };
  std::vector<std::string> forwarding;
  for (const auto& [name, configs] : plan.snapshot.image->actors()) {
    const auto topic = source.topics.find(metadata::repartition_topic(name));
    if (topic == source.topics.end())
      continue;
    if (std::ranges::any_of(topic->second.partitions, is_stored))
      forwarding.push_back(name);
    else
      plan.notes.push_back("actor '" + name + "' loses the records that were waiting in topic '" + topic->first
                           + "': if it had a backlog, `troupe actor reset " + name
                           + "` rebuilds its state from the inputs");
  }
  if (!forwarding.empty())
    plan.notes.push_back(
        "these actors can miss records that they forwarded between the last uploads of their "
        "offsets and of their repartition topics; `troupe actor reset` rebuilds the state from the inputs: "
        + some_names(plan.choices, forwarding));
}

} // namespace

void note_restore_losses(const backup& source, restore_plan& plan) {
  const auto& image = *plan.snapshot.image;
  for (const auto& [name, link] : image.links())
    note_lost_link(*link, plan);
  note_lost_placement(plan);
  note_streams_state(plan);
  if (!plan.choices.is_whole_cluster())
    return;
  note_lost_users(image.security(), plan);
  note_lost_broker_settings(image, plan);
  note_forwarded_records(source, plan);
  if (image.find_topic(metadata::transaction_topic_name))
    plan.notes.emplace_back("transactional ids are not restored: open transactions are lost, one that spans partitions "
                            "may come back in part, and transactional producers must be restarted");
  if (!source.unknown_folders.empty())
    plan.notes.push_back("these folders are of topics that the snapshot does not know, and are not restored: "
                         + some_names(plan.choices, source.unknown_folders));
}

} // namespace troupe::operations
