// Consumer groups and share groups.
#include "actors/admin/console/api.hpp"
#include "actors/admin/console/confirmation.hpp"
#include "actors/admin/console/error_text.hpp"
#include "actors/admin/console/failure_api.hpp"
#include "actors/admin_client/share_failures.hpp"
#include "actors/admin_client/start_point.hpp"
#include "actors/operations/group_offsets.hpp"

namespace troupe::admin {

namespace {

constexpr std::size_t group_rows_max = 200;

struct group_position {
  std::optional<std::int64_t> next; ///< the committed offset, or a share group's start offset
  std::optional<std::int64_t> lag;
  bool has_uncounted = false; ///< it has records, but no offset: where a consumer starts is up to its own settings
};

using group_positions = std::map<std::string, std::map<partition_id, group_position>>;

std::optional<std::int64_t> unless_negative(std::int64_t number) {
  return number < 0 ? std::nullopt : std::optional{number};
}

result<group_positions> positions_of(api_call& call, const admin_client::group_listing& group) {
  group_positions all;
  if (group.is_share())
    return call.admin.share_offsets(group.name).transform([&](const admin_client::share_positions& found) {
      for (const auto& [topic, partitions] : found)
        for (const auto& [partition, position] : partitions)
          all[topic][partition] = {unless_negative(position.start.value()), unless_negative(position.lag)};
      return all;
    });
  return call.admin.committed_offsets(group.name).transform([&](const admin_client::topic_offsets& found) {
    for (const auto& [topic, partitions] : found)
      for (const auto& [partition, next] : partitions) {
        const auto* log = call.stats().find(topic, partition.value());
        all[topic][partition] = {next.value(), log ? std::optional{log->lag_of(next)} : std::nullopt};
      }
    return all;
  });
}

/// Partitions without an offset add nothing. One with an unknown lag makes the sum unknown.
class lag_sum {
public:
  void add(const group_position& position) {
    is_incomplete_ |= position.next && !position.lag;
    is_partial_ |= position.has_uncounted;
    if (position.lag)
      total_ = total_.value_or(0) + *position.lag;
  }
  json to_json() const { return is_incomplete_ ? json() : or_null(total_); }
  bool is_partial() const { return is_partial_; }

private:
  std::optional<std::int64_t> total_;
  bool is_partial_ = false;
  bool is_incomplete_ = false;
};

struct group_snapshot {
  admin_client::group_info info;
  group_positions positions; ///< also of partitions without an offset
};

void add_other_partitions(api_call& call, group_positions& positions) {
  for (auto& [name, partitions] : positions) {
    const auto* topic = call.image().find_topic(name);
    for (std::int32_t number = 0; topic && number < std::ssize(topic->partitions); ++number) {
      auto& position = partitions[partition_id{number}];
      const auto* log = call.stats().find(name, number);
      position.has_uncounted = !position.next && log && log->end > log->start;
    }
  }
}

result<group_snapshot> snapshot_of(api_call& call, const std::string& name) {
  auto info = call.admin.describe_group(name);
  auto positions = info.and_then([&](const auto& found) { return positions_of(call, found); });
  if (!positions)
    return fail(std::move(positions));
  for (auto& member : info->members)
    std::erase_if(member.assignment, [&](const auto& entry) { return !call.may_describe(entry.first); });
  for (const auto& member : info->members)
    for (const auto& [topic, partitions] : member.assignment)
      if (call.image().find_topic(topic))
        for (auto partition : partitions)
          (*positions)[topic].try_emplace(partition);
  if (!info->is_share())
    add_other_partitions(call, *positions);
  return group_snapshot{std::move(*info), std::move(*positions)};
}

json group_summary(const admin_client::group_listing& group, const group_positions& positions, json member_count) {
  lag_sum total;
  auto topics = json::array();
  for (const auto& [topic, partitions] : positions) {
    lag_sum of_topic;
    for (const auto& entry : partitions) {
      of_topic.add(entry.second);
      total.add(entry.second);
    }
    topics.push_back({{"name", topic}, {"lag", of_topic.to_json()}});
  }
  return {{"name", group.name},
          {"type", group.type},
          {"state", group.state},
          {"member_count", std::move(member_count)},
          {"lag", total.to_json()},
          {"topics", std::move(topics)},
          {"lag_is_partial", total.is_partial()}};
}

/// A list reads only the letters of queues that have counted a failure, although a reset clears those counters.
enum class letter_reading : std::uint8_t { after_failures, always };

void add_failures(api_call& call, const admin_client::group_listing& group, letter_reading reading, json& summary) {
  if (!group.is_share())
    return;
  const auto failures = count_share_failures(call.admin, group.name);
  if (!failures)
    return;
  summary.update({{"failed", failures->failed},
                  {"discarded", failures->discarded},
                  {"waiting", failures->waiting},
                  {"waiting_since_ms", failures->waiting > 0 ? json(failures->waiting_since_ms) : json{}},
                  {"letters_to_replay", 0}});
  const auto has_kept_jobs = failures->failed > failures->discarded;
  if (!has_kept_jobs && reading == letter_reading::after_failures)
    return;
  const auto letters = waiting_letters_json(
      call, [&](admin_client& admin) { return operations::count_queue_letters(admin, group.name); });
  if (has_kept_jobs || !letters.at("letters_to_replay").is_null()) // it may have no dead-letter topic
    summary.update(letters);
}

result<json> get_group(api_call& call) {
  auto group = snapshot_of(call, call.arguments.text("name"));
  if (!group)
    return fail(std::move(group));
  auto out = group_summary(group->info, group->positions, group->info.members.size());
  add_failures(call, group->info, letter_reading::always, out);
  out.update({{"assignor", group->info.assignor},
              {"coordinator", group->info.coordinator},
              {"members", json::array()},
              {"offsets", json::array()}});
  for (const auto& member : group->info.members)
    out["members"].push_back({{"id", member.member_id},
                              {"instance_id", or_null(member.instance_id)},
                              {"client_id", member.client_id},
                              {"host", member.host},
                              {"assignment", partitions_json(member.assignment)}});
  for (const auto& [topic, partitions] : group->positions)
    for (const auto& [partition, position] : partitions) {
      const auto* log = call.stats().find(topic, partition.value());
      out["offsets"].push_back({{"topic", topic},
                                {"partition", partition.value()},
                                {"offset", or_null(position.next)},
                                {"end", log ? json(log->end) : json()},
                                {"lag", or_null(position.lag)}});
    }
  return out;
}

result<decltype(operations::offset_reset::target)> reset_target(const api_arguments& arguments) {
  using enum admin_requests::start_point::kind;
  if (arguments.has("to") == arguments.has("offsets"))
    return fail(errc::invalid_argument, "give exactly one of 'to' and 'offsets'");
  if (arguments.has("offsets"))
    return arguments.topic_offsets("offsets");
  auto to = arguments.text("to");
  auto takes_value = to == "offset" || to == "time";
  if (takes_value != arguments.has("value"))
    return fail(errc::invalid_argument,
                "a reset to '" + to + (takes_value ? "' needs a 'value'" : "' takes no 'value'"));
  if (takes_value)
    return admin_requests::start_point{to == "offset" ? at_offset : at_time, arguments.integer<std::int64_t>("value")};
  return admin_requests::start_point{to == "earliest" ? beginning : end};
}

result<json> post_reset(api_call& call) {
  const auto& arguments = call.arguments;
  auto target = reset_target(arguments);
  if (!target)
    return fail(std::move(target));
  operations::offset_reset request{arguments.text("name"), *target};
  if (arguments.has("topic"))
    request.topics = {arguments.text("topic")};
  if (arguments.has("partition"))
    request.partitions = {arguments.integer("partition")};
  auto plan = call.admin.describe_group(request.group).and_then([&](const auto&) { // the console creates no group
    return operations::plan_offset_reset(call.admin, request, [&] { return call.has_time(); });
  });
  if (!plan)
    return fail(std::move(plan));
  auto rows = json::array();
  for (const auto& [topic, offsets] : plan->after)
    for (auto [partition, next] : offsets)
      rows.push_back({{"topic", topic},
                      {"partition", partition.value()},
                      {"before", or_null(unless_negative(plan->before[topic][partition].value()))},
                      {"offset", next.value()}});
  json out{{"offsets", std::move(rows)}, {"warnings", plan->discards()}};
  if (arguments.flag("dry_run")) {
    out["plan"] = {{"offsets", json::object()}, {"to", nullptr}, {"value", nullptr}};
    for (const auto& [topic, offsets] : plan->after) {
      const auto described = call.admin.describe_topic(topic);
      if (!described)
        return std::unexpected{described.error()};
      out["topic_ids"][topic] = described->id.to_string();
      out["plan"]["offsets"][topic] = offsets_json(offsets);
    }
  }
  return plan->apply(call.admin, arguments.flag("dry_run")).transform([&] { return std::move(out); });
}

result<json> post_group_deletion(api_call& call) {
  auto name = call.arguments.text("name");
  const auto is_dry_run = call.arguments.flag("dry_run");
  return operations::delete_group(call.admin, name, is_dry_run).transform([&] {
    return is_dry_run ? json{{"warnings", operations::offset_discards(call.admin, name)}} : acknowledged();
  });
}

} // namespace

result<json> group_summaries(api_call& call) {
  auto all = call.admin.list_groups();
  if (!all)
    return fail(std::move(all));
  const auto& arguments = call.arguments;
  auto rows = json::array();
  std::size_t omitted = 0;
  for (const auto& listed : *all) {
    if (!call.matches_filter(listed.name) || (arguments.has("share") && arguments.flag("share") != listed.is_share()))
      continue;
    if (rows.size() == group_rows_max || !call.has_time()) {
      ++omitted;
      continue;
    }
    auto group = snapshot_of(call, listed.name);
    if (arguments.has("topic") && !(group && group->positions.contains(arguments.text("topic"))))
      continue;
    rows.push_back(group ? group_summary(group->info, group->positions, group->info.members.size())
                         : group_summary(listed, {}, nullptr));
    if (!group)
      rows.back()["error"] = with_codes_in_words(group.error().detail);
    else
      add_failures(call, listed, letter_reading::after_failures, rows.back());
  }
  return json{{"groups", std::move(rows)}, {"omitted", omitted}};
}

route_list group_api() {
  auto name = parameter::text("name").required();
  return {{"groups",
           route_kind::read,
           group_summaries,
           {parameter::text("filter"), parameter::text("topic"), parameter::flag("share")}},
          {"group", route_kind::read, get_group, {name}},
          {"groups/reset",
           route_kind::write,
           post_reset,
           {name, parameter::text("topic"), parameter::integer("partition"),
            parameter::choice("to", {"earliest", "latest", "offset", "time"}), parameter::topic_offsets("offsets"),
            parameter::integer("value", 0, INT64_MAX), parameter::flag("dry_run")}},
          {"groups/delete", route_kind::write, post_group_deletion, {name, parameter::flag("dry_run")}}};
}

} // namespace troupe::admin
