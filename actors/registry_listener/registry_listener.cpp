#include "actors/registry_listener/registry_listener.hpp"

#include "actors/admin/access_control.hpp"
#include "actors/registry/gateway.hpp"
#include "actors/registry/job_queue.hpp"
#include "actors/registry_listener/login_cache.hpp"
#include "actors/security/node_security.hpp"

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
constexpr std::size_t login_threads = 2;
/// The gateway may start its last attempt after ten seconds, and wait as long for it.
constexpr http::http_limits registry_limits{.body_max_bytes = 4 * limits::mib, .handler_ms = 25'000};

http_response to_http(response answer) { return {answer.status, std::string{response_type}, std::move(answer.body)}; }

class registry_site final : public http::site, public std::enable_shared_from_this<registry_site> {
public:
  registry_site(caf::actor_system& system, listener_settings settings, admin::admin_environment environment)
      : settings_(std::move(settings)), environment_(std::move(environment)),
        login_jobs_(std::make_shared<job_queue>(system, login_threads)) {}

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
    // python-schema-registry-client sends an empty name and password if it has none.
    auto is_blank = request.header("authorization") == "Basic Og==" && !request.client.certificate_subject;
    if (is_blank || !admin::has_credentials(request)) {
      if (settings_.requires_login)
        return respond(to_http(error_response(api_code::unauthenticated, "Authentication required")));
      const security::principal anonymous{.host = request.client.host};
      return submit(std::move(request), anonymous, std::move(respond));
    }
    if (environment_.phase->load() == admin::node_phase::starting || image->cluster_id().empty())
      return respond(error(503, "The node has not loaded its users yet"));
    if (request.header("authorization").empty()) // a certificate, which TLS has verified
      return log_in(std::move(request), image, respond);
    if (auto user = logins_.find(request, image, environment_.clock->wall())) {
      if (request.client.has_new_credentials)
        environment_.security->audit_login(*user, registry_names.audited, "HTTP");
      return submit(std::move(request), *user, std::move(respond));
    }
    if (!login_jobs_->add([self = shared_from_this(), request = std::move(request), users = image, respond]() mutable {
          self->log_in(std::move(request), users, respond);
        }))
      respond(error(503, "Too many logins are waiting; retry later"));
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
  void log_in(http_request request, const metadata::image_ptr& users, const http::responder& respond) {
    auto verified = admin::verify_credentials(environment_, *users, request, registry_names);
    if (!verified)
      return respond(to_http(error_response(api_code::unauthenticated, verified.error().detail)),
                     std::chrono::milliseconds{environment_.failed_login_delay_ms});
    if (!request.header("authorization").empty())
      logins_.add(request, users, verified->user, verified->expires, environment_.clock->wall());
    submit(std::move(request), verified->user, respond);
  }

  void submit(http_request request, const security::principal& user, http::responder respond) const {
    environment_.schemas->submit(
        {request.method == "HEAD" ? "GET" : std::move(request.method), std::move(request.segments),
         std::move(request.query), std::move(request.body)},
        user, [respond = std::move(respond)](response answer) { respond(to_http(std::move(answer))); });
  }

  const listener_settings settings_;
  const admin::admin_environment environment_;
  const std::shared_ptr<job_queue> login_jobs_;
  login_cache logins_;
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
  return http::start_loop(system, "schemas").map([&](const loop_ptr& loop) {
    return http::spawn_on_loop<listener_state>(system, "registry_listener", loop, settings, environment);
  });
}

} // namespace troupe::registry
