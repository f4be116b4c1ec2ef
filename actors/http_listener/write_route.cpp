// POST /topics/NAME.
#include "actors/http_listener/passed_headers.hpp"
#include "actors/http_listener/request_body.hpp"
#include "actors/http_listener/routes.hpp"
#include "actors/supervision/supervisor.hpp"
#include "runtime/base/file_format.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/security/crypto.hpp"
#include "runtime/worker/asks/requests.hpp"

#include <troupe/messages.hpp>

#include <nlohmann/json.hpp>

namespace troupe::http_listener {

namespace {

/// Parsing a record takes up to fifty times its size. This is also the default of max.message.bytes.
constexpr std::size_t keyed_record_max_bytes = limits::mib;
/// Of one request's records together, each with its copy of the key and the headers.
constexpr std::size_t expanded_request_max_bytes = 64 * limits::mib;

class topic_write : public std::enable_shared_from_this<topic_write> {
public:
  topic_write(route_context& context, route_call call, std::vector<client::new_record> records,
              std::shared_ptr<write_progress> progress)
      : context_(context), call_(std::move(call)), records_(std::move(records)), progress_(std::move(progress)) {}

  /// Writes the records that no earlier attempt has written.
  void start() {
    if (std::exchange(progress_->is_in_flight, true))
      return progress_->waiting.push_back([self = shared_from_this()] { self->start(); });
    for (std::size_t index = 0; index < records_.size(); ++index)
      if (!progress_->written[index])
        missing_.push_back(index);
    send();
  }

private:
  void send() {
    unreported_ = missing_.size();
    if (unreported_ == 0)
      return finish();
    std::vector<client::new_record> records;
    for (const auto index : missing_)
      records.push_back(records_[index]);
    context_.writer.write(call_.held->clients->producer(), call_.name(), std::move(records),
                          std::bind_front(&topic_write::on_delivery, shared_from_this()));
  }

  void finish() {
    respond();
    progress_->is_in_flight = false;
    for (auto& repeat : std::exchange(progress_->waiting, {}))
      supervision::run_after(context_.self, {}, std::move(repeat));
  }

  void on_delivery(const client::delivery& delivery, const result<void>& outcome) {
    for (std::uint32_t i = 0; outcome && i < delivery.count; ++i)
      progress_->written[missing_[delivery.first_id + i]] = {delivery.partition, delivery.base_offset + i};
    collateral_ += delivery.is_collateral ? delivery.count : 0;
    if (!outcome) {
      const auto status = delivery.may_be_written  ? 504
                          : delivery.is_collateral ? 503
                                                   : status_of(delivery.what.code, 503);
      if (status_ == 200 || status_ == 503 || status == 504)
        std::tie(status_, why_) = std::pair{status, detail_with_advice(outcome.error())};
    }
    if ((unreported_ -= delivery.count) > 0)
      return;
    if (std::exchange(collateral_, 0) < missing_.size())
      return finish();
    status_ = 200; // the broker has only rejected another request's record in the same batch
    supervision::run_after(context_.self, {}, [self = shared_from_this()] { self->send(); });
  }

  void respond() const {
    nlohmann::json body;
    if (status_ != 200)
      body["error"] = why_;
    if (status_ == 504)
      body["outcome"] = "unknown";
    if (const auto count = std::ranges::count_if(records_, [](const auto& one) { return !one.key; });
        count > 0 && call_.parameter("key_field"))
      body["without_key"] = count;
    auto& offsets = body["offsets"] = nlohmann::json::array();
    for (const auto& one : progress_->written)
      offsets.push_back(one ? nlohmann::json{{"partition", one->first.value()}, {"offset", one->second.value()}}
                            : nlohmann::json());
    call_.respond(admin::json_response(body, status_));
  }

