// kafka-topics
#include "actors/operations/topic_changes.hpp"
#include "cli/kafka_tools/kafka_tools.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"

#include <ostream>

#include <re2/re2.h>

namespace troupe::command {

namespace {

result<void> create_tool_topic(const tool_call& call, admin_client& admin, const streams& to) {
  const auto name = call.text("--topic");
  auto created = admin.create_topic({name, static_cast<std::int32_t>(call.number("--partitions", -1)),
                                     static_cast<std::int16_t>(std::clamp<std::int64_t>(
                                         call.number("--replication-factor", -1), INT16_MIN, INT16_MAX)),
                                     call.pairs("--config", "*")});
  if (created)
    to.out << "Created topic " << name << ".\n";
  else if (created.error() == errc::topic_already_exists)
    return call.has("--if-not-exists") ? result<void>{}
                                       : fail(errc::topic_already_exists, "Topic '" + name + "' already exists.");
  return created;
}

/// --topic is a regular expression, in which a comma stands for '|'.
result<std::vector<topic_info>> tool_topics(const tool_call& call, admin_client& admin) {
  const auto given = call.has("--delete") || call.has("--alter") ? call.text("--topic") : call.text("--topic", ".*");
  auto pattern = given;
  std::ranges::replace(pattern, ',', '|');
  const RE2 wanted{pattern, RE2::Quiet};
  if (!wanted.ok())
    return fail(errc::invalid_argument, given + " is an invalid regex.");
  auto topics = admin.list_topics();
  if (!topics)
    return topics;
  std::erase_if(*topics, [&](const topic_info& one) {
    return !RE2::FullMatch(one.name, wanted) || (one.is_internal && call.has("--exclude-internal"));
  });
  if (topics->empty() && call.has("--topic") && !call.has("--list") && !call.has("--if-exists"))
    return fail(errc::not_found, "Topic '" + given + "' does not exist as expected");
  return topics;
}

result<void> describe_tool_topic(const topic_info& topic, admin_client& admin, const streams& to) {
  auto configs = admin.describe_configs({.name = topic.name});
  if (!configs)
    return fail(std::move(configs));
  std::erase_if(*configs, [](const auto& one) { return one.source == admin_client::config_source::built_in; });
  auto ids = [](const admin_client::broker_ids& all) {
    return strings::join(all, ",", [](auto id) { return std::to_string(id); });
  };
  to.out << "Topic: " << topic.name << "\tTopicId: " << topic.id.to_string()
         << "\tPartitionCount: " << topic.partitions.size()
         << "\tReplicationFactor: " << (topic.partitions.empty() ? 0 : topic.partitions.front().replicas.size())
         << "\tConfigs: "
         << printable(strings::join(*configs, ",",
                                    [](const auto& one) { return one.name + '=' + one.value.value_or("null"); }))
         << '\n';
  for (const auto& one : topic.partitions)
    to.out << "\tTopic: " << topic.name << "\tPartition: " << one.partition.value()
           << "\tLeader: " << (one.leader < 0 ? "none" : std::to_string(one.leader))
           << "\tReplicas: " << ids(one.replicas) << "\tIsr: " << ids(one.in_sync) << "\tElr: N/A\tLastKnownElr: N/A\n";
  return {};
}

result<void> act_on_topic(const tool_call& call, const topic_info& topic, admin_client& admin, const streams& to) {
  if (call.has("--describe"))
    return describe_tool_topic(topic, admin, to);
  if (call.has("--delete"))
    return admin.delete_topic(topic.name);
  if (call.has("--alter")) {
    const auto count = static_cast<std::int32_t>(call.number("--partitions", 0));
    for (const auto& warning : operations::partition_discards(admin, topic.name, count))
      to.err << "warning: " << printable(warning) << '\n';
    return operations::add_partitions(admin, topic.name, count, false).and_then(&admin_client::outcome::to_result);
  }
  to.out << topic.name << '\n';
  return {};
}

result<void> act_on_topics(const tool_call& call, admin_client& admin, const streams& to) {
  auto topics = tool_topics(call, admin);
  if (!topics)
    return fail(std::move(topics));
  for (const auto& topic : *topics)
    if (auto done = act_on_topic(call, topic, admin, to); !done)
      return done;
  if (topics->empty() && call.has("--list"))
    to.out << '\n';
  return {};
}

} // namespace

result<void> run_topics_tool(const tool_call& call, session& connected, const streams& to) {
  const std::array actions{"--list", "--describe", "--create", "--alter", "--delete"};
  if (std::ranges::count_if(actions, [&](const char* one) { return call.has(one); }) != 1)
    throw std::invalid_argument{"Command must include exactly one action: " + strings::join(actions, ", ")};
  if (!call.has("--create")
      && (call.has("--config") || call.has("--replication-factor") || call.has("--partitions") != call.has("--alter")))
    throw std::invalid_argument{
        "--config and --replication-factor need --create, and --partitions goes with --create or --alter"};
  auto done = (call.has("--create") ? create_tool_topic : act_on_topics)(call, connected.admin(), to);
  if (!done)
    to.out << "Error while executing topic command : " << printable(operations::sentence_of(done.error())) << '\n';
  return done;
}

} // namespace troupe::command
