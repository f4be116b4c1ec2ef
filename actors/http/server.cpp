#include "actors/http/server.hpp"

#include "actors/http/connection.hpp"
#include "actors/interface/certificate_reload.hpp"

namespace troupe::http {

/// INTERNAL: clients are waiting to be accepted.
struct accept_due {};
/// INTERNAL
struct server_tick {};

} // namespace troupe::http

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::http::accept_due)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::http::server_tick)

namespace troupe::http {

namespace {

constexpr std::chrono::seconds tick_interval{1};
constexpr std::chrono::milliseconds accept_retry_interval{100};
constexpr std::chrono::milliseconds spare_retry_interval{5};
constexpr int accepts_per_turn = 16;

} // namespace

server::server(caf::event_based_actor* listener, loop_ptr loop, server_settings settings, std::shared_ptr<site> served)
    : listener_(listener), loop_(std::move(loop)), settings_(std::move(settings)), site_(std::move(served)),
      tracker_(std::make_shared<connection_tracker>(settings_.spare_connections, settings_.buffer_max_bytes)) {}

server::~server() {
  for (const auto& one : connections_)
    caf::anon_send_exit(one, caf::exit_reason::user_shutdown);
}

result<std::uint16_t> server::open() {
  if (watch_)
    return settings_.address.port;
  if (settings_.tls) {
    auto tls = net::tls_context::load(*settings_.tls);
    if (!tls) {
      spdlog::error("{}: {}", settings_.name, tls.error().detail);
      return fail(std::move(tls));
    }
    tls_ = std::move(*tls);
  }
  auto socket = net::listen_at(settings_.address);
  if (!socket)
    return fail(std::move(socket));
  auto watch = net::socket_watch::create(loop_, socket->get(), [to = listener_->address()](net::socket_event) {
    caf::anon_send(caf::actor_cast<caf::actor>(to), accept_due{});
  });
  if (!watch)
    return fail(std::move(watch));
  socket_ = std::move(*socket);
  watch_ = std::move(*watch);
  watch_->wait(net::socket_event::readable);
  listener_->delayed_send(listener_, tick_interval, server_tick{});
  return settings_.address.port = net::port_of(socket_.get());
}

caf::message_handler server::handlers(std::function<void()> on_tick) {
  return {
      [this](accept_due) { accept_waiting(); },
      [this, on_tick = std::move(on_tick)](server_tick) {
        tick();
        if (on_tick)
          on_tick();
      },
  };
}

bool server::on_down(const caf::down_msg& down) {
  tracker_->remove(down.source.id());
  return connections_.erase(caf::actor_cast<caf::actor>(down.source)) > 0;
}

void server::drain() {
  watch_ = nullptr;
  socket_ = net::unique_socket{};
  for (const auto& one : connections_)
    listener_->send(one, connection_tick{.is_draining = true});
}

std::size_t server::buffered_bytes() const { return tracker_->buffered_bytes(); }

// Whenever this pauses, new clients wait in the kernel's backlog.
void server::accept_waiting() {
  if (!watch_)
    return;
  for (int i = 0; i < accepts_per_turn; ++i) {
    if (!tracker_->has_spare_room(settings_.clock->monotonic_ns() / ns_per_ms))
      return listener_->delayed_send(listener_, spare_retry_interval, accept_due{});
    auto client = net::accept_from(socket_.get());
    if (!client) // out of descriptors
      return listener_->delayed_send(listener_, accept_retry_interval, accept_due{});
    if (!*client)
      break;
    accept(std::move(**client));
  }
  watch_->wait(net::socket_event::readable);
}

void server::accept(net::accepted_socket client) {
  const auto host = client.from.host();
  const auto is_full = tracker_->size() >= settings_.connections_max;
  if (is_full && !std::exchange(has_logged_full_, true))
    spdlog::warn("{}: refusing connections: {} are open", settings_.name, tracker_->size());
  const auto refusal = is_full ? "the listener has its limit of " + std::to_string(settings_.connections_max)
                                     + " connections; retry later"
                               : site_->connection_refusal(host, tracker_->size_of(host));
  if (!refusal.empty() && settings_.spare_connections == 0)
    return;
  auto child = spawn_connection(listener_->system(), settings_.connection_name, loop_,
                                {std::move(client), tls_, site_, settings_.clock, settings_.limits, tracker_, refusal});
  tracker_->add(
      child.id(), host, !refusal.empty(), settings_.clock->monotonic_ns() / ns_per_ms,
      {.close = [to = child.address()] { caf::anon_send_exit(to, caf::exit_reason::user_shutdown); },
       .evict_input = [to = child.address()] { caf::anon_send(caf::actor_cast<caf::actor>(to), input_evicted{}); }});
  listener_->monitor(child);
  connections_.insert(std::move(child));
}

void server::tick() {
  if (tls_)
    reload_certificates(*tls_, settings_.name);
  auto is_crowded = tracker_->size() * 4 > settings_.connections_max * 3;
  has_logged_full_ = has_logged_full_ && is_crowded;
  for (const auto& one : connections_)
    listener_->send(one, connection_tick{is_crowded});
  listener_->delayed_send(listener_, tick_interval, server_tick{});
}

} // namespace troupe::http
