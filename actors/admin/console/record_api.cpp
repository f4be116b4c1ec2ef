// Reading and producing records.
#include "actors/admin/console/api.hpp"
#include "actors/admin/console/error_text.hpp"
#include "actors/admin/console/fetch_cache.hpp"
#include "actors/admin/console/log_bounds.hpp"
#include "actors/admin/console/record_matcher.hpp"
#include "actors/admin/console/record_search.hpp"
#include "actors/admin/console/schema_access.hpp"
#include "actors/admin/console/user_connection.hpp"
#include "actors/admin_client/routing.hpp"
#include "actors/operations/byte_format.hpp"
#include "actors/operations/subject_changes.hpp"
#include "actors/security/node_security.hpp"
#include "runtime/client/open_batches.hpp"
#include "runtime/record/builder.hpp"
#include "runtime/record/partitioner.hpp"
#include "runtime/schema/framing.hpp"
#include "runtime/schema_client/schema_cache.hpp"
#include "runtime/wire/fetch.hpp"
#include "runtime/wire/produce.hpp"

namespace troupe::admin {

namespace {

constexpr std::uint32_t record_read_max_bytes = 256 * 1024;
constexpr std::chrono::duration<double> search_budget{2};
/// Only offsets below the end are fetched, so only records in the object store make a fetch wait.
constexpr std::int32_t record_download_wait_ms = 2'000;
constexpr std::int64_t leader_wait_max_ms = 4'000;
constexpr std::size_t whole_record_max_bytes = 4 * limits::mib;
constexpr std::size_t whole_record_headers_max = 1'000;

/// A leader counts the bytes of a request only on its own node, but the console checks the quota on this one.
void charge_quota_here(const api_call& call, std::int32_t leader, std::size_t size_bytes) {
  const auto& environment = call.request.environment;
  if (const auto& quota = call.request.route->quota;
      quota && environment.security && node_id{leader} != environment.self)
    environment.security->charge(call.image().security(), *quota, call.request.user, console_client_id,
                                 static_cast<double>(size_bytes));
}

std::int32_t leader_of(const admin_client::topic_info& topic, partition_id partition) {
  return std::ranges::find(topic.partitions, partition, &admin_client::partition_info::partition)->leader;
}

result<std::vector<client::record_batch>> fetch_batches(api_call& call, const admin_client::topic_info& topic,
                                                        partition_id partition, offset from, std::size_t max_bytes) {
  wire::fetch_request::fetch_partition wanted;
  wanted.partition = partition.value();
  wanted.fetch_offset = from.value();
  wanted.partition_max_bytes = static_cast<std::int32_t>(max_bytes);
  wire::fetch_request request;
  request.min_bytes = 1;
  request.max_wait_ms = record_download_wait_ms;
  request.isolation_level = !call.arguments.flag("uncommitted");
  request.topics.push_back({topic.name, topic.id, {wanted}});
  const auto leader = leader_of(topic, partition);
  auto response = call.admin.call_broker<wire::fetch_response>(leader, request);
  if (!response)
    return fail(std::move(response));
  if (response->responses.empty())
    return kafka_result(response->error_code).transform([] { return std::vector<client::record_batch>{}; });
  const auto& data = response->responses.front().partitions.at(0);
  if (auto fetched = kafka_result(data.error_code); !fetched)
    return fail(std::move(fetched));
  std::vector<record::aborted_transaction> aborted;
  if (data.aborted_transactions)
    for (const auto& one : *data.aborted_transactions)
      aborted.push_back({producer_id{one.producer_id}, offset{one.first_offset}});
  auto opened = client::open_batches(topic.name, partition, offset{0},
                                     data.records.value_or(wire::record_slices{}).slices, true, std::move(aborted));
  if (opened.batches.empty() && opened.why.code != errc::none)
    return fail(opened.why.code, opened.why.message());
  for (const auto& batch : opened.batches)
    charge_quota_here(call, leader, batch.size_bytes());
  return std::move(opened.batches);
}

/// Only an export asks for long pages. The cache does not pass through the broker, so the ACL is checked here.
result<fetch_cache::batch_list> batches_from(api_call& call, const admin_client::topic_info& topic,
                                             partition_id partition, offset from) {
  auto fetch = [&](std::size_t max_bytes) { return fetch_batches(call, topic, partition, from, max_bytes); };
  if (!call.arguments.flag("long")
      || !call.allows(metadata::acl_operation::read, metadata::acl_resource::topic, topic.name))
    return fetch(record_read_max_bytes);
  const json key{call.request.user.name, topic.id.to_string(), partition.value(), call.arguments.flag("uncommitted")};
  return call.fetched->read(key.dump(), from, record_read_max_bytes, fetch);
}

/// What a request is to search.
struct search_scope {
  partition_ranges ranges;
  std::map<partition_id, error> unavailable;
};

/// What the logs have, narrowed by the arguments.
search_scope requested_scope(api_call& call, admin_client::topic_info topic) {
  const auto& arguments = call.arguments;
  auto from = arguments.offsets("from");
  const auto to = arguments.offsets("to");
  search_scope scope;
  // A partition that earlier pages have finished needs no leader.
  for (const auto& one : topic.partitions)
    if (auto end = to.find(one.partition); end != to.end() && from[one.partition] >= end->second)
      scope.ranges[one.partition] = {from[one.partition], end->second};
  std::erase_if(topic.partitions, [&](const auto& one) { return scope.ranges.contains(one.partition); });
  bounds_query query{.read_committed = !arguments.flag("uncommitted"),
                     .timeout =
                         std::chrono::milliseconds{arguments.integer<std::int64_t>("wait_ms", leader_wait_max_ms)}};
  if (arguments.has("time_ms"))
    query.start = timestamp_ms{arguments.integer<std::int64_t>("time_ms")};
  for (const auto& [partition, log] : list_log_bounds(call.admin.access(), topic, query)) {
    if (!log) {
      scope.unavailable[partition] = log.error();
      continue;
    }
    const auto end = to.contains(partition) ? to.at(partition) : log->to;
    // With a topic id, `to` is from an earlier page, so the log has once reached it.
    if (end > log->to && arguments.has("topic_id"))
      scope.unavailable[partition] = {errc::busy, "it now ends at offset " + std::to_string(log->to.value())
                                                      + ", before the end of this search"};
    else
      scope.ranges[partition] = {
          std::max({log->from, from[partition], offset{arguments.integer<std::int64_t>("offset")}}),
          std::min(end, log->to)};
  }
  return scope;
}

/// A topic whose leaders have all failed to respond, as right after its creation, is worth a retry.
result<void> check_any_leader_responds(const admin_client::topic_info& topic, const search_scope& scope) {
  if (scope.ranges.empty())
    for (const auto& [partition, cause] : scope.unavailable)
      if (leader_of(topic, partition) >= 0)
        return fail(errc::busy, "partition " + std::to_string(partition.value()) + ": " + cause.detail);
  return {};
}

/// An unavailable partition keeps its place, so that a later page continues it.
void keep_unavailable(const api_arguments& arguments, const search_scope& scope, record_page& page) {
  auto from = arguments.offsets("from");
  const auto to = arguments.offsets("to");
  for (const auto& [partition, cause] : scope.unavailable) {
    page.errors[partition] = cause;
    if (to.contains(partition))
      page.remaining[partition] = {from[partition], to.at(partition)};
  }
}

/// Fetches for one search. A leader that times out is not asked again, and the first such wait is not taken from the
/// time of the other partitions.
class search_fetcher {
public:
  search_fetcher(api_call& call, const admin_client::topic_info& topic) : call_(&call), topic_(&topic) {}

