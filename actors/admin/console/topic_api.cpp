// Topics and their partitions.
#include "actors/admin/console/api.hpp"
#include "actors/admin/console/config_changes.hpp"
#include "actors/admin/console/confirmation.hpp"
#include "actors/admin/console/relay.hpp"
#include "actors/admin/console/tier_stats.hpp"
#include "actors/admin/v1_cluster.hpp"
#include "actors/admin_client/start_point.hpp"
#include "actors/operations/discards.hpp"
#include "actors/operations/topic_changes.hpp"
#include "runtime/metadata/link_state.hpp"
#include "runtime/metadata/topic_name.hpp"

namespace troupe::admin {

namespace {

constexpr std::size_t topic_rows_default = 50;

struct topic_row {
  topic_row(const metadata::topic& of, const cluster_stats& stats) : topic(&of) {
    for (const auto& partition : of.partitions) {
      offline += partition.leader == metadata::no_leader;
      under_replicated += std::ssize(partition.isr) < partition.replication_factor();
      unreachable += partition.leader != metadata::no_leader
                     && std::ranges::any_of(partition.isr, [&](node_id node) { return stats.is_unreachable(node); });
    }
    auto found = stats.topics.find(of.name);
    if (found == stats.topics.end())
      return;
    per_second = found->second.per_second;
    is_complete = found->second.partitions.size() == of.partitions.size();
    for (const auto& [number, partition] : found->second.partitions) {
      records += std::max<std::int64_t>(partition.end - partition.start, 0);
      size_bytes += partition.size_bytes;
    }
  }

