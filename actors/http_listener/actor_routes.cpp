// POST and GET /actors/NAME/KEY and /webhooks/NAME/KEY. The responses are built in the user's actor_caller.
#include "actors/application/actor_caller.hpp"
#include "actors/http_listener/passed_headers.hpp"
#include "actors/http_listener/record_text.hpp"
#include "actors/http_listener/routes.hpp"
#include "actors/security/node_security.hpp"
#include "config/text/quantity.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/metadata/actor_definition.hpp"
#include "runtime/worker/asks/state_read.hpp"

#include <troupe/refusal.hpp>

#include <nlohmann/json.hpp>

namespace troupe::http_listener {

namespace {

http::http_response value_response(std::string value) {
  std::string type{content_type_of(value)};
  return {200, std::move(type), std::move(value)};
}

/// Whether this node knows the actor, or its file declares it. If a broker then does not find it, a retry can succeed.
bool is_expected(const route_context& context, const std::string& actor) {
  return context.image->actors().contains(actor)
         || (context.declared_actors.contains(actor) && !was_deleted(context, "actor", actor));
}

bool is_not_found(const error& why) { return why == errc::not_found || why == errc::unknown_topic_or_partition; }

http::http_response failure_response(const error& why, bool is_actor_expected) {
  return admin::refusal(is_not_found(why) && !is_actor_expected ? 404 : status_of(why.code, 503),
                        detail_with_advice(why));
}

http::http_response ask_response(result<std::string> reply, bool is_actor_expected) {
  if (reply)
    return value_response(std::move(*reply));
  const auto refused = refusal_in(reply.error());
  if (!refused)
    return failure_response(reply.error(), is_actor_expected);
  auto response = value_response(refused->body());
  response.status = static_cast<unsigned>(refused->status());
  return response;
}

// The brokers check again, but the caller's producer would wait for an input that it may not describe, and write the
// ask once the user gets the permission.
std::optional<metadata::acl_operation> missing_on_input(const route_context& context, const route_call& call) {
  const auto* configs = context.image->actors().find(call.name());
  if (context.node.security->acls() == nullptr || configs == nullptr)
    return std::nullopt;
  const auto listed = configs->find("inputs"); // parsing the whole definition would copy its script
  const auto inputs = metadata::split_list(listed == configs->end() ? std::string_view{} : listed->second);
  if (inputs.empty())
    return std::nullopt;
  return missing_permission(context, call.client.user, metadata::acl_operation::write, inputs.front(), "POST /actors");
}

struct ask_parts {
  std::int64_t timeout_ms = 0;
  std::vector<std::pair<std::string_view, std::string>> headers;
  http::header_fields further_headers;
};

void send_ask(route_context& context, route_call& call, ask_parts options) {
  if (const auto missing = missing_on_input(context, call)) {
    const auto needed = missing == metadata::acl_operation::describe
                            ? "Describe on its first input"
                            : worker::permissions_to_reach(metadata::changelog_topic(call.name()));
    return call.respond(admin::refusal(403, "actor '" + call.name() + "': permission denied: it needs " + needed));
  }
  auto done = [respond = call.respond, expected = is_expected(context, call.name())](result<std::string> reply) {
    respond(ask_response(std::move(reply), expected));
  };
  auto on_unknown_outcome = [respond = call.respond](const error& why) {
    const auto can_be_repeated = !is_not_found(why) && status_of(why.code, 504) == 504;
    respond(admin::json_response({{"error", why.detail}, {"outcome", "unknown"}}, can_be_repeated ? 504 : 409));
  };
  caf::anon_send(call.held->clients->caller(),
                 detail::actor_message{call.name(), std::move(call.request.segments[2]), std::move(call.request.body),
                                       true, options.timeout_ms, std::move(done), std::move(options.headers),
                                       std::move(on_unknown_outcome), std::move(options.further_headers)});
}

} // namespace

void ask_actor(route_context& context, route_call call) {
  const auto timeout = call.parameter("timeout");
  const auto timeout_ms = timeout ? config::parse_duration_ms(*timeout).value_or(0) : call_timeout_ms;
  if (timeout_ms < 1 || timeout_ms > ask_timeout_max_ms)
    return call.respond(admin::refusal(400, "timeout must be a duration of at most "
                                                + std::to_string(ask_timeout_max_ms / 1000)
                                                + "s, such as 500ms or 30s"));
  send_ask(context, call, {timeout_ms, call.message_headers(), passed_headers(call.request)});
}

void deliver_webhook(route_context& context, route_call call) {
  auto headers = webhook_headers(call.request);
  if (!headers)
    return call.respond(admin::refusal(400, headers.error().detail));
  call.request.query.clear(); // a parameter such as `type` is the sender's own
  send_ask(context, call, {call_timeout_ms, call.message_headers(), std::move(*headers)});
}

void read_actor(route_context& context, route_call call) {
  const auto instance = strings::to_number<std::int32_t>(call.parameter("instance").value_or("-1"));
  if (!instance)
    return call.respond(admin::refusal(400, "instance must be a number"));
  const auto& key = call.request.segments[2];
  const std::string store{call.request.text("store")};
  auto done = [respond = call.respond, expected = is_expected(context, call.name()), name = call.name(), key,
               store](result<wire::read_actor_response> found) {
    if (!found)
      respond(failure_response(found.error(), expected));
    else if (found->rows.empty())
      respond(admin::refusal(404, "actor '" + name + "' has no key '" + key + "'"
                                      + (store.empty() ? "" : " in a store '" + store + "'")));
    else
      respond(value_response(std::string{found->rows.front().value.view()}));
  };
  wire::read_actor_request request{call.name(), wire::actor_read::get, *instance, store, {bytes::copy_of(key)}};
  caf::anon_send(call.held->clients->caller(),
                 detail::actor_query{std::move(request), call_timeout_ms, std::move(done)});
}

} // namespace troupe::http_listener
