#include "actors/registry_listener/registry_listener.hpp"

#include "actors/admin/login_checker.hpp"
#include "actors/registry/gateway.hpp"

#include <algorithm>

#include <spdlog/spdlog.h>

namespace troupe::registry {

namespace {

using http::http_request;
using http::http_response;

constexpr admin::listener_names registry_names{"registry_listener", "schema_registry"};
constexpr std::string_view response_type = "application/vnd.schemaregistry.v1+json";
constexpr std::array<std::string_view, 5> request_types{"", response_type, "application/vnd.schemaregistry+json",
                                                        "application/json", "application/octet-stream"};
/// The gateway may start its last attempt after ten seconds, and wait as long for it.
constexpr http::http_limits registry_limits{.body_max_bytes = 4 * limits::mib, .handler_ms = 25'000};

http_response to_http(response answer) { return {answer.status, std::string{response_type}, std::move(answer.body)}; }

class registry_site final : public http::site, public std::enable_shared_from_this<registry_site> {
public:
  registry_site(caf::actor_system& system, listener_settings settings, admin::admin_environment environment)
      : settings_(std::move(settings)), environment_(std::move(environment)),
        logins_(
            std::make_shared<admin::login_checker>(system, environment_, registry_names, settings_.requires_login)) {}

  metadata::image_ptr image = metadata::metadata_image::empty();

  std::optional<http_response> screen(const http_request& request) const override {
    // Only loopback protects such a listener, which a web page could get around by DNS rebinding.
    auto trusts_loopback = !settings_.requires_login && !settings_.address.insecure;
    if (trusts_loopback && request.header_count("host") > 0
        && !admin::is_own_host(request.header("host"), settings_.address.host + ',' + settings_.allowed_hosts))
      return error(403, "Host name not allowed: add it to admin_allowed_hosts, or use an IP address or localhost");
    if (admin::is_cross_origin(request))
      return error(403, "Cross-origin requests are not allowed");
    if (request.has_body && std::ranges::count(request_types, request.media_type()) == 0)
      return error(415, "The request needs the header Content-Type: application/json or " + std::string{response_type});
    return std::nullopt;
  }

  void handle(http_request request, http::responder respond) override {
    if (auto login = logins_->check_at_once(request, image))
      return submit(std::move(respond), std::move(request), *login);
    logins_->check_later(std::move(request), image,
                         std::bind_front(&registry_site::submit, shared_from_this(), respond));
  }

  http_response error(unsigned status, std::string_view why) const override {
    return to_http(error_response(status, why));
  }

  void add_headers(http_response& response) const override { admin::add_security_headers(response); }

  void tls_failed(const std::string& host, const std::string& cause) override {
    admin::report_failed_login(environment_, host, {}, "SSL", cause, registry_names);
  }

private:
  /// Runs on any thread.
  void submit(http::responder respond, http_request request, const admin::login_outcome& login) const {
    if (!login) {
      const auto& [status, why, delay] = login.error();
      return respond(status == 401 ? to_http(error_response(api_code::unauthenticated, why)) : error(status, why),
                     delay);
    }
    registry::request what{request.method == "HEAD" ? "GET" : std::move(request.method), std::move(request.segments),
                           std::move(request.query), std::move(request.body)};
    environment_.schemas->submit(std::move(what), login->user, [respond = std::move(respond)](response answer) {
      respond(to_http(std::move(answer)));
    });
  }

  const listener_settings settings_;
  const admin::admin_environment environment_;
  const std::shared_ptr<admin::login_checker> logins_;
};

class listener_state {
public:
  listener_state(caf::event_based_actor* self, loop_ptr loop, const listener_settings& settings,
                 const admin::admin_environment& environment)
      : self_(self), cache_(settings.cache),
        site_(std::make_shared<registry_site>(self->home_system(), settings, environment)),
        server_(self, std::move(loop),
                {"registry_listener",
                 "registry_connection",
                 {settings.address.host, settings.address.port},
                 environment.clock,
                 settings.connections_max,
                 settings.tls,
                 registry_limits},
                site_) {}

  caf::behavior start() {
    self_->set_down_handler([this](caf::down_msg& down) { server_.on_down(down); });
    self_->set_exit_handler([this](caf::exit_msg& message) { self_->quit(message.reason); });
    self_->send(cache_, metadata_subscription{caf::actor_cast<metadata_subscriber>(self_)});
    return server_.handlers().or_else([this](open_listener) { return open(); },
                                      [this](const metadata_update& update) { site_->image = update.image; });
  }

private:
  caf::result<std::uint16_t> open() {
    auto port = server_.open();
    if (!port)
      return caf::make_error(caf::sec::cannot_open_port, port.error().detail);
    const auto& settings = server_.settings();
    spdlog::info("registry_listener: the schema registry is at {}://{}", settings.tls ? "https" : "http",
                 net::written_address(settings.address.host, *port));
    return *port;
  }

  caf::event_based_actor* self_;
  metadata_cache_actor cache_;
  std::shared_ptr<registry_site> site_;
  http::server server_;
};

} // namespace

result<caf::actor> spawn_registry_listener(caf::actor_system& system, const listener_settings& settings,
                                           const admin::admin_environment& environment) {
  return http::start_loop(system, "schemas").transform([&](const loop_ptr& loop) {
    return http::spawn_on_loop<listener_state>(system, "registry_listener", loop, settings, environment);
  });
}

} // namespace troupe::registry
