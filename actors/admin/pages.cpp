#include "actors/admin/pages.hpp"

#include "actors/admin/access_control.hpp"
#include "actors/admin/assets.hpp"
#include "actors/admin/console/api.hpp"
#include "actors/admin/console/security_probe.hpp"
#include "actors/admin/health.hpp"
#include "actors/admin/problem_watch.hpp"
#include "actors/admin/v1_cluster.hpp"
#include "actors/admin/v1_pages.hpp"
#include "actors/interface/threads.hpp"
#include "runtime/metrics/text.hpp"
#include "runtime/net/address.hpp"

#include <nlohmann/json.hpp>

namespace troupe::admin {

namespace {

constexpr std::size_t awaiting_probe_max = 64;

} // namespace

http_response pages_state::page(const http_request& request) const {
  if (request.path == "/metrics") {
    http_response response{200, std::string{metrics::text_content_type}, metrics::to_text(*environment_.registry)};
    metrics::text_sink sink{response.body};
    collect_cluster(environment_, *view_, sink);
    if (environment_.problems)
      environment_.problems->collect(environment_, sink);
    if (request.text("detail") == "partitions")
      environment_.partitions->collect_partitions(sink);
    return response;
  }
  if (const auto* file = find_asset(request.path))
    return asset_response(*file);
  if (auto found = v1_page(environment_, *view_, request))
    return std::move(*found);
  return refusal(404, "there is no such page");
}

void pages_state::start(admin_environment environment) {
  environment_ = std::move(environment);
  own_access_ = environment_.access;
  has_caught_up_ = false;
  update({view_});
}

void pages_state::update(const view_update& update) {
  view_ = update.view;
  environment_.access = brokers_.policy(own_access_, *view_->image);
  probe();
}

void pages_state::probe() {
  if (is_probing_ || environment_.access.is_known || !environment_.console)
    return;
  if (auto wanted = brokers_.unreported(*view_->image); !wanted.empty())
    is_probing_ = console_.run([wanted, backend = environment_.console, to = self_->address()] {
      security_probed probed{probe_brokers(*backend, wanted)};
      caf::anon_send(caf::actor_cast<caf::actor>(to), std::move(probed));
    });
}

void pages_state::take(const security_probed& probed) {
  is_probing_ = false;
  brokers_.learn(probed.reports);
  environment_.access = brokers_.policy(own_access_, *view_->image);
  for (auto& request : std::exchange(awaiting_probe_, {}))
    serve(request);
}

void pages_state::serve_blocking(const http::responder& respond, std::function<http_response()> page) {
  if (!console_.run([respond, page = std::move(page)] { respond(page()); }))
    respond(refusal(503, "too many requests are waiting; retry later"));
}

// A node stays caught up when it falls behind later: under overload all could, and clients would find no node.
bool pages_state::serve_probe(const page_request& request) {
  const auto& [what, respond] = request;
  if (what.path == caught_up_path) {
    has_caught_up_ = environment_.phase->load() == node_phase::ready
                     && (has_caught_up_ || is_caught_up(environment_, *view_->image));
    respond(json_response({{"caught_up", has_caught_up_}}, has_caught_up_ ? 200 : 503));
  } else if (what.path != pre_stop_path) {
    return false;
  } else if (!net::is_loopback(what.client.host) || is_forwarded(what)) {
    respond(refusal(403, "this route is served only over loopback, and not through a proxy"));
  } else if (what.method != "POST") {
    respond(method_refusal("POST", "this route needs POST"));
  } else {
    serve_blocking(respond, [turn = stop_turn_, environment = environment_] { return turn->ask(environment); });
  }
  return true;
}

void pages_state::request(page_request& request) {
  if (serve_probe(request))
    return;
  probe();
  if (is_probing_ && request.what.path != "/health" && !environment_.access.is_known
      && awaiting_probe_.size() < awaiting_probe_max)
    awaiting_probe_.push_back(std::move(request));
  else
    serve(request);
}

void pages_state::serve(page_request& request) {
  const auto& respond = request.respond;
  auto user = admit(environment_, *view_->image, request.what);
  auto refused = [&] { return public_health_page(environment_, request.what).value_or(user.error()); };
  if (!user && user.error().status == 401 && has_credentials(request.what))
    respond(refused(), std::chrono::milliseconds{environment_.failed_login_delay_ms});
  else if (!user)
    respond(refused());
  else if (auto health =
               health_page(environment_, request.what,
                           is_authorized(environment_, *view_->image, *user, metadata::acl_operation::describe_configs,
                                         metadata::acl_resource::cluster, {})))
    respond(std::move(*health));
  else if (const auto* route = find_route(request.what).target)
    console_.submit({route, std::move(request.what), std::move(*user), environment_, view_, respond});
  else if (request.what.path == ok_to_stop_path)
    serve_blocking(respond, std::bind_front(ok_to_stop_page, environment_, request.what));
  else
    respond(page(request.what));
}

pages_actor::behavior_type pages(pages_actor::stateful_pointer<pages_state> self, admin_environment environment) {
  auto* state = &self->state;
  if (environment.own_thread)
    name_thread(pages_state::name);
  state->start(std::move(environment));
  return {
      [state](page_request& m) { state->request(m); },
      [state](const view_update& m) { state->update(m); },
      [state](pages_tick) { state->probe(); },
      [state](const security_probed& m) { state->take(m); },
      [state](const environment_update& m) { state->start(m.environment); },
  };
}

} // namespace troupe::admin
