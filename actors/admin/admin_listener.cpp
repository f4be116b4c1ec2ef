#include "actors/admin/admin_listener.hpp"

#include "actors/admin/access_control.hpp"
#include "actors/admin/health.hpp"
#include "actors/admin/problem_watch.hpp"

#include <spdlog/spdlog.h>

namespace troupe::admin {

struct admin_site final : http::site {
  std::string allowed_hosts;
  admin_environment environment;
  pages_actor pages;

  std::optional<http_response> screen(const http_request& request) const override {
    return screen_request(request, allowed_hosts);
  }

  void handle(http_request request, http::responder respond) override {
    if (auto response = apply_logout(request))
      return respond(std::move(*response));
    if (request.path != "/health" || request.text("problems") == "false")
      return dispatch(environment, pages, std::move(request), std::move(respond));
    environment.problems->refresh(
        environment, std::bind_front(dispatch, environment, pages, std::move(request), std::move(respond)));
  }

  // Health is answered here, so that it does not wait for a large page or a password check, unless it has
  // details that this client may or may not see.
  static void dispatch(const admin_environment& node, const pages_actor& to, http_request request,
                       http::responder respond) {
    const auto& access = node.access;
    auto most_open = node; // only the pages learn the brokers' rules
    most_open.access.is_known = true;
    auto health = health_page(most_open, request);
    if (health && (access.requires_login || access.enforces_acls() || !access.is_known)) {
      auto brief = public_health_page(node, request);
      auto is_stranger = access.requires_login && !access.listener.insecure && !has_credentials(request);
      health = brief && (is_stranger || brief->body == health->body) ? brief : std::nullopt;
    }
    if (health)
      respond(std::move(*health));
    else
      caf::anon_send(to, page_request{std::move(request), std::move(respond)});
  }

  bool is_probe(const http_request& request) const override {
    return is_monitoring_path(request.path) || request.path == pre_stop_path;
  }

  http_response error(unsigned status, std::string_view why) const override { return refusal(status, why); }
  void add_headers(http_response& response) const override { add_security_headers(response); }
  void tls_failed(const std::string& host, const std::string& cause) override {
    report_failed_login(environment, host, {}, "SSL", cause);
  }
};

admin_listener_state::admin_listener_state(caf::event_based_actor* self, loop_ptr loop, const admin_settings& settings,
                                           const admin_environment& environment)
    : self_(self), site_(std::make_shared<admin_site>()), server_(self, std::move(loop),
                                                                  {"admin_listener",
                                                                   "admin_connection",
                                                                   {settings.host, settings.port},
                                                                   environment.clock,
                                                                   settings.connections_max,
                                                                   settings.tls,
                                                                   {},
                                                                   settings.connections_max / 2},
                                                                  site_) {
  site_->allowed_hosts = settings.host + ',' + settings.allowed_hosts;
  site_->environment = environment;
  site_->environment.problems = std::make_shared<problem_watch>(net::written_address(settings.host, settings.port));
}

admin_listener_state::~admin_listener_state() {
  site_->environment.problems->stop();
  if (site_->pages)
    caf::anon_send_exit(site_->pages, caf::exit_reason::user_shutdown);
}

caf::behavior admin_listener_state::start() {
  const auto& environment = site_->environment;
  site_->pages = environment.own_thread ? self_->spawn<caf::detached + caf::monitored>(pages, environment)
                                        : self_->spawn<caf::monitored>(pages, environment);
  self_->set_down_handler([this](caf::down_msg& down) {
    if (!server_.on_down(down))
      self_->quit(down.reason ? down.reason : caf::make_error(caf::exit_reason::unhandled_exception));
  });
  self_->set_exit_handler([this](caf::exit_msg& message) { self_->quit(message.reason); });
  return server_.handlers([this] { self_->send(site_->pages, pages_tick{}); })
      .or_else([this](open_admin_listener) { return open(); },
               [this](const view_update& update) { self_->send(site_->pages, update); },
               [this](environment_update& update) {
                 update.environment.problems = site_->environment.problems;
                 site_->environment = update.environment;
                 self_->send(site_->pages, update);
               });
}

caf::result<std::uint16_t> admin_listener_state::open() {
  auto port = server_.open();
  if (!port)
    return caf::make_error(caf::sec::cannot_open_port, port.error().detail);
  const auto& settings = server_.settings();
  spdlog::info("admin_listener: health, metrics and the console are at {}://{}/", settings.tls ? "https" : "http",
               net::written_address(settings.address.host, *port));
  return *port;
}

result<caf::actor> spawn_admin_listener(caf::actor_system& system, const admin_settings& settings,
                                        const admin_environment& environment) {
  return http::start_loop(system, "http").transform([&](const loop_ptr& loop) {
    return http::spawn_on_loop<admin_listener_state>(system, "admin_listener", loop, settings, environment);
  });
}

} // namespace troupe::admin
