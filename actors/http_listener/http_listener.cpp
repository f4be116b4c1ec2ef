#include "actors/http_listener/http_listener.hpp"

#include "actors/admin/full_disks.hpp"
#include "actors/admin/health.hpp"
#include "actors/admin/login_checker.hpp"
#include "actors/http/router.hpp"
#include "actors/http/server.hpp"
#include "actors/http_listener/browser_rules.hpp"
#include "actors/http_listener/passed_headers.hpp"
#include "actors/http_listener/request_body.hpp"
#include "actors/http_listener/routes.hpp"
#include "actors/scheduler/deadline_timer.hpp"
#include "actors/security/node_security.hpp"
#include "actors/supervision/supervisor.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/security/quota.hpp"
#include "runtime/worker/asks/requests.hpp"

#include <spdlog/spdlog.h>

namespace troupe::http_listener {

struct route {
  void (*handle)(route_context&, route_call);
  std::vector<std::string> parameters;
  /// A user who has exceeded one is refused. A stream is only slowed down, since browsers give up after a refusal.
  std::vector<metadata::quota_type> quotas;
  bool needs_user_clients = true;
  bool takes_any_parameter = false;
};

/// INTERNAL: a request for a route, from a connection, and again from the login_checker if that had to wait.
struct received_request {
  const route* target = nullptr;
  http::http_request request;
  http::responder respond;
  std::shared_ptr<request_holdings> held{};
  std::optional<admin::login_outcome> login{};
};

} // namespace troupe::http_listener

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::http_listener::received_request)

