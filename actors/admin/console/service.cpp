#include "actors/admin/console/service.hpp"

#include "actors/admin/console/api.hpp"
#include "actors/admin/console/confirmation.hpp"
#include "actors/admin/console/error_text.hpp"
#include "actors/admin/console/fetch_cache.hpp"
#include "actors/admin/console/user_connection.hpp"
#include "actors/admin/full_disks.hpp"
#include "actors/operations/number_text.hpp"
#include "actors/security/node_security.hpp"
#include "runtime/client/broker_errors.hpp"
#include "runtime/security/quota.hpp"

namespace troupe::admin {

namespace {

/// With a write's timeout, less than http_limits::handler_ms: a change does not start after its client was given up.
constexpr std::chrono::seconds console_queue_timeout{4};
constexpr admin_client_options console_write_options{.timeout_ms = 8'000};
/// No retries: the browser polls, and should see the cause at once.
constexpr admin_client_options console_read_options{.timeout_ms = 4'000, .retry_backoff_ms = 4'000};

unsigned http_status_of(errc code) {
  switch (code) {
  case errc::permission_denied:
  case errc::topic_authorization_failed:
    return 403;
  case errc::not_found:
  case errc::group_not_found:
  case errc::unknown_topic_or_partition:
    return 404;
  case errc::topic_already_exists:
  case errc::group_not_empty:
    return 409;
  case errc::offset_not_available: // an actor is paused or has failed, or a leader is new
    return 503;
  default:
    return client::is_transient(code) ? 503 : 400;
  }
}

http_response console_overloaded() { return refusal(503, "too many console requests are waiting; retry later"); }

/// A broker throttles by pausing a connection, which has no effect here: each request has a new one.
std::optional<http_response> check_quota(const console_request& request) {
  const auto& node = request.environment.security;
  const auto& quota = request.route->quota;
  auto throttle_ms =
      node && quota ? node->charge(request.view->image->security(), *quota, request.user, console_client_id, 0) : 0;
  if (throttle_ms == 0)
    return std::nullopt;
  return refusal(429, request.user.name + " has exceeded the quota " + std::string{security::quota_name(*quota)}
                          + "; retry in " + std::to_string(throttle_ms / 1000 + 1) + " s");
}

} // namespace

console_service::console_service() : fetched_(std::make_shared<fetch_cache>()) {}

void console_service::submit(console_request request) {
  if (!request.environment.console || request.environment.phase->load() != node_phase::ready)
    return request.respond(refusal(503, "this node is starting or stopping"));
  auto respond = request.respond;
  auto& pool = request.route->waits_for_actor ? actor_callers_ : workers_;
  auto job = [this, request = std::move(request)] {
    try {
      request.respond(serve(request));
    } catch (const std::exception& problem) { // from the JSON library, about another node's page
      request.respond(refusal(500, problem.what()));
    }
  };
  if (!pool.post(std::move(job)))
    respond(console_overloaded());
}

http_response console_service::serve(const console_request& request) {
  if (std::chrono::steady_clock::now() > request.received + console_queue_timeout)
    return console_overloaded();
  auto arguments = api_arguments::parse(request.http, request.route->parameters);
  if (!arguments)
    return refusal(400, arguments.error().detail);
  if (auto refused = check_quota(request))
    return std::move(*refused);
  const auto& backend = *request.environment.console;
  const user_connection connection{backend, request.user};
  admin_client admin{connection.access(),
                     request.route->kind == route_kind::write ? console_write_options : console_read_options};
  std::shared_ptr<const cluster_stats> stats;
  auto get_stats = [&]() -> const cluster_stats& {
    if (!stats)
      stats = current_stats(backend.relay);
    return *stats;
  };
  api_call call{request, *arguments, admin, get_stats, fetched_.get()};
  auto body = handle_confirmed(call);
  if (body)
    return json_response(*body);
  const auto& problem = body.error();
  if (is_changed_plan(problem))
    return refusal(412, problem.detail);
  return naming_full_disks(refusal(http_status_of(problem.code), with_codes_in_words(operations::sentence_of(problem))),
                           full_disks_in(*request.view->image));
}

std::shared_ptr<const cluster_stats> console_service::current_stats(const caf::actor& relay) {
  std::lock_guard lock{stats_mutex_};
  if (stats_ && std::chrono::steady_clock::now() < stats_expiry_)
    return stats_;
  const cluster_stats none;
  stats_ = std::make_shared<cluster_stats>(
      merge_stats(fetch_pages(relay, std::string{node_stats_target}), stats_ ? *stats_ : none));
  stats_expiry_ = std::chrono::steady_clock::now() + std::chrono::seconds{1};
  return stats_;
}

} // namespace troupe::admin
