#include "cli/cluster/replica_placement.hpp"

#include "actors/admin_client/placement_admin.hpp"
#include "actors/admin_client/poll_timer.hpp"
#include "actors/operations/permission_check.hpp"
#include "cli/common/interruption.hpp"
#include "cli/common/json.hpp"
#include "cli/common/node_list_text.hpp"
#include "cli/common/progress.hpp"
#include "cli/common/text_table.hpp"

#include <algorithm>
#include <ostream>

namespace troupe::command {

namespace {

bool contains(const std::vector<std::int32_t>& brokers, std::int32_t broker) {
  return std::find(brokers.begin(), brokers.end(), broker) != brokers.end();
}

struct broker_share {
  int replicas = 0;
  int leads = 0;
};

std::map<std::int32_t, broker_share> shares(const placement& all, std::vector<std::int32_t> placed_partition::*when) {
  std::map<std::int32_t, broker_share> found;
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

result<placement> look_at_replicas(admin_client& client, const std::vector<std::string>& topics) {
  auto there = admin_requests::list_established_replicas(client);
  if (!there)
    return fail(std::move(there));
  for (auto& name : topics)
    if (std::none_of(there->begin(), there->end(), [&](auto& topic) { return topic.name == name; }))
      return operations::is_hidden_topic(client, name)
                 ? fail(errc::permission_denied, "permission denied: this needs Describe on the topic '" + name + "'")
                 : fail(errc::unknown_topic_or_partition, "there is no topic '" + name + "'");
  auto copies = client.list_reassignments();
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

result<std::size_t> count_unfinished(admin_client& client, const placement& all) {
  auto copies = client.list_reassignments();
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
    return one.changes() && found != now.end() && found->second != one.after;
  });
  return static_cast<std::size_t>(left);
}

bool has_replicas(const placement& all, std::int32_t broker) {
  return std::any_of(all.begin(), all.end(), [broker](auto& one) { return contains(one.before, broker); });
}

result<std::vector<std::string>> begin_copies(admin_client& client, placement& all) {
  admin_client::reassignments targets;
  for (auto& one : all)
    if (one.changes())
      targets[{one.topic, one.partition.value()}] = one.after;
  auto started = admin_requests::move_replicas(client, targets);
  if (!started)
    return fail(std::move(started));
  std::vector<std::string> refused;
  for (auto& move : *started)
    if (!move.ok()) {
      refused.push_back(move.name + "-" + std::to_string(move.partition.value()) + ": "
                        + move.to_result().error().detail);
      std::erase_if(all, [&](auto& one) { return one.topic == move.name && one.partition == move.partition; });
    }
  return refused;
}

result<void> wait_for_copies(admin_client& client, const placement& all, std::int64_t give_up_ms, progress& shown) {
  constexpr std::int64_t look_again_ms = 200;
  interruption interrupted;
  auto fewest = all.size() + 1;
  for (poll_timer stalled{&client, give_up_ms};; stalled.pause(look_again_ms)) {
    auto left = count_unfinished(client, all);
    if (!left && (interrupted.has_come() || stalled.has_expired()))
      return fail(std::move(left));
    if (!left) { // a node that has died: others answer next time
      shown.show([&] { return operations::sentence_of(left.error()); });
      continue;
    }
    if (*left == 0)
      return {};
    if (*left < fewest) {
      fewest = *left;
      stalled.restart();
    }
    if (interrupted.has_come() || stalled.has_expired())
      return fail(errc::timed_out, "partitions still being reassigned: " + operations::with_commas(*left)
                                       + "; the reassignment continues in the background");
    shown.show([&] { return "partitions still being reassigned: " + operations::with_commas(*left); });
  }
}

int report_partitions(const streams& to, const result<admin_client::outcomes>& all, bool is_json,
                      std::string_view done) {
  if (!all)
    return report(to, all.error());
  for (const auto& one : *all) {
    json line{{"topic", one.name}, {"partition", one.partition.value()}, {"ok", one.ok()}};
    if (!one.ok())
      line.update({{"error", wire::name(one.code)}, {"message", one.message}});
    auto name = one.name + "-" + std::to_string(one.partition.value()) + ": ";
    if (is_json)
      to.out << to_line(line);
    else if (one.ok())
      to.out << name << done << '\n';
    else
      report(to, name + one.to_result().error().detail);
  }
  return std::ranges::all_of(*all, &admin_client::outcome::ok) ? exit_done : exit_failed;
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
  for (auto& one : all)
    if (one.changes())
      lines += to_line({{"topic", one.topic},
                        {"partition", one.partition.value()},
                        {"before", one.before},
                        {"replicas", one.after}});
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
