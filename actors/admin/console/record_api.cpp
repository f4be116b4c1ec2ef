// Reading and producing records.
#include "actors/admin/console/api.hpp"
#include "actors/admin/console/fetch_cache.hpp"
#include "actors/admin/console/record_matcher.hpp"
#include "actors/admin/console/record_search.hpp"
#include "actors/admin/console/schema_access.hpp"
#include "actors/admin_client/routing.hpp"
#include "actors/admin_client/start_point.hpp"
#include "actors/operations/byte_format.hpp"
#include "actors/operations/subject_changes.hpp"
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
constexpr std::size_t whole_record_max_bytes = 4 * limits::mib;
constexpr std::size_t whole_record_headers_max = 1'000;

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
  auto leader = std::ranges::find(topic.partitions, partition, &admin_client::partition_info::partition)->leader;
  auto response = call.admin.call_broker<wire::fetch_response>(leader, request);
  if (!response)
    return fail(std::move(response));
  if (response->responses.empty())
    return kafka_result(response->error_code).map([] { return std::vector<client::record_batch>{}; });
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

/// What the log has, narrowed by the arguments.
result<partition_ranges> requested_ranges(api_call& call, const admin_client::topic_info& topic) {
  using kind = admin_requests::start_point::kind;
  const auto& arguments = call.arguments;
  auto starts = admin_requests::resolve_start(
      call.admin, topic,
      {arguments.has("time_ms") ? kind::at_time : kind::beginning, arguments.integer<std::int64_t>("time_ms")});
  auto ends = starts ? call.admin.list_offsets(topic, admin_client::latest, !arguments.flag("uncommitted")) : starts;
  if (!ends)
    return fail(std::move(ends));
  auto from = arguments.offsets("from");
  auto to = arguments.offsets("to");
  partition_ranges ranges;
  for (auto [partition, end] : *ends)
    ranges[partition] = {
        std::max({starts->at(partition), from[partition], offset{arguments.integer<std::int64_t>("offset")}}),
        to.contains(partition) ? std::min(end, to[partition]) : end};
  return ranges;
}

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
  for (const auto& [partition, problem] : page.errors) {
    if (problem == errc::topic_authorization_failed || problem == errc::permission_denied)
      return fail(problem.code, problem.detail + ": reading records needs Read on the topic");
    errors.push_back("partition " + std::to_string(partition.value()) + ": " + problem.detail);
  }
  std::int64_t remaining = 0;
  for (const auto& [partition, range] : page.remaining)
    remaining += range.empty() ? 0 : range.to - range.from;
  return json{{"records", std::move(records)},
              {"errors", std::move(errors)},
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
  std::map<partition_id, error> offline;
  for (const auto& one : topic->partitions)
    if (one.leader < 0)
      offline[one.partition] = {errc::not_leader, "it has no leader"};
  std::erase_if(topic->partitions, [](const auto& one) { return one.leader < 0; });
  auto ranges = requested_ranges(call, *topic);
  if (!ranges)
    return fail(std::move(ranges));
  record_query query;
  query.fetch = [&](partition_id partition, offset from) { return batches_from(call, *topic, partition, from); };
  query.matches = [&](const client::received_record& record) { return matcher->matches(record); };
  query.annotate = [&](const client::received_record& record, shown_record& shown) {
    matcher->annotate(record, shown);
  };
  query.time_used = [began = std::chrono::steady_clock::now()] {
    return (std::chrono::steady_clock::now() - began) / search_budget;
  };
  query.newest_first = arguments.flag("newest_first");
  query.limit = arguments.integer<std::size_t>("limit", query.limit);
  if (query.limit == 1 || arguments.flag("long"))
    query.shown_max_bytes = whole_record_max_bytes / query.limit;
  if (query.limit == 1)
    query.headers_max = whole_record_headers_max;
  if (arguments.flag("long") && !arguments.has("from"))
    call.fetched->clear();
  auto page = search_records(query, *ranges);
  page.errors.merge(offline);
  auto body = record_page_json(page, *ranges);
  if (body && !matcher->blind_spot().empty())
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
  request.topic_data.push_back({topic->name, topic->id, {{target.partition.value(), batch.build()}}});
  auto response = call.admin.call_broker<wire::produce_response>(target.leader, request);
  if (!response)
    return fail(std::move(response));
  const auto& outcome = response->responses.at(0).partition_responses.at(0);
  return kafka_result(outcome.error_code, outcome.error_message)
      .map_error(naming_permission(wire::api_key::produce))
      .map([&] {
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
            parameter::integer("limit", 1, 500), parameter::flag("long")},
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
