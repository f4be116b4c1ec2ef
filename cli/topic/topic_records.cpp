// troupe topic offsets and troupe topic delete-records: where the records of a topic begin and end.
#include "actors/operations/topic_changes.hpp"
#include "cli/common/confirmation.hpp"
#include "cli/common/json.hpp"
#include "cli/common/offsets.hpp"
#include "cli/common/text_table.hpp"
#include "cli/topic/topic_actions.hpp"

#include <algorithm>
#include <ostream>

namespace troupe::command {

namespace {

using offset_map = std::map<partition_id, offset>;

struct topic_offsets {
  offset_map first;
  offset_map end;
  offset_map at; // only with --at
};

result<topic_offsets> offsets_of(admin_client& client, const topic_info& topic,
                                 const std::optional<admin_requests::start_point>& where) {
  topic_offsets found;
  auto ask = [&](offset_map& into, timestamp_ms time) -> result<void> {
    auto offsets = client.list_offsets(topic, time);
    if (!offsets)
      return fail(std::move(offsets));
    into = std::move(*offsets);
    return {};
  };
  auto asked = ask(found.first, admin_client::earliest);
  if (asked)
    asked = ask(found.end, admin_client::latest);
  if (!asked)
    return fail(std::move(asked));
  if (where) {
    auto at = admin_requests::resolve_start(client, topic, *where);
    if (!at)
      return fail(std::move(at));
    found.at = std::move(*at);
  }
  return found;
}

std::vector<std::string> cells_of(const std::string& topic, partition_id partition, const topic_offsets& all) {
  auto first = all.first.at(partition).value();
  auto end = all.end.at(partition).value();
  std::vector<std::string> cells{topic, std::to_string(partition.value()), std::to_string(first), std::to_string(end),
                                 std::to_string(end - first)};
  if (auto at = all.at.find(partition); at != all.at.end())
    cells.push_back(std::to_string(at->second.value()));
  return cells;
}

json offsets_as_json(const std::string& topic, partition_id partition, const topic_offsets& all) {
  json line{{"topic", topic},
            {"partition", partition.value()},
            {"first_offset", all.first.at(partition).value()},
            {"end_offset", all.end.at(partition).value()}};
  if (auto at = all.at.find(partition); at != all.at.end())
    line["at_offset"] = at->second.value();
  return line;
}

int report_deletion(const topic_arguments& arguments, const streams& to, const admin_client::deleted_records& about,
                    const json& preview) {
  auto name = about.name + "-" + std::to_string(about.partition.value());
  if (arguments.is_json) {
    json line{{"topic", about.name}, {"partition", about.partition.value()}, {"ok", about.ok()}};
    line.update(preview);
    if (about.ok())
      line["first_offset"] = about.first_offset.value();
    else
      line["error"] = wire::name(about.code);
    to.out << to_line(line);
  } else if (about.ok()) {
    to.out << name << ": the log start offset " << (arguments.only_validates ? "would be " : "is now ")
           << about.first_offset.value() << '\n';
  } else {
    report(to, name + ": " + wire::name(about.code) + (about.message.empty() ? "" : ": " + about.message));
  }
  return about.ok() ? exit_done : exit_failed;
}

int delete_records_of(const topic_info& topic, const topic_arguments& arguments,
                      const admin_requests::start_point& where, const streams& to, admin_client& client) {
  int code = exit_done;
  auto before = operations::deletion_offsets(client, topic, where);
  if (!before && where.where == admin_requests::start_point::kind::end && !arguments.only_validates
      && before.error().detail.find(wire::name(wire::error_code::offset_not_available)) != std::string::npos) {
    code = report(to, before.error());
    report(to, "deleting the records that are known to be committed; repeat the command for the rest");
    before =
        admin_requests::resolve_start(client, topic, {admin_requests::start_point::kind::at_offset, no_offset.value()});
  }
  if (!before)
    return report(to, before.error());
  auto discards = [&] { return operations::record_discards(client, topic, *before); };
  const plan_subjects subjects{client, {topic.name}};
  if (!arguments.prompt().allows(to, discards, &client))
    return exit_failed;
  if (auto same = subjects.check_unchanged(); !same)
    return report(to, same.error());
  auto deleted = operations::delete_records_before(client, topic, *before, arguments.only_validates);
  if (!deleted)
    return report(to, deleted.error());
  const auto preview = arguments.prompt().preview(client, discards);
  for (const auto& about : *deleted)
    code = std::max(code, report_deletion(arguments, to, about, preview));
  return code;
}

} // namespace

int show_offsets(const topic_arguments& arguments, const streams& to, admin_client& client) {
  std::optional<admin_requests::start_point> where;
  if (!arguments.where.empty()) {
    auto parsed = read_start(to, arguments.where);
    if (!parsed)
      return report_usage(to, parsed.error());
    where = *parsed;
  }
  auto names = chosen_topics(arguments, client);
  if (!names)
    return report(to, names.error());
  int code = exit_done;
  text_table table;
  auto is_empty = true;
  table.row({"TOPIC", "PARTITION", "FIRST", "END", "RECORDS", where ? "AT " + arguments.where : ""});
  for (auto& name : *names) {
    auto topic = select_partitions(client, name, arguments.only_partitions);
    auto found = topic ? offsets_of(client, *topic, where) : result<topic_offsets>{fail(std::move(topic))};
    if (!found) {
      code = report(to, found.error());
      continue;
    }
    is_empty = false;
    for (auto& partition : topic->partitions)
      if (arguments.is_json)
        to.out << to_line(offsets_as_json(name, partition.partition, *found));
      else
        table.row(cells_of(name, partition.partition, *found));
  }
  if (!arguments.is_json && !is_empty)
    to.out << table.str();
  return code;
}

int delete_records(const topic_arguments& arguments, const streams& to, admin_client& client) {
  auto where = read_start(to, arguments.where);
  if (!where)
    return report_usage(to, where.error());
  if (!time_unit_warning(arguments.where).empty() && where->number > operations::wall_time().value())
    return report_usage(
        to, {errc::invalid_argument, "that time is in the future: to delete every record, use --before end"});
  if (refuses_internal(arguments, to))
    return exit_failed;
  int code = exit_done;
  for (auto& name : arguments.names) {
    auto topic = select_partitions(client, name, arguments.only_partitions);
    code = std::max(code, topic ? delete_records_of(*topic, arguments, *where, to, client) : report(to, topic.error()));
  }
  return code;
}

} // namespace troupe::command
