#include "actors/http_listener/routes.hpp"

#include "actors/security/node_security.hpp"

#include <troupe/actor_calls.hpp>

namespace troupe::http_listener {

bool has_lines(const http::http_request& request) {
  const auto type = request.media_type();
  return type == "application/x-ndjson" || type == "application/ndjson" || type == "application/jsonl"
         || type == "application/jsonlines" || type == "application/x-jsonlines";
}

std::optional<std::string> route_call::parameter(const std::string& which) const {
  const auto found = request.query.find(which);
  return found == request.query.end() ? std::nullopt : std::optional{found->second};
}

std::vector<std::pair<std::string_view, std::string>> route_call::message_headers() const {
  return detail::headers_for({.idempotency_key = std::string{request.header("idempotency-key")},
                              .traceparent = std::string{request.header("traceparent")}},
                             request.text("type"));
}

// The brokers check again, but to a client a topic that it may not describe only looks like one that is slow to appear.
const metadata::topic* permitted_topic(const route_context& context, const route_call& call,
                                       metadata::acl_operation operation) {
  const auto& user = call.client.user;
  if (!context.node.security->authorize(context.image->security(), user, operation, metadata::acl_resource::topic,
                                        call.name(), call.request.method + " /topics")) {
    call.respond(admin::refusal(403, user.name + " is not authorized: this needs "
                                         + (operation == metadata::acl_operation::read ? "Read" : "Write")
                                         + " on topic '" + call.name() + "'"));
    return nullptr;
  }
  const auto* topic = context.image->find_topic(call.name());
  if (!topic)
    call.respond(admin::refusal(404, "there is no topic '" + call.name() + "'"));
  return topic;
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
  case errc::not_found:
  case errc::unknown_topic_or_partition:
    return 404;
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
