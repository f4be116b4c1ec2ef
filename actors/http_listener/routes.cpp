#include "actors/http_listener/routes.hpp"

#include "actors/http_listener/passed_headers.hpp"
#include "actors/security/node_security.hpp"
#include "runtime/metadata/permission_text.hpp"

#include <troupe/actor_calls.hpp>

namespace troupe::http_listener {

std::optional<std::string> route_call::parameter(const std::string& which) const {
  const auto found = request.query.find(which);
  return found == request.query.end() ? std::nullopt : std::optional{found->second};
}

std::vector<std::pair<std::string_view, std::string>> route_call::message_headers() const {
  return detail::headers_for({.idempotency_key = std::string{request.header("idempotency-key")}}, request.text("type"));
}

/// Each record repeats the key and the headers.
std::size_t records_bytes(const http::http_request& request, std::size_t records) {
  constexpr std::size_t record_bytes = 256;
  auto repeated = request.path.size() + request.header("idempotency-key").size();
  for (const auto& [name, value] : request.query)
    repeated += value.size();
  for (const auto& [name, value] : passed_headers(request)) // a request may repeat an empty header thousands of times
    repeated += sizeof(client::new_header) + name.size() + value.size();
  return request.body.size() + records * (record_bytes + repeated);
}

/// A record exists twice: in the producer's queue and in its batch. A key from a field may be as large as its record.
std::size_t request_cost_bytes(const http::http_request& request, std::size_t records) {
  constexpr std::size_t request_bytes = limits::kib;
  const auto keys_bytes = request.query.contains("key_field") ? request.body.size() : 0;
  return request_bytes + 2 * (records_bytes(request, records) + keys_bytes);
}

bool reserve_memory(const route_context& context, const http::http_request& request, std::size_t size_bytes,
                    request_holdings& held, const http::responder& respond) {
  held.ticket = nullptr;
  const std::string kind = request.segments[0] == "topics" ? "/topics/" : "/actors/";
  auto ticket = context.waiting->admit(kind + request.segments[1], size_bytes);
  if (ticket)
    held.ticket = std::move(*ticket);
  else
    respond(std::move(ticket.error()));
  return ticket.has_value();
}

bool was_deleted(const route_context& context, std::string_view kind, const std::string& name) {
  const auto names = context.image->deleted_names().find(kind);
  return names != context.image->deleted_names().end() && std::ranges::count(*names->second, name) > 0;
}

http::http_response missing_topic(const route_context& context, const std::string& name) {
  if (context.declared_topics.contains(name) && !was_deleted(context, "topic", name))
    return admin::refusal(503,
                          "there is no topic '" + name + "' yet, although the node's file declares it; retry later");
  return admin::refusal(404, "there is no topic '" + name + "'");
}

// The brokers check again, but to a client a topic that it may not describe only looks like one that is slow to appear.
std::optional<metadata::acl_operation> missing_permission(const route_context& context, const security::principal& user,
                                                          metadata::acl_operation operation, std::string_view topic,
                                                          std::string_view request) {
  for (const auto needed : {operation, metadata::acl_operation::describe})
    if (!context.node.security->authorize(context.image->security(), user, needed, metadata::acl_resource::topic, topic,
                                          request))
      return needed;
  return std::nullopt;
}

const metadata::topic* permitted_topic(const route_context& context, const route_call& call,
                                       metadata::acl_operation operation) {
  const auto& user = call.client.user;
  if (const auto missing =
          missing_permission(context, user, operation, call.name(), call.request.method + " /topics")) {
    call.respond(admin::refusal(403, user.name + " is not authorized: this needs "
                                         + metadata::permission_text(*missing, metadata::acl_resource::topic) + " '"
                                         + call.name() + "'"));
    return nullptr;
  }
  const auto* topic = context.image->find_topic(call.name());
  if (!topic)
    call.respond(missing_topic(context, call.name()));
  return topic;
}

std::string detail_with_advice(const error& why) {
  if (why == errc::too_large)
    return why.detail + "; raise the topic's max.message.bytes";
  if (why == errc::batch_beyond_segment)
    return why.detail + "; raise the topic's segment.bytes";
  return why.detail;
}

unsigned status_of(errc code, unsigned otherwise) {
  switch (code) {
  case errc::invalid_request:
  case errc::invalid_argument:
  case errc::invalid_topic:
  case errc::policy_violation:
    return 400;
  case errc::permission_denied:
  case errc::topic_authorization_failed:
    return 403;
  case errc::too_large:
  case errc::batch_beyond_segment:
    return 413;
  case errc::invalid_record:
  case errc::invalid_timestamp:
    return 422;
  default:
    return otherwise;
  }
}

} // namespace troupe::http_listener