  const metadata::topic* topic;
  std::int64_t offline = 0;
  std::int64_t under_replicated = 0;
  std::int64_t unreachable = 0; ///< partitions whose ISR, as last committed, has a node that does not respond
  std::int64_t records = 0;
  std::int64_t size_bytes = 0;
  bool is_complete = false;
  std::optional<traffic> per_second;
};

using topic_sort_key = double (*)(const topic_row&);

const std::map<std::string_view, topic_sort_key>& topic_sort_keys() {
  static const std::map<std::string_view, topic_sort_key> keys{
      {"partitions", [](const topic_row& row) { return static_cast<double>(row.topic->partitions.size()); }},
      {"health",
       [](const topic_row& row) { return static_cast<double>(row.offline * INT32_MAX + row.under_replicated); }},
      {"records", [](const topic_row& row) { return static_cast<double>(row.records); }},
      {"size_bytes", [](const topic_row& row) { return static_cast<double>(row.size_bytes); }},
      {"bytes_in", [](const topic_row& row) { return row.per_second.value_or(traffic{})[1]; }},
      {"bytes_out", [](const topic_row& row) { return row.per_second.value_or(traffic{})[2]; }}};
  return keys;
}

result<json> get_topics(api_call& call) {
  const auto& arguments = call.arguments;
  std::vector<topic_row> rows;
  call.image().for_each_topic([&](const metadata::topic& topic) {
    if ((arguments.flag("internal") || !metadata::is_internal_topic(topic.name)) && call.matches_filter(topic.name)
        && call.may_describe(topic.name))
      rows.emplace_back(topic, call.stats());
  });
  auto is_descending = arguments.flag("descending");
  if (auto key = topic_sort_keys().find(arguments.text("sort")); key != topic_sort_keys().end())
    std::ranges::stable_sort(rows, {},
                             [&](const topic_row& row) { return key->second(row) * (is_descending ? -1 : 1); });
  else if (is_descending)
    std::ranges::reverse(rows);
  auto page = json::array();
  auto limit = arguments.integer<std::size_t>("limit", topic_rows_default);
  for (auto i = arguments.integer<std::size_t>("skip"); i < rows.size() && page.size() < limit; ++i)
    page.push_back(topic_summary(*rows[i].topic, call.stats()));
  return json{{"topics", std::move(page)}, {"count", rows.size()}};
}

/// Only a partition's leader knows the lag of its followers, so its row replaces this node's.
json partition_rows(api_call& call, const replicas_wanted& wanted) {
  const auto& environment = call.request.environment;
  const std::string topic{wanted.topic};
  json rows = replicas_json(environment, *call.request.view, wanted).at("partitions");
  auto target = "/v1/replicas?topic=" + topic + "&after=" + std::to_string(wanted.after)
                + "&limit=" + std::to_string(wanted.limit);
  for (const auto& [node, stats] : call.stats().nodes) {
    auto is_led_there = [id = node.value()](const json& row) { return row.at("leader") == id; };
    if (!stats.problem.empty() || std::none_of(rows.begin(), rows.end(), is_led_there) || !call.has_time())
      continue;
    auto page = json::parse(fetch_pages(environment.console->relay, target, node)[node].value_or(""), nullptr, false);
    const json theirs = page.contains("partitions") ? page.at("partitions") : json::array();
    for (std::size_t i = 0; i < std::min(rows.size(), theirs.size()); ++i)
      if (is_led_there(rows[i]))
        rows[i] = theirs[i];
  }
  for (auto& row : rows) {
    for (auto& replica : row.at("replicas"))
      replica["reachable"] = !call.stats().is_unreachable(node_id{replica.at("node").get<std::int32_t>()});
    if (const auto* stats = call.stats().find(topic, row.at("partition").get<std::int32_t>()))
      row.update({{"start", stats->start}, {"end", stats->end}, {"size_bytes", stats->size_bytes}});
  }
  return rows;
}

result<json> get_topic(api_call& call) {
  auto name = call.arguments.text("name");
  if (auto authorized = call.admin.describe_topic(name); !authorized)
    return fail(std::move(authorized));
  const auto* topic = call.image().find_topic(name);
  if (!topic)
    return fail(errc::busy, "topic '" + name + "' is not in this node's metadata yet");
  auto out = topic_summary(*topic, call.stats());
  out["list"] = partition_rows(call, {name, false, call.arguments.integer<std::uint64_t>("skip"),
                                      call.arguments.integer<std::uint64_t>("limit", topic_rows_default)});
  out["link"] = topic->is_mirror() && call.may_describe_cluster() ? json(topic->mirror->link) : json();
  out["tier"] = topic_tier_json(*topic, call.stats());
  if (out["tier"].is_object() && !out["tier"]["problems"].empty() && !call.may_describe_cluster())
    out["tier"]["problems"] =
        json::array({"Requests to the object store fail; the cause needs Describe on the cluster"});
  for (auto& row : out["list"])
    row["tier"] = partition_tier_json(*topic, row.at("partition").get<std::int32_t>(), call.stats());
  return out;
}

result<void> only_outcome(const admin_client::outcomes& all) { return all.at(0).to_result(); }

result<json> post_topic(api_call& call) {
  const auto& arguments = call.arguments;
  admin_client::new_topic topic{arguments.text("name"), arguments.integer("partitions", -1),
                                arguments.integer<std::int16_t>("replication_factor", -1)};
  auto configs = plain_changes(arguments.pairs("configs"));
  for (const auto& [key, value] : configs)
    if (value)
      topic.configs[key] = *value;
  if (!arguments.flag("dry_run"))
    return call.admin.create_topic(topic).transform(acknowledged);
  return call.admin.create_topics({topic}, true).and_then(only_outcome).transform([&] {
    return json{{"warnings", operations::new_topic_warnings(configs)}};
  });
}

result<json> post_topic_deletion(api_call& call) {
  auto name = changeable_topic(call);
  if (!name)
    return fail(std::move(name));
  if (!call.arguments.flag("dry_run"))
    return call.admin.delete_topic(*name).transform(acknowledged);
  const auto topic = call.admin.describe_topic(*name);
  return topic.and_then([&](const auto&) { return operations::expected_topic_deletions(call.admin, {*name}); })
      .and_then(only_outcome)
      .transform([&] {
        return json{{"topic_id", topic->id.to_string()}, {"warnings", operations::topic_discards(call.admin, *name)}};
      });
}

/// The first offsets to keep, none of them beyond its log's end.
result<offset_map> offsets_to_keep(api_call& call, const admin_client::topic_info& topic) {
  using kind = admin_requests::start_point::kind;
  const auto& arguments = call.arguments;
  if (arguments.has("offsets") + arguments.has("offset") + arguments.has("time_ms") + arguments.flag("all") != 1)
    return fail(errc::invalid_argument, "give exactly one of 'offsets', 'offset', 'time_ms' and 'all'");
  if (arguments.has("time_ms"))
    return operations::deletion_offsets(call.admin, topic, {kind::at_time, arguments.integer<std::int64_t>("time_ms")});
  auto ends = call.admin.list_offsets(topic, admin_client::latest);
  if (!ends || arguments.flag("all"))
    return ends;
  auto wanted = arguments.offsets("offsets");
  if (arguments.has("offset"))
    for (const auto& one : topic.partitions)
      wanted[one.partition] = offset{arguments.integer<std::int64_t>("offset")};
  for (auto [partition, at] : wanted)
    if (auto end = ends->find(partition); end == ends->end() || at > end->second)
      return fail(errc::invalid_argument,
                  "partition " + std::to_string(partition.value())
                      + (end == ends->end() ? " is not among the chosen partitions of the topic"
                                            : " ends at offset " + std::to_string(end->second.value())));
  return wanted;
}

result<json> post_record_deletion(api_call& call) {
  auto topic = changeable_topic(call).and_then([&](const std::string& name) { return chosen_partitions(call, name); });
  auto before = topic.and_then([&](const auto& found) { return offsets_to_keep(call, found); });
  if (!before)
    return fail(std::move(before));
  json out{{"offsets", offsets_json(*before)}};
  if (call.arguments.flag("dry_run")) {
    out["topic_id"] = topic->id.to_string();
    out["warnings"] = operations::record_discards(call.admin, *topic, *before);
    out["plan"] = {{"offsets", offsets_json(*before)}, {"offset", nullptr}, {"time_ms", nullptr}, {"all", nullptr}};
  }
  auto deleted = operations::delete_records_before(call.admin, *topic, *before, call.arguments.flag("dry_run"));
  if (!deleted)
    return fail(std::move(deleted));
  auto is_partial = std::ranges::any_of(*deleted, &admin_client::outcome::ok);
  for (const auto& one : *deleted)
    if (auto done = one.to_result(); !done)
      return fail(done.error().code, "partition " + std::to_string(one.partition.value()) + ": " + done.error().detail
                                         + (is_partial ? "; records of other partitions were deleted" : ""));
  return out;
}

result<json> post_partitions(api_call& call) {
  const auto count = call.arguments.integer("partitions");
  const auto is_dry_run = call.arguments.flag("dry_run");
  return changeable_topic(call).and_then([&](const std::string& name) {
    return operations::add_partitions(call.admin, name, count, is_dry_run)
        .and_then(&admin_client::outcome::to_result)
        .transform([&] {
          return is_dry_run ? json{{"warnings", operations::partition_discards(call.admin, name, count)}}
                            : acknowledged();
        });
  });
}

} // namespace

result<std::string> changeable_topic(const api_call& call) {
  auto name = call.arguments.text("name");
  if (metadata::is_internal_topic(name))
    return fail(errc::invalid_topic, "'" + name + "' is an internal topic, which the console does not change");
  return name;
}

json topic_summary(const metadata::topic& topic, const cluster_stats& stats) {
  const topic_row row{topic, stats};
  return {{"name", topic.name},
          {"internal", metadata::is_internal_topic(topic.name)},
          {"mirror", topic.is_mirror()},
          {"partitions", topic.partitions.size()},
          {"replication_factor", topic.partitions.empty() ? 0 : topic.partitions.front().replication_factor()},
          {"offline", row.offline},
          {"under_replicated", row.under_replicated},
          {"unreachable", row.unreachable},
          {"records", row.is_complete ? json(row.records) : json()},
          {"size_bytes", row.is_complete ? json(row.size_bytes) : json()},
          {"rates", traffic_json(row.per_second)}};
}

result<admin_client::topic_info> chosen_partitions(api_call& call, const std::string& topic) {
  auto whole = call.admin.describe_topic(topic);
  return whole && call.arguments.has("partition") ? whole->only({partition_id{call.arguments.integer("partition")}})
                                                  : whole;
}

route_list topic_api() {
  auto name = parameter::text("name").required();
  auto skip = parameter::integer("skip");
  auto limit = parameter::integer("limit", 1, 1'000);
  auto sort = parameter::choice("sort", {"name"});
  for (const auto& entry : topic_sort_keys())
    sort.choices.push_back(entry.first);
  return {{"topics",
           route_kind::read,
           get_topics,
           {parameter::text("filter"), parameter::flag("internal"), sort, parameter::flag("descending"), skip, limit}},
          {"topic", route_kind::read, get_topic, {name, skip, limit}},
          {"topics/create",
           route_kind::write,
           post_topic,
           {name, parameter::integer("partitions", 1), parameter::integer("replication_factor", 1, INT16_MAX),
            parameter::pairs("configs"), parameter::flag("dry_run")}},
          {"topics/delete", route_kind::write, post_topic_deletion, {name, parameter::flag("dry_run")}},
          {"records/delete",
           route_kind::write,
           post_record_deletion,
           {name, parameter::integer("partition"), parameter::offsets("offsets"),
            parameter::integer("offset", 0, INT64_MAX), parameter::integer("time_ms", 0, INT64_MAX),
            parameter::flag("all"), parameter::flag("dry_run")}},
          {"topics/partitions",
           route_kind::write,
           post_partitions,
           {name, parameter::integer("partitions", 1).required(), parameter::flag("dry_run")}}};
}

} // namespace troupe::admin