namespace troupe::http_listener {

namespace {

using http::http_request;
using http::http_response;
using metadata::quota_type;

constexpr admin::listener_names log_names{"http_listener", "http"};
/// For load balancers, which may not reach the admin listener.
constexpr std::string_view ready_path = "/health/ready";
constexpr std::string_view no_metadata_yet = "the node has not loaded its metadata yet";
/// The pools of waiting requests bound the records. This is more than they admit, so no write waits for another one.
constexpr std::size_t write_window_bytes = 384 * limits::mib;
constexpr std::int64_t balance_interval_ms = 100;
/// As on a Kafka listener, a shorter throttle time lets a connection in.
constexpr std::int32_t connection_throttle_max_ms = 1'000;

/// A header has room for cookies and the id of an event. A body takes at most half of the pool for arriving requests.
/// Every route answers by its own timeout.
http::http_limits request_limits_of(const listener_settings& settings) {
  constexpr std::size_t largest_body_bytes = 32 * limits::mib;
  const auto body_max_bytes = std::min(settings.pool_bytes / 2, largest_body_bytes);
  return {.header_max_bytes = 32 * limits::kib,
          .body_max_bytes = body_max_bytes,
          .request_ms = 30'000,
          .idle_ms = 120'000,
          .handler_ms = ask_timeout_max_ms + call_timeout_ms,
          .stall_ms = 60'000};
}

/// `why` says that a body is too large.
std::string with_body_advice(std::string_view why) {
  return std::string{why} + ": the limit is 1/64 of the node's memory_bytes, from 4 to 32 MiB";
}

http::router<route>::match route_of(const http_request& request) {
  static const auto routes = [] {
    using enum quota_type;
    http::router<route> all;
    all.add("POST", "/actors/{name}/{key}",
            {ask_actor, {"type", "timeout", "headers"}, {request_percentage, producer_byte_rate, consumer_byte_rate}});
    all.add("GET", "/actors/{name}/{key}",
            {read_actor, {"store", "instance"}, {request_percentage, consumer_byte_rate}});
    for (const auto* method : {"GET", "POST"})
      all.add(method, "/webhooks/{name}/{key}",
              {.handle = deliver_webhook,
               .parameters = {},
               .quotas = {request_percentage, producer_byte_rate, consumer_byte_rate},
               .takes_any_parameter = true});
    all.add("POST", "/topics/{name}",
            {write_topic, {"key", "type", "headers", "split", "key_field"}, {request_percentage, producer_byte_rate}});
    all.add("GET", "/topics/{name}",
            {.handle = follow_topic,
             .parameters = {"from", "key", "lastEventId"},
             .quotas = {},
             .needs_user_clients = false});
    return all;
  }();
  return routes.find(request);
}

enum class content_coding : std::uint8_t { identity, gzip };

/// Nothing if it is not supported.
std::optional<content_coding> coding_of(const http_request& request) {
  const auto name = strings::lower(request.header("content-encoding"));
  if (name.empty() || name == "identity")
    return content_coding::identity;
  if ((name == "gzip" || name == "x-gzip") && request.header_count("content-encoding") == 1)
    return content_coding::gzip;
  return std::nullopt;
}

std::optional<http_response> check_request(const http_request& request, const http::router<route>::match& found) {
  if (!found.allow.empty())
    return admin::method_refusal(found.allow, "this route needs GET or POST");
  if (!found.target)
    return admin::refusal(404, "there is no such route: use /actors/NAME/KEY, /webhooks/NAME/KEY or /topics/NAME");
  const auto& known = found.target->parameters;
  for (const auto& [name, value] : request.query)
    if (!found.target->takes_any_parameter && std::ranges::count(known, name) == 0)
      return admin::refusal(400, "unknown parameter '" + name + "': this route takes " + strings::join(known, ", "));
  if (request.query.contains("headers"))
    if (const auto problem = header_list_problem(request.text("headers")); !problem.empty())
      return admin::refusal(400, problem);
  if (!coding_of(request)) {
    auto response = admin::refusal(415, "the only supported Content-Encoding is gzip");
    response.headers.emplace_back("Accept-Encoding", "gzip");
    return response;
  }
  if (request.header("idempotency-key").size() > worker::idempotency_key_max_bytes)
    return admin::refusal(400, "Idempotency-Key has at most " + std::to_string(worker::idempotency_key_max_bytes)
                                   + " bytes");
  return std::nullopt;
}

void refuse_login(const admin::login_refusal& why, const http::responder& respond) {
  respond(admin::refusal(why.status, why.why), why.delay);
}

/// Decompresses the body. If it cannot, it sends the error and returns false.
bool decode_body(const route_context& context, route_call& call) {
  if (coding_of(call.request) != content_coding::gzip || call.request.body.empty())
    return true;
  auto content = gunzip(call.request.body, context.body_max_bytes);
  if (content) {
    call.request.body = std::move(*content);
    return reserve_memory(context, call.request, request_cost_bytes(call.request, 1), *call.held, call.respond);
  }
  if (content.error() == errc::too_large)
    call.respond(admin::refusal(413, with_body_advice("the decompressed body is larger than "
                                                      + std::to_string(context.body_max_bytes) + " bytes")));
  else
    call.respond(admin::refusal(400, "the body is not one complete gzip stream (" + content.error().detail + ")"));
  return false;
}

/// Runs in the connections' actors, which share the listener's thread.
class listener_site final : public http::site {
public:
  listener_site(listener_settings settings, std::shared_ptr<admin::login_checker> logins, caf::actor_addr listener)
      : settings_(std::move(settings)), logins_(std::move(logins)),
        listener_(std::move(listener)), browsers_{settings_.allowed_origins,
                                                  settings_.requires_login ? std::nullopt
                                                                           : std::optional{settings_.allowed_hosts}} {}

  metadata::image_ptr image = metadata::metadata_image::empty();

  std::optional<http_response> screen(const http_request& request) const override {
    return is_probe(request) ? std::nullopt : browsers_.screen(request);
  }

  bool needs_admission(const http_request& request) const override {
    return settings_.requires_login || request.header_count("authorization") > 0;
  }

  /// The complete request is checked again, and then finds its login remembered.
  void admit(const http_request& header, const http::responder& decide) override {
    auto on_outcome = [decide](const http_request&, const admin::login_outcome& login) {
      if (login)
        decide({http::status_continue});
      else
        refuse_login(login.error(), decide);
    };
    if (const auto login = logins_->check_at_once(header, image))
      on_outcome(header, *login);
    else
      logins_->check_later(header, image, on_outcome);
  }

  void handle(http_request request, http::responder respond) override {
    if (is_probe(request)) {
      auto page = admin::public_health_page(settings_.node, request).value();
      // The node can be ready before its metadata has reached this listener.
      const auto is_early = page.status == 200 && image->cluster_id().empty();
      return respond(is_early ? admin::refusal(503, no_metadata_yet) : std::move(page));
    }
    if (request.method == "OPTIONS")
      return respond({204});
    const auto found = route_of(request);
    if (auto refused = check_request(request, found))
      return respond(std::move(*refused));
    caf::anon_send(caf::actor_cast<caf::actor>(listener_),
                   received_request{found.target, std::move(request), std::move(respond)});
  }

  http_response error(unsigned status, std::string_view why) const override {
    return admin::refusal(status, status == 413 ? with_body_advice(why) : std::string{why});
  }
  bool is_probe(const http_request& request) const override { return request.path == ready_path; }
  http::header_fields headers_for(const http_request& request) const override { return browsers_.headers_for(request); }

  void add_headers(http_response& response) const override {
    settings_.metrics->responses.at(response.status).add_alone();
    if ((response.status == 429 || response.status == 503) && response.headers.empty())
      response.headers.emplace_back("Retry-After", "1");
    admin::add_security_headers(response);
  }

  void tls_failed(const std::string& host, const std::string& cause) override {
    admin::report_failed_login(settings_.node, host, {}, "SSL", cause, log_names);
  }

  std::string connection_refusal(const std::string& host, std::size_t open) override {
    auto charge = [&](double count) {
      return settings_.node.security->charge(image->security(), quota_type::connection_creation_rate, {.host = host},
                                             {}, count);
    };
    if (open >= settings_.connections_max_from(host))
      return host + " has " + std::to_string(open) + " connections, which is max_connections_per_ip";
    if (charge(0) >= connection_throttle_max_ms)
      return host + " has exceeded the quota connection_creation_rate; retry later";
    charge(1);
    return {};
  }

private:
  const listener_settings settings_;
  const std::shared_ptr<admin::login_checker> logins_;
  const caf::actor_addr listener_;
  const browser_rules browsers_;
};

class listener_state {
public:
  listener_state(caf::event_based_actor* self, loop_ptr loop, const listener_settings& settings)
      : self_(self), settings_(settings), logins_(std::make_shared<admin::login_checker>(
                                              self->home_system(), settings.node, log_names, settings.requires_login)),
        site_(std::make_shared<listener_site>(settings, logins_, self->address())),
        clients_(self, settings.native_listener, settings.pool_bytes),
        context_{.self = self,
                 .node = settings.node,
                 .declared_topics = settings_.declared_topics,
                 .declared_actors = settings_.declared_actors,
                 .image = site_->image,
                 .writer = worker::output_writer::for_independent_writes(self, write_window_bytes),
                 .waiting = std::make_shared<waiting_requests>(settings.pool_bytes),
                 .sources = {*settings_.node.security, self, settings.native_listener, settings.pool_bytes},
                 .streams = std::make_shared<stream_hub>(settings.pool_bytes),
                 .body_max_bytes = request_limits_of(settings).body_max_bytes},
        server_(self, std::move(loop),
                {"http_listener", "http_connection", settings.address, settings.node.clock, settings.connections_max,
                 settings.tls, request_limits_of(settings), settings.spare_connections, settings.pool_bytes},
                site_) {}

  caf::behavior start() {
    self_->set_down_handler([this](caf::down_msg& down) { on_down(down); });
    self_->set_exit_handler([this](caf::exit_msg& message) { self_->quit(message.reason); });
    self_->send(settings_.cache, metadata_subscription{caf::actor_cast<metadata_subscriber>(self_)});
    balance_timer_.emplace(self_, [this] { balance(); });
    return server_.handlers([this] { tick(); })
        .or_else([this](received_request& received) { on_request(std::move(received)); },
                 [this](consumed& message) { on_consumed(message); },
                 [this](const client::delivery_report& report) { std::ignore = context_.writer.on_report(report); },
                 [this](const metadata_update& update) { on_metadata(update.image); },
                 [this](open_listener) { return open(); }, [this](drain_listener) { drain(); });
  }

private:
  caf::result<std::uint16_t> open() {
    auto port = server_.open();
    if (!port)
      return caf::make_error(caf::sec::cannot_open_port, port.error().detail);
    spdlog::info("http_listener: actors and topics are at {}://{}, for up to {} connections",
                 settings_.tls ? "https" : "http", net::written_address(settings_.address.host, *port),
                 settings_.connections_max);
    return *port;
  }

  void drain() {
    is_draining_ = true;
    server_.drain();
    supervision::run_after(self_, server_.connections().empty() ? std::chrono::milliseconds{} : settings_.drain_time,
                           [this] { self_->quit(caf::exit_reason::user_shutdown); });
  }

  void on_down(const caf::down_msg& down) {
    if (!server_.on_down(down) && down.reason && down.reason != caf::exit_reason::user_shutdown)
      self_->quit(down.reason); // one of the users' clients has failed
    else if (is_draining_ && server_.connections().empty())
      self_->quit(caf::exit_reason::user_shutdown);
  }

  void on_request(received_request received) {
    auto& [target, request, respond, held, login] = received;
    if (login)
      return serve(std::move(received));
    if (context_.image->cluster_id().empty())
      return respond(admin::refusal(503, no_metadata_yet));
    held = std::make_shared<request_holdings>();
    if (!reserve_memory(context_, request, request_cost_bytes(request, 1), *held, respond))
      return;
    respond = holding(std::move(respond), held);
    login = logins_->check_at_once(request, context_.image);
    if (login)
      return serve(std::move(received));
    auto on_outcome = [to = self_->address(), target = target, respond = respond,
                       held = held](http_request checked, admin::login_outcome outcome) {
      caf::anon_send(caf::actor_cast<caf::actor>(to),
                     received_request{target, std::move(checked), respond, held, std::move(outcome)});
    };
    logins_->check_later(std::move(request), context_.image, on_outcome);
  }

  static http::responder holding(http::responder respond, std::shared_ptr<void> held) {
    return http::responder{[respond = std::move(respond), held = std::move(held)](http_response response, auto delay) {
      respond(std::move(response), delay);
    }};
  }

  void serve(received_request received) {
    auto& [target, request, respond, held, login] = received;
    if (!*login)
      return refuse_login(login->error(), respond);
    respond = admin::naming_full_disks(std::move(respond), *context_.image);
    auto& client = **login;
    if (auto refused = check_quotas(client.user, *target))
      return respond(std::move(*refused));
    if (target->needs_user_clients) {
      held->clients = clients_of(client.user);
      if (!held->clients)
        return respond(admin::refusal(503, std::to_string(clients_.users_max())
                                               + " other users and addresses have requests in flight; retry later"));
    }
    route_call call{std::move(request), std::move(client), std::move(held), std::move(respond)};
    if (decode_body(context_, call))
      target->handle(context_, std::move(call));
  }

  std::shared_ptr<user_clients> clients_of(security::principal user) {
    if (!settings_.node.security->acls() && context_.image->security().acl_count() == 0)
      user.host = any_address;
    return clients_.of(user);
  }

  /// The brokers enforce quotas by delaying a user's requests. Where this one does, refusing at once is more useful.
  std::optional<http_response> check_quotas(const security::principal& user, const route& target) const {
    for (const auto quota : target.quotas)
      if (const auto ms = settings_.node.security->charge(context_.image->security(), quota, user, http_client_id, 0)) {
        auto response =
            admin::refusal(429, user.name + " has exceeded the quota " + std::string{security::quota_name(quota)});
        response.headers.emplace_back("Retry-After", std::to_string(ms / 1000 + 1));
        return response;
      }
    return std::nullopt;
  }

  /// A stream ends before it can get a record of its topic's successor, or one that its user may no longer read.
  void on_metadata(const metadata::image_ptr& image) {
    const auto has_new_rules = &image->security() != &context_.image->security();
    context_.image = image;
    site_->image = image;
    if (has_new_rules || context_.sources.has_lost_topic(*image))
      context_.streams->end_disallowed();
    replace_consumers();
  }

  void replace_consumers() {
    for (const auto source : context_.sources.take_renewed())
      context_.streams->replace_consumers(source);
  }

  void on_consumed(consumed& message) {
    if (auto* batch = std::get_if<client::handed_batch>(&message.item))
      context_.streams->deliver(message.from, std::move(batch->records),
                                [to = batch->from, id = batch->id] { caf::anon_send(to, client::batch_done{id}); });
    else
      context_.streams->deliver(message.from, std::get<client::partition_notice>(message.item));
    balance_soon();
  }

  void balance_soon() {
    if (context_.streams->size() > 0)
      balance_timer_->set(balance_timer_->now_ms() + balance_interval_ms);
  }

  void balance() {
    context_.streams->balance();
    balance_soon();
  }

  void tick() {
    clients_.tick();
    context_.sources.tick();
    context_.streams->tick();
    replace_consumers();
    balance_timer_->set(balance_timer_->now_ms() + balance_interval_ms);
    auto set = [](metrics::gauge& gauge, std::size_t value) { gauge.set(static_cast<std::int64_t>(value)); };
    auto& metrics = *settings_.metrics;
    set(metrics.connections, server_.connections().size());
    set(metrics.streams, context_.streams->size());
    set(metrics.waiting_requests, context_.waiting->size());
    set(metrics.memory_bytes,
        server_.buffered_bytes() + context_.waiting->used_bytes() + context_.streams->used_bytes());
  }

  caf::event_based_actor* self_;
  const listener_settings settings_;
  std::shared_ptr<admin::login_checker> logins_;
  std::shared_ptr<listener_site> site_;
  client_pool clients_;
  route_context context_;
  http::server server_;
  std::optional<deadline_timer> balance_timer_;
  bool is_draining_ = false;
};

} // namespace

void listener_metrics::collect(metrics::sink& to) const {
  auto gauge = [&](const char* name, const char* help, const metrics::gauge& of) {
    to.gauge(name, help, static_cast<double>(of.value()));
  };
  gauge("troupe_http_connections", "Open connections of http_listener.", connections);
  gauge("troupe_http_streams", "Open streams of server-sent events.", streams);
  gauge("troupe_http_waiting_requests", "Requests to http_listener that await their response.", waiting_requests);
  gauge("troupe_http_memory_bytes", "Memory in the pools of http_listener.", memory_bytes);
  if (to.family("troupe_http_responses_total", metrics::family_kind::counter, "Responses of http_listener."))
    for (std::size_t status = 0; status < responses.size(); ++status)
      if (const auto count = responses[status].value(); count > 0 || status == 200)
        to.sample({{"status", std::to_string(status)}}, static_cast<double>(count));
}

result<caf::actor> spawn_http_listener(caf::actor_system& system, const listener_settings& settings) {
  return http::start_loop(system, "web").transform([&](const loop_ptr& loop) {
    return http::spawn_on_loop<listener_state>(system, "http_listener", loop, settings);
  });
}

} // namespace troupe::http_listener