  result<fetch_cache::batch_list> fetch(partition_id partition, offset from) {
    const auto leader = leader_of(*topic_, partition);
    if (auto known = timeouts_.find(leader); known != timeouts_.end())
      return std::unexpected<error>{known->second};
    const auto sent = std::chrono::steady_clock::now();
    auto batches = batches_from(*call_, *topic_, partition, from);
    if (!batches && batches.error() == errc::timed_out) {
      if (timeouts_.empty())
        began_ += std::chrono::steady_clock::now() - sent;
      timeouts_[leader] = batches.error();
    }
    return batches;
  }

  double time_used() const { return (std::chrono::steady_clock::now() - began_) / search_budget; }

private:
  api_call* call_;
  const admin_client::topic_info* topic_;
  std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
  std::map<std::int32_t, error> timeouts_; ///< by leader
};

json range_bounds(const partition_ranges& ranges, offset offset_range::*bound) {
  auto out = json::object();
  for (const auto& [partition, range] : ranges)
    out[std::to_string(partition.value())] = (range.*bound).value();
  return out;
}

result<json> record_page_json(const record_page& page, const partition_ranges& searched) {
  auto records = json::array();
  for (const auto& record : page.records)
    records.push_back(record_json(record));
  auto errors = json::array();
  auto unread = json::array();
  for (const auto& [partition, problem] : page.errors) {
    if (problem == errc::topic_authorization_failed || problem == errc::permission_denied)
      return fail(problem.code, problem.detail + ": reading records needs Read on the topic");
    errors.push_back("partition " + std::to_string(partition.value()) + ": " + with_codes_in_words(problem.detail));
    unread.push_back(partition.value());
  }
  std::int64_t remaining = 0;
  for (const auto& [partition, range] : page.remaining)
    remaining += range.empty() ? 0 : range.to - range.from;
  return json{{"records", std::move(records)},
              {"errors", std::move(errors)},
              {"unread", std::move(unread)},
              {"remaining", remaining},
              {"from", range_bounds(page.remaining, &offset_range::from)},
              {"to", range_bounds(page.remaining, &offset_range::to)},
              {"ends", range_bounds(searched, &offset_range::to)}};
}

result<json> post_search(api_call& call) {
  const auto& arguments = call.arguments;
  auto matcher = record_matcher::open(call);
  if (!matcher)
    return fail(std::move(matcher));
  auto topic = chosen_partitions(call, arguments.text("topic"));
  if (!topic)
    return fail(std::move(topic));
  const auto id = topic->id.to_string();
  if (arguments.has("topic_id") && arguments.text("topic_id") != id)
    return fail(errc::topic_already_exists,
                "topic '" + topic->name + "' was deleted and created again since this search began");
  const auto scope = requested_scope(call, *topic);
  if (auto reachable = check_any_leader_responds(*topic, scope); !reachable)
    return fail(std::move(reachable));
  search_fetcher fetcher{call, *topic};
  record_query query;
  query.fetch = [&](partition_id partition, offset from) { return fetcher.fetch(partition, from); };
  query.matches = [&](const client::received_record& record) { return matcher->matches(record); };
  query.annotate = [&](const client::received_record& record, shown_record& shown) {
    matcher->annotate(record, shown);
  };
  query.time_used = [&] { return fetcher.time_used(); };
  query.newest_first = arguments.flag("newest_first");
  query.limit = arguments.integer<std::size_t>("limit", query.limit);
  if (query.limit == 1 || arguments.flag("long"))
    query.shown_max_bytes = whole_record_max_bytes / query.limit;
  if (query.limit == 1)
    query.headers_max = whole_record_headers_max;
  if (arguments.flag("long") && !arguments.has("from"))
    call.fetched->clear();
  auto page = search_records(query, scope.ranges);
  keep_unavailable(arguments, scope, page);
  auto body = record_page_json(page, scope.ranges);
  if (!body)
    return body;
  (*body)["topic_id"] = id;
  for (auto [partition, from] : arguments.offsets("from")) // also of a partition whose end is not known yet
    if (scope.unavailable.contains(partition))
      (*body)["from"][std::to_string(partition.value())] = from.value();
  if (!matcher->blind_spot().empty())
    (*body)["errors"].push_back("the filter may have missed records that could not be decoded: "
                                + matcher->blind_spot());
  return body;
}

/// The argument "key" or "value". With PART_schema it is JSON, which is encoded in the registry's wire format.
result<std::optional<std::string>> encoded_part(const api_call& call, const std::string& part,
                                                std::string_view id_header) {
  auto text = call.arguments.optional_text(part);
  auto message = call.arguments.text(part + "_message");
  if (!message.empty() && !call.arguments.has(part + "_schema"))
    return fail(errc::invalid_argument, "'" + part + "_message' needs '" + part + "_schema'");
  if (const auto format = call.arguments.text(part + "_format"); text && !format.empty() && format != "text") {
    auto data = call.arguments.has(part + "_schema")
                    ? fail(errc::invalid_argument, "has both a schema and a binary format")
                    : operations::parse_bytes(operations::byte_formats_by_name().at(format), *text);
    if (!data)
      return fail(data.error().code, "the " + part + ' ' + data.error().detail);
    text = std::move(*data);
  }
  if (!text || !call.arguments.has(part + "_schema"))
    return text;
  auto chosen = operations::parse_subject_choice(call.arguments.text(part + "_schema"));
  if (!chosen)
    return fail(std::move(chosen));
  if (!may_see_subject(call, chosen->subject))
    return fail(errc::permission_denied, "subject " + chosen->subject + " needs Describe on its topic");
  if (std::ranges::count(call.arguments.pairs("headers"), id_header, &text_pairs::value_type::first) > 0)
    return fail(errc::invalid_argument,
                "remove the header " + std::string{id_header} + ": readers would use it instead of the schema");
  auto registry = registry_for(call);
  if (!registry)
    return fail(std::move(registry));
  auto found = schema_client::schema_cache{*registry}.version(chosen->subject, chosen->or_latest());
  if (!found)
    return fail(std::move(found));
  if (!message.empty() && (*found)->parsed->type() != schema::format::protobuf)
    return fail(errc::invalid_argument, "subject " + chosen->subject + " is not Protobuf, so it has no messages");
  auto encoded = (*found)->encode(*text, message);
  if (!encoded)
    return fail(encoded.error().code,
                "the " + part + " does not match " + chosen->subject + ": " + encoded.error().detail);
  return std::optional{std::move(*encoded)};
}

/// Sent once: without a producer id, a retry could write the record twice.
result<json> post_record(api_call& call) {
  const auto& arguments = call.arguments;
  auto topic = chosen_partitions(call, arguments.text("topic"));
  if (!topic)
    return fail(std::move(topic));
  auto encoded_key = encoded_part(call, "key", schema::key_schema_id_header);
  auto value = encoded_key ? encoded_part(call, "value", schema::value_schema_id_header) : encoded_key;
  if (!value)
    return fail(std::move(value));
  const auto& key = *encoded_key;
  auto now = system_clock{}.wall();
  auto count = static_cast<std::int32_t>(topic->partitions.size());
  const auto& target = topic->partitions.at(
      static_cast<std::size_t>(key ? record::partition_of_key(*key, count).value() : now.value() % count));
  if (target.leader < 0)
    return fail(errc::not_leader, "partition " + std::to_string(target.partition.value()) + " has no leader");
  const auto pairs = arguments.pairs("headers");
  std::vector<record::header_view> headers;
  for (const auto& [name, text] : pairs)
    headers.push_back({name, text});
  record::batch_builder batch;
  if (auto added = batch.add(now, key, *value, headers); !added)
    return fail(std::move(added));
  wire::produce_request request{std::nullopt, -1, call.admin.options().wire_timeout_ms(), {}};
  const auto built = batch.build();
  request.topic_data.push_back({topic->name, topic->id, {{target.partition.value(), built}}});
  charge_quota_here(call, target.leader, built.size());
  auto response = call.admin.call_broker<wire::produce_response>(target.leader, request);
  if (!response)
    return fail(std::move(response));
  const auto& outcome = response->responses.at(0).partition_responses.at(0);
  return kafka_result(outcome.error_code, outcome.error_message)
      .transform_error(naming_permission(wire::api_key::produce))
      .transform([&] {
        return json{{"partition", outcome.index}, {"offset", outcome.base_offset}};
      });
}

} // namespace

route_list record_api() {
  auto topic = parameter::text("topic").required();
  auto partition = parameter::integer("partition");
  auto format = [](std::string_view name) {
    auto choice = parameter::choice(name, {});
    for (const auto& entry : operations::byte_formats_by_name())
      choice.choices.push_back(entry.first);
    return choice;
  };
  return {{"records/search",
           route_kind::query,
           post_search,
           {topic, partition, parameter::integer("offset", 0, INT64_MAX), parameter::integer("time_ms", 0, INT64_MAX),
            parameter::offsets("from"), parameter::offsets("to"), parameter::flag("newest_first"),
            parameter::flag("uncommitted"), parameter::text("filter", 1'000), parameter::flag("regex"),
            parameter::text("where", 1'000), parameter::choice("field", {"key", "value", "headers"}),
            parameter::integer("limit", 1, 500), parameter::flag("long"), parameter::text("topic_id"),
            parameter::integer("wait_ms", 100, leader_wait_max_ms)},
           metadata::quota_type::consumer_byte_rate},
          {"records/produce",
           route_kind::write,
           post_record,
           {topic, partition, parameter::text("key", limits::mib), parameter::text("value", limits::mib),
            parameter::pairs("headers"), parameter::text("key_schema"), parameter::text("key_message"),
            parameter::text("value_schema"), parameter::text("value_message"), format("key_format"),
            format("value_format")},
           metadata::quota_type::producer_byte_rate}};
}

} // namespace troupe::admin
