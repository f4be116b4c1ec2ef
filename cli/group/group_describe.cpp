// troupe group describe
#include "cli/common/json_line.hpp"
#include "cli/common/offsets.hpp"
#include "cli/common/text_table.hpp"
#include "cli/group/group_actions.hpp"
#include "cli/group/group_assignment.hpp"
#include "cli/group/group_client.hpp"
#include "runtime/base/text.hpp"

#include <algorithm>
#include <ostream>

namespace troupe::command {

namespace {

using group_member = wire::describe_groups_response::described_group_member;

/// A partition that the group has committed for or that a member reads, or a member that reads none.
struct group_row {
  std::string topic; // empty: none
  partition_id partition{-1};
  offset committed = no_offset;
  offset end = no_offset; // not known where the topic is gone
  const group_member* reader = nullptr;

  std::optional<std::int64_t> lag() const {
    return committed == no_offset || end == no_offset ? std::nullopt
                                                      : std::optional{std::max<std::int64_t>(end - committed, 0)};
  }
};

/// Everything that is shown of one group.
struct group_picture {
  group_description group;
  std::vector<group_row> rows;
};

/// The ends of the topics that the rows name.
void add_ends(kafka_client& client, std::vector<group_row>& rows) {
  offsets_by_topic ends;
  for (auto& row : rows) {
    if (row.topic.empty())
      continue;
    auto [known, is_new] = ends.try_emplace(row.topic);
    if (is_new)
      if (auto topic = client.topic(row.topic, false))
        if (auto found = list_offsets(client, *topic, latest_offset))
          known->second = std::move(*found);
    if (auto end = known->second.find(row.partition); end != known->second.end())
      row.end = end->second;
  }
}

result<group_picture> look_at(kafka_client& client, const std::string& name) {
  auto group = describe_group(client, name);
  if (!group)
    return fail(std::move(group));
  auto committed = committed_offsets(client, name);
  if (!committed)
    return fail(std::move(committed));
  group_picture seen{std::move(*group), {}};
  std::map<std::pair<std::string, partition_id>, group_row> by_partition;
  for (auto& [topic, offsets] : *committed)
    for (auto& [partition, at] : offsets)
      by_partition[{topic, partition}] = {topic, partition, at, no_offset, nullptr};
  std::vector<group_row> idle;
  for (auto& member : seen.group.about.members) {
    auto assigned = read_assignment(member.member_assignment.view()).value_or(partitions_by_topic{});
    if (assigned.empty())
      idle.push_back({{}, partition_id{-1}, no_offset, no_offset, &member});
    for (auto& [topic, partitions] : assigned)
      for (auto partition : partitions) {
        auto& row = by_partition[{topic, partition}];
        row.topic = topic;
        row.partition = partition;
        row.reader = &member;
      }
  }
  for (auto& [where, row] : by_partition)
    seen.rows.push_back(std::move(row));
  seen.rows.insert(seen.rows.end(), idle.begin(), idle.end());
  add_ends(client, seen.rows);
  return seen;
}

std::string number_or_dash(offset value) { return value == no_offset ? "-" : std::to_string(value.value()); }

std::string to_text(const group_picture& seen) {
  auto& about = seen.group.about;
  auto text = about.group_id + "  " + about.group_state + "  members " + std::to_string(about.members.size());
  if (!about.protocol_data.empty())
    text += "  assigned by " + about.protocol_data;
  text = printable(text) + "  coordinator " + std::to_string(seen.group.coordinator) + '\n';
  text_table table;
  table.row({"TOPIC", "PARTITION", "COMMITTED", "END", "LAG", "MEMBER", "HOST", "CLIENT"});
  for (auto& row : seen.rows) {
    auto lag = row.lag();
    table.row({row.topic.empty() ? "-" : row.topic, row.topic.empty() ? "-" : std::to_string(row.partition.value()),
               number_or_dash(row.committed), number_or_dash(row.end), lag ? std::to_string(*lag) : "-",
               row.reader ? row.reader->member_id : "-", row.reader ? row.reader->client_host : "-",
               row.reader ? row.reader->client_id : "-"});
  }
  return seen.rows.empty() ? text : text + table.str("  ");
}

std::string to_json(const group_row& row) {
  json_line line;
  line.text("topic", row.topic).number("partition", row.partition.value());
  if (row.committed != no_offset)
    line.number("committed_offset", row.committed.value());
  if (row.end != no_offset)
    line.number("end_offset", row.end.value());
  if (auto lag = row.lag())
    line.number("lag", *lag);
  if (row.reader)
    line.text("member", row.reader->member_id);
  return line.str();
}

std::string to_json(const group_picture& seen) {
  auto& about = seen.group.about;
  std::vector<std::string> members;
  for (auto& member : about.members) {
    json_line line;
    line.text("member", member.member_id).text("client", member.client_id).text("host", member.client_host);
    if (member.group_instance_id)
      line.text("instance", *member.group_instance_id);
    members.push_back(line.str());
  }
  std::vector<std::string> partitions;
  for (auto& row : seen.rows)
    if (!row.topic.empty())
      partitions.push_back(to_json(row));
  json_line line;
  line.text("group", about.group_id).text("state", about.group_state).text("protocol", about.protocol_data);
  line.number("coordinator", seen.group.coordinator).raw("members", to_json_array(members));
  return line.raw("partitions", to_json_array(partitions)).str();
}

} // namespace

int describe_groups(const group_arguments& arguments, const streams& to, kafka_client& client) {
  auto names = arguments.groups;
  if (names.empty()) {
    auto all = list_groups(client);
    if (!all)
      return report(to, all.error());
    for (auto& group : *all)
      names.push_back(group.group_id);
  }
  int code = exit_done;
  for (auto& name : names) {
    auto seen = look_at(client, name);
    if (!seen)
      code = report(to, seen.error());
    else
      to.out << (arguments.is_json ? to_json(*seen) + '\n' : to_text(*seen));
  }
  return code;
}

} // namespace troupe::command