  route_context& context_;
  route_call call_;
  std::vector<client::new_record> records_;
  std::shared_ptr<write_progress> progress_;
  std::vector<std::size_t> missing_; ///< the indexes of the records that this attempt writes
  std::size_t unreported_ = 0;
  std::size_t collateral_ = 0;
  unsigned status_ = 200;
  std::string why_;
};

enum class body_format : std::uint8_t { whole, lines, array };

/// How the body becomes records.
struct record_plan {
  body_format format = body_format::whole;
  std::vector<std::string_view> values{};
  std::optional<schema_client::field_path> key_field{};
};

std::unexpected<http::http_response> bad_write(unsigned status, const std::string& why) {
  return std::unexpected{admin::refusal(status, why)};
}

/// Nothing for an unknown value of `split`.
std::optional<body_format> format_of(const http::http_request& request) {
  if (strings::equal_ignoring_case(request.text("split"), "array"))
    return body_format::array;
  if (strings::equal_ignoring_case(request.text("split"), "lines"))
    return body_format::lines;
  if (request.query.contains("split"))
    return std::nullopt;
  const auto type = request.media_type();
  const auto has_lines = type == "application/x-ndjson" || type == "application/ndjson" || type == "application/jsonl"
                         || type == "application/jsonlines" || type == "application/x-jsonlines";
  return has_lines ? body_format::lines : body_format::whole;
}

std::expected<record_plan, http::http_response> plan_of(const route_call& call) {
  const auto& body = call.request.body;
  const auto format = format_of(call.request);
  if (!format)
    return bad_write(400, "split must be lines or array");
  record_plan plan{*format};
  const std::string parts = plan.format == body_format::lines ? "lines" : "elements";
  if (plan.format != body_format::whole && is_utf16(body))
    return bad_write(415, "the " + parts + " are encoded as UTF-16: send them as UTF-8");
  if (plan.format == body_format::whole) {
    plan.values.emplace_back(body);
  } else if (plan.format == body_format::lines) {
    plan.values = record_lines(body, records_max);
  } else {
    auto elements = array_elements(body, records_max);
    if (!elements)
      return bad_write(400, "with split=array, the body must be a JSON array: " + elements.error().detail);
    plan.values = std::move(*elements);
  }
  if (plan.values.size() > records_max)
    return bad_write(413, "the body has more than " + std::to_string(records_max) + ' ' + parts);
  if (const auto name = call.parameter("key_field")) {
    auto field = schema_client::field_path::parse(*name);
    if (!field)
      return bad_write(400, "key_field is invalid: " + field.error().detail);
    if (field->is_on_key)
      return bad_write(400, "key_field must be in the value: write value." + *name);
    if (std::ranges::any_of(plan.values, [](auto value) { return value.size() > keyed_record_max_bytes; }))
      return bad_write(413,
                       "with key_field, a record has at most " + std::to_string(keyed_record_max_bytes) + " bytes");
    plan.key_field = std::move(*field);
  }
  return plan;
}

std::vector<client::new_record> records_of(const route_call& call, const record_plan& plan) {
  client::new_record common;
  if (const auto key = call.parameter("key"))
    common.key = bytes::copy_of(*key);
  for (const auto& [name, value] : call.message_headers())
    common.headers.push_back({std::string{name}, bytes::copy_of(value)});
  if (const auto caller = worker::caller_name(call.client.user.name);
      !caller.empty() && !call.request.header("idempotency-key").empty())
    common.headers.push_back({std::string{caller_header}, bytes::copy_of(caller)});
  for (const auto& [name, value] : passed_headers(call.request))
    common.headers.push_back({name, bytes::copy_of(value)});
  const auto body = bytes::copy_of(call.request.body);
  std::vector<client::new_record> records;
  for (const auto value : plan.values) {
    auto& record = records.emplace_back(common);
    if (const auto text = plan.format == body_format::array ? string_content(value) : std::nullopt)
      record.value = bytes::copy_of(*text);
    else
      record.value = body.slice(static_cast<std::size_t>(value.data() - call.request.body.data()), value.size());
    if (const auto key = plan.key_field ? key_in(record.value->view(), *plan.key_field) : std::nullopt)
      record.key = bytes::copy_of(*key);
    for (auto& header : record.headers) // or an actor would take the records for repeats of each other
      if (plan.format != body_format::whole && header.key == idempotency_header)
        header.value = bytes::copy_of(std::string{header.value->view()} + '/' + std::to_string(records.size()));
  }
  return records;
}

/// The same for a repeat: the user, the topic, the Idempotency-Key, and all that decides the keys and values.
std::string repeat_digest(const route_call& call, const metadata::topic& topic, body_format format) {
  std::string parts;
  for (const auto& part : {call.client.user.name, topic.id.to_string(), std::to_string(static_cast<int>(format))})
    worker::append_sized(parts, part);
  worker::append_sized(parts, call.request.header("idempotency-key"));
  worker::append_sized(parts, security::digest(security::scram_hash::sha_256, call.request.body));
  for (const auto& [name, value] : call.request.query) {
    worker::append_sized(parts, name);
    worker::append_sized(parts, value);
  }
  return security::digest(security::scram_hash::sha_256, parts);
}

std::shared_ptr<write_progress> progress_of(route_context& context, const route_call& call,
                                            const metadata::topic& topic, const record_plan& plan) {
  if (call.request.header("idempotency-key").empty())
    return std::make_shared<write_progress>(plan.values.size());
  const auto now_ms = context.self->clock().now().time_since_epoch() / std::chrono::milliseconds{1};
  return context.writes.find_or_add(repeat_digest(call, topic, plan.format), plan.values.size(), now_ms);
}

} // namespace

void write_topic(route_context& context, route_call call) {
  const auto* topic = permitted_topic(context, call, metadata::acl_operation::write);
  if (topic == nullptr)
    return;
  auto plan = plan_of(call);
  if (!plan)
    return call.respond(std::move(plan.error()));
  if (plan->values.size() > 1) {
    if (records_bytes(call.request, plan->values.size()) > expanded_request_max_bytes)
      return call.respond(admin::refusal(413, "with their keys and their headers, the records have more than "
                                                  + std::to_string(expanded_request_max_bytes)
                                                  + " bytes: send fewer at once"));
    if (!reserve_memory(context, call.request, request_cost_bytes(call.request, plan->values.size()), *call.held,
                        call.respond))
      return;
  }
  auto records = records_of(call, *plan);
  auto progress = progress_of(context, call, *topic, *plan);
  std::string{}.swap(call.request.body);
  std::make_shared<topic_write>(context, std::move(call), std::move(records), std::move(progress))->start();
}

} // namespace troupe::http_listener
