// troupe group describe
#include "actors/admin_client/share_failures.hpp"
#include "actors/operations/moment.hpp"
#include "actors/operations/number_text.hpp"
#include "cli/common/json.hpp"
#include "cli/common/offsets.hpp"
#include "cli/common/text_table.hpp"
#include "cli/group/group_actions.hpp"
#include "runtime/base/text.hpp"

#include <algorithm>
#include <ostream>

namespace troupe::command {

namespace {

using group_member = admin_client::group_member;

/// A partition of one of the group's topics, or a member that reads none.
struct group_row {
  std::string topic; // empty: none
  partition_id partition{-1};
  offset committed = no_offset;
  offset end = no_offset; // not known where the topic is gone or the leader does not respond
  std::vector<const group_member*> readers{};
  std::optional<std::int64_t> share_lag{}; // set in a share group, where `committed` is the start offset; -1: unknown
  bool is_gone = false;                    // the partition no longer exists
  bool is_unused = false;                  // the group has neither an offset nor a reader there

  /// Where a consumer would start there is up to its own settings.
  bool is_missing_from_lag() const { return !share_lag && committed == no_offset && end > offset{0}; }

  bool has_unknown_lag() const { return committed != no_offset && !is_gone && !lag(); }

  std::optional<std::int64_t> lag() const {
    if (share_lag)
      return *share_lag < 0 ? std::nullopt : share_lag;
    return committed == no_offset || end == no_offset ? std::nullopt
                                                      : std::optional{std::max<std::int64_t>(end - committed, 0)};
  }
};

/// Everything that is shown of one group.
struct group_picture {
  admin_client::group_info group;
  std::vector<group_row> rows;
  std::optional<share_failures> failures{};
};

/// Has every partition of the topic, with no_offset where the end is unknown.
result<admin_client::partition_offsets> known_ends(admin_client& client, const std::string& name) {
  return client.describe_topic(name).transform([&](const topic_info& topic) {
    auto led = topic;
    std::erase_if(led.partitions, [](const auto& one) { return one.leader < 0; });
    auto ends = client.list_offsets(led, admin_client::latest).value_or(admin_client::partition_offsets{});
    for (const auto& one : topic.partitions)
      ends.try_emplace(one.partition, no_offset);
    return ends;
  });
}

using rows_by_partition = std::map<std::pair<std::string, partition_id>, group_row>;

/// The ends of the topics that the rows name. A consumer group also gets a row for their other partitions.
void add_ends(admin_client& client, rows_by_partition& rows, bool is_share) {
  std::map<std::string, result<admin_client::partition_offsets>> by_topic;
  for (const auto& [where, row] : rows)
    if (!by_topic.contains(row.topic))
      by_topic.emplace(row.topic, known_ends(client, row.topic));
  for (const auto& [topic, ends] : by_topic)
    if (ends && !is_share)
      for (const auto& [partition, end] : *ends)
        rows.try_emplace({topic, partition}, group_row{.topic = topic, .partition = partition, .is_unused = true});
  for (auto& [where, row] : rows) {
    const auto& ends = by_topic.at(row.topic);
    row.is_gone = ends ? !ends->contains(row.partition) : ends.error() == errc::not_found;
    if (ends && !row.is_gone)
      row.end = ends->at(row.partition);
  }
}

result<group_picture> look_at(admin_client& client, const std::string& name) {
  auto group = client.describe_group(name);
  if (!group)
    return fail(std::move(group));
  auto committed = group->is_share() ? admin_client::topic_offsets{} : client.committed_offsets(name);
  auto shared = group->is_share() ? client.share_offsets(name) : admin_client::share_positions{};
  if (!committed || !shared)
    return std::unexpected{committed ? shared.error() : committed.error()};
  group_picture seen{std::move(*group), {}};
  rows_by_partition by_partition;
  for (auto& [topic, offsets] : *committed)
    for (auto& [partition, at] : offsets)
      by_partition[{topic, partition}] = {topic, partition, at};
  for (auto& [topic, positions] : *shared)
    for (auto& [partition, at] : positions)
      by_partition[{topic, partition}] = {topic, partition, at.start, no_offset, {}, at.lag};
  std::vector<group_row> idle;
  for (auto& member : seen.group.members) {
    const auto& assigned = member.assignment;
    if (assigned.empty())
      idle.push_back({{}, partition_id{-1}, no_offset, no_offset, {&member}});
    for (auto& [topic, partitions] : assigned)
      for (auto partition : partitions) {
        auto& row = by_partition[{topic, partition}];
        row.topic = topic;
        row.partition = partition;
        row.readers.push_back(&member);
      }
  }
  add_ends(client, by_partition, seen.group.is_share());
  for (auto& [where, row] : by_partition)
    seen.rows.push_back(std::move(row));
  seen.rows.insert(seen.rows.end(), idle.begin(), idle.end());
  if (seen.group.is_share())
    if (const auto failures = count_share_failures(client, name))
      seen.failures = *failures;
  return seen;
}

std::string number_or_dash(offset value) { return value == no_offset ? "-" : std::to_string(value.value()); }

std::string to_text(const group_picture& seen) {
  auto& about = seen.group;
  auto text = about.name + "  " + about.state + "  members " + std::to_string(about.members.size());
  if (!about.assignor.empty())
    text += "  assignor " + about.assignor;
  text = printable(text) + "  coordinator " + std::to_string(seen.group.coordinator) + "  type " + about.type;
  if (seen.failures && seen.failures->failed + seen.failures->discarded > 0)
    text +=
        "  failed " + std::to_string(seen.failures->failed) + "  discarded " + std::to_string(seen.failures->discarded);
  if (seen.failures && seen.failures->lost > 0)
    text += "  lost " + std::to_string(seen.failures->lost);
  if (seen.failures && seen.failures->waiting > 0)
    text += "\n  " + operations::counted(seen.failures->waiting, "job") + " waiting for a retry, the oldest since "
            + operations::utc_text(timestamp_ms{seen.failures->waiting_since_ms});
  text += '\n';
  text_table table;
  table.row({"TOPIC", "PARTITION", about.is_share() ? "START" : "COMMITTED", "END", "LAG", "MEMBER", "HOST", "CLIENT"});
  for (auto& row : seen.rows) {
    auto lag = row.lag();
    const auto* reader = row.readers.empty() ? nullptr : row.readers.front();
    table.row({row.topic.empty() ? "-" : row.topic, row.topic.empty() ? "-" : std::to_string(row.partition.value()),
               number_or_dash(row.committed), number_or_dash(row.end),
               lag                     ? std::to_string(*lag)
               : row.has_unknown_lag() ? "unknown"
                                       : "-",
               reader ? reader->member_id : "-", reader ? reader->host : "-", reader ? reader->client_id : "-"});
    for (const auto* other : row.readers)
      if (other != reader)
        table.row({"", "", "", "", "", other->member_id, other->host, other->client_id});
  }
  return seen.rows.empty() ? text : text + table.str("  ");
}

json row_as_json(const group_row& row) {
  json line{{"topic", row.topic}, {"partition", row.partition.value()}};
  if (row.committed != no_offset)
    line[row.share_lag ? "start_offset" : "committed_offset"] = row.committed.value();
  if (row.end != no_offset)
    line["end_offset"] = row.end.value();
  if (auto lag = row.lag())
    line["lag"] = *lag;
  for (const auto* reader : row.readers)
    if (row.share_lag)
      line["members"].push_back(reader->member_id);
    else
      line["member"] = reader->member_id;
  return line;
}

json member_as_json(const group_member& member) {
  json line{{"member", member.member_id}, {"client", member.client_id}, {"host", member.host}};
  if (member.instance_id)
    line["instance"] = *member.instance_id;
  return line;
}

json group_as_json(const group_picture& seen) {
  auto rows = seen.rows;
  std::erase_if(rows, [](auto& row) { return row.topic.empty() || row.is_unused; });
  auto unused = seen.rows;
  std::erase_if(unused, [](auto& row) { return !row.is_unused; });
  json line{{"group", seen.group.name},
            {"state", seen.group.state},
            {"protocol", seen.group.assignor},
            {"coordinator", seen.group.coordinator},
            {"members", json_array(seen.group.members, member_as_json)},
            {"partitions", json_array(rows, row_as_json)},
            {"other_partitions", json_array(unused, row_as_json)},
            {"type", seen.group.type}};
  if (seen.failures)
    line.update({{"failed", seen.failures->failed},
                 {"discarded", seen.failures->discarded},
                 {"lost", seen.failures->lost},
                 {"waiting", seen.failures->waiting}});
  if (seen.failures && seen.failures->waiting > 0)
    line["waiting_since_ms"] = seen.failures->waiting_since_ms;
  return line;
}

} // namespace

int summarize_groups(const std::vector<admin_client::group_listing>& groups, const streams& to, admin_client& client,
                     bool is_json) {
  int code = exit_done;
  text_table table;
  table.row({"GROUP", "STATE", "MEMBERS", "LAG", "COORDINATOR", "TYPE"});
  for (const auto& group : groups) {
    auto seen = look_at(client, group.name);
    if (!seen) {
      code = report(to, seen.error());
      continue;
    }
    std::int64_t lag = 0;
    for (const auto& row : seen->rows)
      lag += row.lag().value_or(0);
    const auto is_unknown = std::ranges::any_of(seen->rows, &group_row::has_unknown_lag);
    const auto is_partial = std::ranges::any_of(seen->rows, &group_row::is_missing_from_lag);
    table.row({group.name, seen->group.state, std::to_string(seen->group.members.size()),
               is_unknown ? "unknown" : (is_partial ? "at least " : "") + std::to_string(lag),
               std::to_string(seen->group.coordinator), seen->group.type});
    if (is_json)
      to.out << to_line({{"group", group.name},
                         {"state", seen->group.state},
                         {"protocol_type", group.protocol_type},
                         {"type", seen->group.type},
                         {"members", seen->group.members.size()},
                         {"lag", is_unknown ? json() : json(lag)},
                         {"lag_is_partial", is_partial},
                         {"coordinator", seen->group.coordinator}});
  }
  if (!is_json)
    to.out << table.str();
  return code;
}

int describe_groups(const group_arguments& arguments, const streams& to, admin_client& client) {
  auto names = arguments.groups;
  if (names.empty()) {
    auto all = client.list_groups();
    if (!all)
      return report(to, all.error());
    for (auto& group : *all)
      names.push_back(group.name);
  }
  int code = exit_done;
  for (auto& name : names) {
    auto seen = look_at(client, name);
    if (!seen)
      code = report(to, seen.error());
    else
      to.out << (arguments.is_json ? to_line(group_as_json(*seen)) : to_text(*seen));
  }
  return code;
}

} // namespace troupe::command
