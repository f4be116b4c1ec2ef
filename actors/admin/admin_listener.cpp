#include "actors/admin/admin_listener.hpp"

#include "actors/interface/certificate_reload.hpp"
#include "runtime/net/socket.hpp"

#include <chrono>

#include <spdlog/spdlog.h>

namespace troupe::admin {

namespace {

constexpr auto tick_interval = std::chrono::seconds{1};

caf::result<std::uint16_t> open(admin_listener_actor* self) {
  auto& settings = self->state.settings;
  if (settings.tls) {
    auto tls = net::tls_context::load(*settings.tls);
    if (!tls) {
      spdlog::error("admin_listener: {}", tls.error().detail);
      return caf::sec::cannot_open_port;
    }
    self->state.tls = std::move(*tls);
  }
  auto socket = net::listen_at(net::address{settings.host, settings.port});
  if (!socket)
    return caf::make_error(caf::sec::cannot_open_port, socket.error().detail);
  settings.port = net::port_of(socket->get());
  self->state.doorman = self->add_doorman(socket->release());
  spdlog::info("admin_listener: health, metrics and the console are at {}://{}/", settings.tls ? "https" : "http",
               net::written_address(settings.host, settings.port));
  return settings.port;
}

void accept(admin_listener_actor* self, caf::io::connection_handle handle) {
  auto& state = self->state;
  if (state.connections.size() >= state.settings.connections_max) {
    if (!std::exchange(state.is_full, true))
      spdlog::warn("admin_listener: refusing connections: {} are open", state.connections.size());
    self->close_hard(handle);
    return;
  }
  state.environment.tls = state.tls;
  auto child =
      self->fork(admin_connection, handle, state.environment, state.settings.host + ',' + state.settings.allowed_hosts,
                 state.pages, caf::actor_cast<caf::actor>(self));
  self->monitor(child);
  state.connections.insert(std::move(child));
}

void end_if_alone(admin_listener_actor* self) {
  auto& state = self->state;
  if (!state.ends_with || !state.connections.empty())
    return;
  // A tick may still come: CAF keeps it, and with it this actor and all that it has, for as long as the process lives.
  state.pages = nullptr;
  self->quit(*state.ends_with);
}

// Its connections first: whoever of them is left when the multiplexer stops is never destroyed, and with it the handle
// to whoever makes the pages, for whose thread the process would wait.
void end(admin_listener_actor* self, const caf::error& reason) {
  auto& state = self->state;
  if (state.ends_with)
    return;
  state.ends_with = reason;
  if (state.doorman)
    self->close(*state.doorman);
  for (auto& child : state.connections)
    self->send_exit(child, caf::exit_reason::user_shutdown);
  self->send_exit(state.pages, caf::exit_reason::user_shutdown);
  end_if_alone(self);
}

void on_down(admin_listener_actor* self, const caf::down_msg& down) {
  if (self->state.pages && down.source == self->state.pages.address()) {
    end(self, down.reason ? down.reason : caf::make_error(caf::exit_reason::unhandled_exception));
    return;
  }
  self->state.connections.erase(caf::actor_cast<caf::actor>(down.source));
  end_if_alone(self);
}

pages_actor start_pages(admin_listener_actor* self, const admin_environment& environment) {
  return environment.own_thread ? self->spawn<caf::detached + caf::monitored>(pages, environment)
                                : self->spawn<caf::monitored>(pages, environment);
}

} // namespace

caf::behavior admin_listener(admin_listener_actor* self, admin_settings settings, admin_environment environment) {
  auto& state = self->state;
  state.settings = std::move(settings);
  state.environment = std::move(environment);
  state.pages = start_pages(self, state.environment);
  self->set_down_handler([self](caf::down_msg& down) { on_down(self, down); });
  self->set_exit_handler([self](caf::exit_msg& message) { end(self, message.reason); });
  self->delayed_send(self, tick_interval, admin_tick{});
  return {
      [self](const caf::io::new_connection_msg& m) { accept(self, m.handle); },
      [self](open_admin_listener) { return open(self); },
      [self](const view_update& update) {
        if (self->state.pages)
          self->send(self->state.pages, update);
      },
      [self](const environment_update& update) {
        if (self->state.ends_with)
          return;
        self->state.environment = update.environment;
        self->send(self->state.pages, update);
        for (auto& child : self->state.connections)
          self->send(child, update);
      },
      [self](admin_tick tick) {
        if (self->state.ends_with)
          return;
        if (self->state.tls)
          reload_certificates(*self->state.tls, "admin_listener");
        if (self->state.doorman)
          self->state.pause.update(self, *self->state.doorman);
        // Keep-alive connections of browsers must not lock out health probes.
        tick.is_crowded = self->state.connections.size() * 4 > self->state.settings.connections_max * 3;
        self->state.is_full = self->state.is_full && tick.is_crowded;
        for (auto& child : self->state.connections)
          self->send(child, tick);
        self->send(self->state.pages, pages_tick{});
        self->delayed_send(self, tick_interval, tick);
      },
  };
}

} // namespace troupe::admin
