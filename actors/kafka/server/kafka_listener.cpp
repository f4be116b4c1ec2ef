#include "actors/kafka/server/kafka_listener.hpp"

#include "actors/interface/certificate_reload.hpp"
#include "actors/kafka/server/connection_limits.hpp"
#include "actors/kafka/server/latest_view.hpp"

#include <algorithm>
#include <chrono>

#include <spdlog/spdlog.h>

namespace troupe::kafka {

namespace {

constexpr auto tick_interval = std::chrono::seconds{1};
/// How long a stopping listener lets its connections answer what is under way.
constexpr auto drain_time = std::chrono::milliseconds{1'000};
constexpr std::int64_t refusals_reported_every_ns = 10'000 * ns_per_ms;
constexpr int accepts_per_turn = 32;
constexpr auto accept_retry_interval = std::chrono::milliseconds{100};
/// As in Kafka, a connection that its rate quota would delay for longer is closed instead.
constexpr std::int32_t connection_delay_max_ms = 1'000;

/// Loads the certificates and starts threads, as far as needed.
result<void> prepare(listener_actor* self) {
  auto& settings = self->state.settings;
  if ((settings.tls || settings.sasl) && !self->state.environment.security)
    return fail(errc::invalid_argument, "a listener with TLS or SASL needs session_environment::security");
  if (settings.tls) {
    auto tls = net::tls_context::load(*settings.tls);
    if (!tls)
      return fail(std::move(tls));
    self->state.tls = std::move(*tls);
  }
  if (settings.network)
    return {};
  return client_network::start(self->system(), {}).transform([&](auto network) {
    settings.network = std::move(network);
  });
}

result<std::uint16_t> open(listener_actor* self) {
  auto& state = self->state;
  if (state.watch)
    return state.settings.port;
  auto socket = prepare(self).and_then([&] {
    return net::listen_at(net::address{state.settings.host, state.settings.port});
  });
  if (!socket)
    return fail(std::move(socket));
  auto watch = net::socket_watch::create(state.settings.network->accept_loop(), socket->get(),
                                         [address = self->address()](net::socket_event) {
                                           caf::anon_send(caf::actor_cast<caf::actor>(address), accept_ready{});
                                         });
  if (!watch)
    return fail(std::move(watch));
  state.socket = std::move(*socket);
  state.watch = std::move(*watch);
  state.watch->wait(net::socket_event::readable);
  return state.settings.port = net::port_of(state.socket.get());
}

/// At least one, so that an operator can undo a config that has reserved the others.
std::size_t client_descriptors(const listener_settings& settings) {
  return settings.descriptors_max
         - std::min(settings.descriptors_max - 1, settings.shared_limits->reserved_descriptors());
}

/// What was set while the broker runs goes before its configuration.
std::size_t connections_max(const listener_state& state) {
  auto set =
      metadata::dynamic_number("max.connections", state.view->image->overrides_of(state.environment.options->self));
  return std::min(set ? static_cast<std::size_t>(*set) : state.settings.connections_max,
                  client_descriptors(state.settings));
}

/// Once in a while: who is refused comes again at once.
void report_refusal(listener_state& state, const std::string& why) {
  state.environment.metrics->connections_refused.add();
  ++state.unreported_refusals;
  auto now_ns = state.environment.clock->monotonic_ns();
  if (state.refusals_reported_ns && now_ns - *state.refusals_reported_ns < refusals_reported_every_ns)
    return;
  state.refusals_reported_ns = now_ns;
  spdlog::warn("kafka_listener: refused {} connections: {}", std::exchange(state.unreported_refusals, 0), why);
}

result<client_network::ticket> admit_connection(const listener_state& state, const std::string& host) {
  const auto& settings = state.settings;
  auto ticket = settings.network->admit(host, connections_max(state), settings.shared_limits->most_from(host));
  if (ticket)
    return ticket;
  const auto* limit = ticket.error() != errc::busy ? "max_connections_per_ip"
                      : connections_max(state) == client_descriptors(settings)
                          ? "the most that the open-file limit allows"
                          : "connections_max";
  return fail(errc::busy, ticket.error().detail + ", which is " + limit);
}

/// Returns the throttle time in milliseconds.
std::int32_t charge_connections(const listener_state& state, const std::string& host, double count) {
  const auto& quotas = state.environment.security;
  return quotas ? quotas->charge(state.view->image->security(), metadata::quota_type::connection_creation_rate,
                                 {.host = host}, {}, count)
                : 0;
}

void accept(listener_actor* self, net::accepted_socket client, const std::shared_ptr<latest_view>& latest) {
  auto& state = self->state;
  auto host = client.from.host();
  auto ticket = admit_connection(state, host);
  if (!ticket || charge_connections(state, host, 0) >= connection_delay_max_ms) {
    report_refusal(state, ticket ? host + " exceeds its connection_creation_rate" : ticket.error().detail);
    return;
  }
  auto child = spawn_connection(self->system(),
                                {std::move(client),
                                 state.settings.network,
                                 std::move(*ticket),
                                 state.tls,
                                 state.settings.sasl,
                                 state.settings.login_timeout_ms,
                                 charge_connections(state, host, 1),
                                 state.environment,
                                 state.view,
                                 {}},
                                latest);
  self->monitor(child);
  state.connections.insert(std::move(child));
}

void accept_waiting(listener_actor* self, const std::shared_ptr<latest_view>& latest) {
  auto& state = self->state;
  if (!state.watch)
    return;
  for (int i = 0; i < accepts_per_turn; ++i) {
    auto now_ns = state.environment.clock->monotonic_ns();
    if (auto delay_ns = state.settings.shared_limits->delay_ns(now_ns); delay_ns > 0) {
      self->delayed_send(self, std::chrono::nanoseconds{delay_ns}, accept_ready{});
      return;
    }
    auto client = net::accept_from(state.socket.get());
    if (!client) {
      if (!std::exchange(state.out_of_descriptors, true))
        spdlog::warn("kafka_listener: too many open files: accepting no connections until a descriptor is free");
      self->delayed_send(self, accept_retry_interval, accept_ready{});
      return;
    }
    if (!*client) {
      state.out_of_descriptors = false;
      break;
    }
    state.settings.shared_limits->count_connection(now_ns);
    accept(self, std::move(**client), latest);
  }
  state.watch->wait(net::socket_event::readable);
}

void end_if_drained(listener_actor* self) {
  if (self->state.draining && self->state.connections.empty())
    self->quit(caf::exit_reason::user_shutdown);
}

void drain(listener_actor* self) {
  auto& state = self->state;
  if (std::exchange(state.draining, true))
    return;
  state.watch = nullptr;
  state.socket = net::unique_socket{};
  for (const auto& child : state.connections)
    self->send(child, connection_drain{});
  self->delayed_send(self, drain_time, drain_over{});
  end_if_drained(self);
}

void close_connections(const listener_state& state) {
  for (const auto& child : state.connections)
    caf::anon_send_exit(child, caf::exit_reason::user_shutdown);
}

void publish_view(listener_actor* self, latest_view& latest, const view_update& update) {
  auto& state = self->state;
  latest.set(update.view);
  auto before = std::exchange(state.view, update.view);
  state.security_changed |= &before->image->security() != &state.view->image->security();
  if (state.isolated || interrupts_requests(*before, *state.view))
    for (const auto& child : state.connections)
      if (!sleep_of(child).is_idle)
        self->send(child, update);
}

/// Sleeping connections are woken if their user may have been deleted, or their partitions may be in doubt.
void tick_connections(listener_actor* self) {
  auto& state = self->state;
  auto was_isolated = std::exchange(state.isolated, state.environment.health->isolated());
  auto wakes_all = std::exchange(state.security_changed, false) || was_isolated != state.isolated;
  auto now_ns = state.environment.clock->monotonic_ns();
  for (const auto& child : state.connections)
    if (wakes_all || sleep_of(child).until_ns <= now_ns)
      self->send(child, connection_tick{});
}

} // namespace

listener_state::~listener_state() { close_connections(*this); }

caf::behavior kafka_listener(listener_actor* self, listener_settings settings, session_environment environment) {
  if (!settings.shared_limits)
    settings.shared_limits = std::make_shared<connection_limits>();
  self->state.settings = std::move(settings);
  self->state.environment = std::move(environment);
  self->set_down_handler([self](caf::down_msg& down) {
    self->state.connections.erase(caf::actor_cast<caf::actor>(down.source));
    end_if_drained(self);
  });
  self->set_exit_handler([self](caf::exit_msg&) { drain(self); });
  self->delayed_send(self, tick_interval, connection_tick{});
  auto latest = std::make_shared<latest_view>();
  return {
      [self, latest](accept_ready) { accept_waiting(self, latest); },
      [self](open_listener) -> caf::result<std::uint16_t> {
        auto port = open(self);
        if (!port)
          return caf::make_error(caf::sec::cannot_open_port, port.error().detail);
        return *port;
      },
      [self](drain_over) { self->quit(caf::exit_reason::user_shutdown); },
      [self, latest](const view_update& update) { publish_view(self, *latest, update); },
      [self](connection_tick) {
        if (self->state.tls)
          reload_certificates(*self->state.tls, "kafka_listener");
        tick_connections(self);
        if (self->state.environment.health->is_stale) // clients would wait here for a leader that has been replaced
          close_connections(self->state);
        self->delayed_send(self, tick_interval, connection_tick{});
      },
  };
}

} // namespace troupe::kafka
