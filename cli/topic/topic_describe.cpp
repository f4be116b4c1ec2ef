// troupe topic describe
#include "actors/admin_client/link_admin.hpp"
#include "actors/admin_client/tier_admin.hpp"
#include "actors/operations/waiting_partitions.hpp"
#include "cli/common/json.hpp"
#include "cli/common/node_list_text.hpp"
#include "cli/common/offsets.hpp"
#include "cli/common/text_table.hpp"
#include "cli/topic/topic_actions.hpp"
#include "cli/topic/topic_settings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/metadata/configs/config_option.hpp"

#include <algorithm>
#include <ostream>

namespace troupe::command {

namespace {

using offset_map = std::map<partition_id, offset>;

constexpr std::int64_t leaders_come_within_ms = 1'000;
constexpr std::int64_t replicas_return_within_ms = 3'000;

/// Everything that is shown of one topic.
struct topic_description {
  topic_info topic;
  offset_map first; ///< of partitions that have a leader
  offset_map end;   ///< of those whose leader knows the high watermark
  /// Nothing: the node does not tell.
  std::optional<std::vector<admin_client::config_entry>> options;
  std::vector<admin_requests::tier_partition> tiers; ///< empty unless the topic is tiered and the node tells
  std::optional<wire::described_mirror> mirror;      ///< nothing if the topic is writable, or the node does not tell
  std::map<partition_id, std::string> waiting;       ///< why partitions have no leader
};

const admin_requests::tier_partition* tier_of(partition_id partition, const topic_description& about) {
  auto found = std::ranges::find(about.tiers, partition.value(), &admin_requests::tier_partition::partition_index);
  return found != about.tiers.end() && found->has_report ? &*found : nullptr;
}

json partition_as_json(const partition_info& partition, const topic_description& about) {
  auto number = partition.partition;
  json line{{"partition", number.value()},
            {"leader", partition.leader},
            {"leader_epoch", partition.leader_epoch},
            {"replicas", partition.replicas},
            {"in_sync", partition.in_sync}};
  if (about.end.contains(number))
    line.update({{"first_offset", about.first.at(number).value()}, {"end_offset", about.end.at(number).value()}});
  if (about.waiting.contains(number))
    line["waiting"] = about.waiting.at(number);
  if (const auto* tier = tier_of(number, about))
    line.update({{"local_start", tier->local_start_offset}, {"tiered_end", tier->state.end_offset}});
  return line;
}

json topic_as_json(const topic_description& about) {
  json line{{"topic", about.topic.name}, {"id", about.topic.id.to_string()}, {"internal", about.topic.is_internal}};
  line["partitions"] = json_array(about.topic.partitions, [&](auto& one) { return partition_as_json(one, about); });
  if (about.mirror)
    line["mirror"] = {{"link", about.mirror->link}, {"source_cluster_id", about.mirror->source_cluster_id}};
  if (about.options)
    line["options"] = json_array(*about.options, config_as_json);
  return line;
}

/// With everything, or only what was set for this topic.
std::string options_text(const std::vector<admin_client::config_entry>& options, bool all) {
  text_table table;
  for (auto& option : options) {
    auto source = source_name(static_cast<std::int8_t>(option.source));
    if (!all && source != "topic")
      continue;
    auto value = option.value.value_or("");
    auto remark = source == "topic" ? std::string{"set for this topic"} : "from: " + std::string{source};
    if (const auto& other = option.inherited; source == "topic" && other)
      remark += ", otherwise " + *other + unit_remark(option.name, *other);
    table.row({"option " + option.name, value + unit_remark(option.name, value), remark});
  }
  return table.str("  ");
}

std::string offsets_text(partition_id of, const topic_description& about) {
  if (!about.first.contains(of))
    return "unknown (no leader)";
  if (!about.end.contains(of))
    return std::to_string(about.first.at(of).value()) + " to unknown (below min.insync.replicas)";
  return std::to_string(about.first.at(of).value()) + " to " + std::to_string(about.end.at(of).value());
}

std::string tiered_offsets_text(const admin_requests::tier_partition* tier) {
  return tier ? "  local from " + std::to_string(tier->local_start_offset) + "  tiered to "
                    + std::to_string(tier->state.end_offset)
              : "";
}

std::string to_text(const topic_description& about, bool with_all_options) {
  auto& topic = about.topic;
  auto text =
      topic.name + "  id " + topic.id.to_string() + "  partitions " + std::to_string(topic.partitions.size()) + '\n';
  if (about.mirror)
    text += "  read-only mirror of cluster link " + printable(about.mirror->link) + '\n';
  for (auto& partition : topic.partitions)
    text += "  partition " + std::to_string(partition.partition.value()) + "  leader "
            + std::to_string(partition.leader) + " (epoch " + std::to_string(partition.leader_epoch) + ")  replicas "
            + node_list_text(partition.replicas) + "  in sync " + node_list_text(partition.in_sync) + "  offsets "
            + offsets_text(partition.partition, about) + tiered_offsets_text(tier_of(partition.partition, about))
            + '\n';
  for (const auto& [partition, reason] : about.waiting)
    text += "  partition " + std::to_string(partition.value()) + ' ' + reason + '\n';
  if (about.options)
    text += options_text(*about.options, with_all_options);
  return text;
}

/// With all of its leaders, if they come within a moment.
result<topic_info> look_at_leaders(admin_client& client, const std::string& name) {
  auto topic = client.describe_topic(name);
  if (!topic || std::ranges::count(topic->partitions, -1, &partition_info::leader) == 0)
    return topic;
  return admin_client{client.access(), {.timeout_ms = leaders_come_within_ms}}.await_topic(name).value_or(*topic);
}

/// Leaves out the partitions below min.insync.replicas if one has a new leader, which cannot tell until replicas
/// return.
result<offset_map> look_at_ends(admin_client& client, const topic_info& topic,
                                const std::vector<admin_client::config_entry>& options) {
  auto enough = topic;
  auto lacking = std::erase_if(enough.partitions, [&](const partition_info& partition) {
    return partition.in_sync.size() < operations::required_in_sync(options, partition.replicas.size());
  });
  if (lacking == 0)
    return client.list_offsets(topic, admin_client::latest);
  auto all = admin_client{client.access(), {.timeout_ms = replicas_return_within_ms}}.list_offsets(
      topic, admin_client::latest);
  if (all)
    return all;
  auto is_unknown = all.error().detail.find(wire::name(wire::error_code::offset_not_available)) != std::string::npos;
  return client.list_offsets(is_unknown ? enough : topic, admin_client::latest);
}

/// Asks a leader, which has just responded and knows the topic.
std::optional<wire::described_mirror> look_at_mirror(admin_client& client, const topic_info& topic) {
  auto led = std::ranges::find_if(topic.partitions, [](const partition_info& one) { return one.leader >= 0; });
  auto response = client.call_broker<wire::describe_links_response>(
      led == topic.partitions.end() ? admin_client::any_broker : led->leader,
      wire::describe_links_request{{}, std::vector{topic.name}});
  if (!response || response->topics.empty()
      || response->topics.front().state == static_cast<std::int8_t>(metadata::mirror_state::promoted))
    return std::nullopt;
  return response->topics.front();
}

result<topic_description> look_at(admin_client& client, const std::string& name, bool needs_options) {
  topic_description about;
  auto topic = look_at_leaders(client, name);
  if (!topic)
    return fail(std::move(topic));
  about.topic = *topic;
  if (std::erase_if(topic->partitions, [](auto& p) { return p.leader < 0; }) > 0)
    about.waiting = operations::explain_waiting(client, name);
  auto first = client.list_offsets(*topic, admin_client::earliest);
  if (!first)
    return fail(std::move(first));
  about.first = std::move(*first);
  auto options = client.describe_configs({.name = name}, needs_options);
  if (options)
    about.options = std::move(*options);
  else if (needs_options
           || (options.error() != errc::unsupported_version && options.error() != errc::permission_denied))
    return fail(std::move(options));
  auto end = look_at_ends(client, *topic, about.options.value_or(std::vector<admin_client::config_entry>{}));
  if (!end)
    return fail(std::move(end));
  about.end = std::move(*end);
  auto is_tiering = [](const auto& one) {
    return one.name == "remote.storage.enable" && metadata::to_flag(one.value.value_or(""));
  };
  if (about.options && std::ranges::any_of(*about.options, is_tiering))
    if (auto tiers = admin_requests::describe_tiers(client, std::vector{name}))
      about.tiers = std::move(tiers->topics[name].partitions);
  about.mirror = look_at_mirror(client, about.topic);
  return about;
}

} // namespace

int describe_topics(const topic_arguments& arguments, const streams& to, admin_client& client) {
  auto names = chosen_topics(arguments, client);
  if (!names)
    return report(to, names.error());
  int code = exit_done;
  for (auto& name : *names) {
    auto about = look_at(client, name, arguments.with_options);
    if (!about)
      code = report(to, about.error());
    else
      to.out << (arguments.is_json ? to_line(topic_as_json(*about)) : to_text(*about, arguments.with_options));
  }
  return code;
}

} // namespace troupe::command
