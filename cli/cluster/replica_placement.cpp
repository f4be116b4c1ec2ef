#include "cli/cluster/replica_placement.hpp"

#include "cli/common/json_line.hpp"
#include "cli/common/node_list_text.hpp"
#include "cli/common/text_table.hpp"
#include "runtime/wire/partition_reassignments.hpp"

#include <algorithm>

namespace troupe::command {

namespace {

bool contains(const std::vector<std::int32_t>& brokers, std::int32_t broker) {
  return std::find(brokers.begin(), brokers.end(), broker) != brokers.end();
}

struct share {
  int replicas = 0;
  int leads = 0;
};

std::map<std::int32_t, share> shares(const placement& all, std::vector<std::int32_t> placed_partition::*when) {
  std::map<std::int32_t, share> found;
  for (auto& one : all) {
    auto& replicas = one.*when;
    for (auto broker : replicas)
      ++found[broker].replicas;
    if (!replicas.empty())
      ++found[replicas.front()].leads;
  }
  return found;
}

std::string change(int from, int into) {
  return std::to_string(from) + (from == into ? "" : " -> " + std::to_string(into));
}

} // namespace

result<copies_under_way> look_at_copies(kafka_client& client) {
  auto answer =
      client.call_any<wire::list_partition_reassignments_response>(wire::list_partition_reassignments_request{});
  if (!answer)
    return fail(std::move(answer));
  if (answer->error_code != 0)
    return fail(errc::invalid_request, describe(answer->error_code, answer->error_message));
  copies_under_way found;
  for (auto& topic : answer->topics)
    for (auto& partition : topic.partitions) {
      std::erase_if(partition.replicas, [&](auto broker) { return contains(partition.removing_replicas, broker); });
      found[{topic.name, partition.partition_index}] = std::move(partition.replicas);
    }
  return found;
}

result<placement> look_at_replicas(kafka_client& client, const std::vector<std::string>& topics) {
  auto there = client.topics();
  if (!there)
    return fail(std::move(there));
  for (auto& name : topics)
    if (std::none_of(there->begin(), there->end(), [&](auto& topic) { return topic.name == name; }))
      return fail(errc::unknown_topic_or_partition, "there is no topic '" + name + "'");
  auto copies = look_at_copies(client);
  if (!copies)
    return fail(std::move(copies));
  placement all;
  for (auto& topic : *there) {
    if (!topics.empty() && std::find(topics.begin(), topics.end(), topic.name) == topics.end())
      continue;
    for (auto& partition : topic.partitions) {
      auto going = copies->find({topic.name, partition.partition.value()});
      all.push_back({topic.name, partition.partition, going == copies->end() ? partition.replicas : going->second, {}});
    }
  }
  return all;
}

result<std::size_t> count_unfinished(kafka_client& client, const placement& all) {
  auto copies = look_at_copies(client);
  if (!copies)
    return fail(std::move(copies));
  auto left = std::count_if(all.begin(), all.end(), [&](auto& one) {
    return copies->contains({one.topic, one.partition.value()});
  });
  if (left > 0)
    return static_cast<std::size_t>(left);
  auto there = look_at_replicas(client, {});
  if (!there)
    return fail(std::move(there));
  copies_under_way now;
  for (auto& one : *there)
    now[{one.topic, one.partition.value()}] = std::move(one.before);
  left = std::count_if(all.begin(), all.end(), [&](auto& one) {
    auto found = now.find({one.topic, one.partition.value()});
    return found != now.end() && found->second != one.after;
  });
  return static_cast<std::size_t>(left);
}

bool has_replicas(const placement& all, std::int32_t broker) {
  return std::any_of(all.begin(), all.end(), [broker](auto& one) { return contains(one.before, broker); });
}

result<std::vector<std::string>> begin_copies(kafka_client& client, placement& all) {
  wire::alter_partition_reassignments_request request;
  request.timeout_ms = client.options().wire_timeout_ms();
  for (auto& one : all) {
    if (!one.changes())
      continue;
    if (request.topics.empty() || request.topics.back().name != one.topic)
      request.topics.push_back({one.topic, {}});
    request.topics.back().partitions.push_back({one.partition.value(), one.after});
  }
  std::vector<std::string> refused;
  if (request.topics.empty())
    return refused;
  auto answer = client.call_any<wire::alter_partition_reassignments_response>(request);
  if (!answer)
    return fail(std::move(answer));
  if (answer->error_code != 0)
    return fail(errc::invalid_request, describe(answer->error_code, answer->error_message));
  for (auto& topic : answer->responses)
    for (auto& partition : topic.partitions)
      if (partition.error_code != 0) {
        refused.push_back(topic.name + "-" + std::to_string(partition.partition_index) + ": "
                          + describe(partition.error_code, partition.error_message));
        std::erase_if(all, [&](auto& one) {
          return one.topic == topic.name && one.partition.value() == partition.partition_index;
        });
      }
  return refused;
}

std::string moves_as_text(const placement& all) {
  text_table table;
  for (auto& one : all)
    if (one.changes())
      table.row({one.topic + "-" + std::to_string(one.partition.value()), node_list_text(one.before), "->",
                 node_list_text(one.after)});
  return table.str();
}

std::string moves_as_json(const placement& all) {
  std::string lines;
  for (auto& one : all) {
    if (!one.changes())
      continue;
    json_line line;
    line.text("topic", one.topic).number("partition", one.partition.value());
    lines += line.numbers("before", one.before).numbers("replicas", one.after).str() + '\n';
  }
  return lines;
}

std::string shares_as_text(const placement& all) {
  auto before = shares(all, &placed_partition::before);
  auto after = shares(all, &placed_partition::after);
  for (auto& [broker, has] : after)
    before.try_emplace(broker);
  text_table table;
  table.row({"broker", "replicas", "preferred leader of"});
  for (auto& [broker, had] : before) {
    auto& has = after[broker];
    table.row({std::to_string(broker), change(had.replicas, has.replicas), change(had.leads, has.leads)});
  }
  return table.str();
}

} // namespace troupe::command
