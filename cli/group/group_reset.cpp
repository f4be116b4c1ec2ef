// troupe group reset-offsets
#include "cli/common/json_line.hpp"
#include "cli/common/offsets.hpp"
#include "cli/common/text_table.hpp"
#include "cli/group/group_actions.hpp"
#include "cli/group/group_client.hpp"

#include <algorithm>
#include <ostream>

namespace troupe::command {

namespace {

/// invalid_request: it has members, which keep their places to themselves.
result<void> check_without_members(kafka_client& client, const std::string& group) {
  auto found = describe_group(client, group);
  if (!found)
    return found.error() == errc::not_found ? result<void>{} : fail(std::move(found));
  if (auto count = found->about.members.size(); count > 0)
    return fail(errc::invalid_request, "group '" + group + "' has " + std::to_string(count) + " member"
                                           + (count == 1 ? ": stop it first" : "s: stop them first"));
  return {};
}

/// Within what there is: a group that stands outside would begin anew wherever its members' options say.
result<offsets_by_partition> new_offsets(kafka_client& client, const topic_info& topic, const start_point& where) {
  auto wanted = resolve_start(client, topic, where);
  if (!wanted || where.where != start_point::kind::at_offset)
    return wanted;
  auto first = list_offsets(client, topic, earliest_offset);
  auto end = first ? list_offsets(client, topic, latest_offset) : result<offsets_by_partition>{fail(std::move(first))};
  if (!end)
    return end;
  for (auto& [partition, at] : *wanted)
    at = std::clamp(at, first->at(partition), end->at(partition));
  return wanted;
}

result<offsets_by_topic> choose_offsets(kafka_client& client, const group_arguments& arguments,
                                        const offsets_by_topic& committed, const start_point& where) {
  auto names = arguments.topics;
  if (names.empty())
    for (auto& [topic, offsets] : committed)
      names.push_back(topic);
  if (names.empty())
    return fail(errc::not_found, "the group has no committed offsets: specify topics with --topic");
  offsets_by_topic chosen;
  for (auto& name : names) {
    auto topic = client.topic(name, false);
    if (!topic)
      return fail(std::move(topic));
    auto& only = arguments.only_partitions;
    std::erase_if(topic->partitions, [&](auto& p) {
      return !only.empty() && std::find(only.begin(), only.end(), p.partition.value()) == only.end();
    });
    if (topic->partitions.empty())
      return fail(errc::not_found, "topic '" + name + "' has none of these partitions");
    auto offsets = new_offsets(client, *topic, where);
    if (!offsets)
      return fail(std::move(offsets));
    chosen[name] = std::move(*offsets);
  }
  return chosen;
}

void show(const group_arguments& arguments, const streams& to, const std::string& group, const offsets_by_topic& before,
          const offsets_by_topic& after) {
  text_table table;
  table.row({"GROUP", "TOPIC", "PARTITION", "BEFORE", arguments.only_shows ? "WOULD BE" : "NOW"});
  for (auto& [topic, offsets] : after)
    for (auto& [partition, at] : offsets) {
      auto known = before.find(topic);
      auto old = known != before.end() && known->second.contains(partition) ? known->second.at(partition) : no_offset;
      if (!arguments.is_json) {
        table.row({group, topic, std::to_string(partition.value()),
                   old == no_offset ? "-" : std::to_string(old.value()), std::to_string(at.value())});
        continue;
      }
      json_line line;
      line.text("group", group).text("topic", topic).number("partition", partition.value());
      if (old != no_offset)
        line.number("before", old.value());
      to.out << line.number("offset", at.value()).boolean("changed", !arguments.only_shows).str() << '\n';
    }
  if (!arguments.is_json)
    to.out << table.str();
}

int reset_group(const group_arguments& arguments, const std::string& group, const start_point& where, const streams& to,
                kafka_client& client) {
  if (auto free = check_without_members(client, group); !free)
    return report(to, free.error());
  auto committed = committed_offsets(client, group);
  if (!committed)
    return report(to, committed.error());
  auto chosen = choose_offsets(client, arguments, *committed, where);
  if (!chosen)
    return report(to, chosen.error());
  if (!arguments.only_shows)
    if (auto done = commit_offsets(client, group, *chosen); !done)
      return report(to, done.error());
  show(arguments, to, group, *committed, *chosen);
  return exit_done;
}

} // namespace

int reset_offsets(const group_arguments& arguments, const streams& to, kafka_client& client) {
  auto where = parse_start(arguments.where);
  if (!where) {
    report(to, where.error());
    return exit_usage;
  }
  int code = exit_done;
  for (auto& group : arguments.groups)
    code = std::max(code, reset_group(arguments, group, *where, to, client));
  return code;
}

} // namespace troupe::command
