#include "actors/admin/admin_connection.hpp"

#include "actors/admin/access_control.hpp"
#include "actors/admin/health.hpp"
#include "runtime/net/address.hpp"

#include <sys/socket.h>

namespace troupe::admin {

namespace {

constexpr std::size_t read_size_bytes = 4 * limits::kib;
/// How long a client may take to notice that no more is read: closing at once would lose what was just sent to it.
constexpr int linger_ticks = 2;
constexpr int handshake_ticks_max = 10;

int socket_of(const admin_connection_state& state) { return static_cast<int>(state.handle.id()); }

void end(admin_connection_actor* self) {
  self->demonitor(self->state.listener);
  self->quit();
}

void close_hard(admin_connection_actor* self) {
  self->close_hard(self->state.handle);
  end(self);
}

/// Tells the client that all was said, and lets it go. What it still sends is thrown away.
void let_go(admin_connection_actor* self) {
  auto& state = self->state;
  if (state.ticks_to_close >= 0)
    return;
  if (state.tls) { // close_notify, or the alert of a failed handshake
    state.tls->close();
    auto last = std::exchange(state.tls->output(), {});
    ::send(socket_of(state), last.data(), last.size(), MSG_NOSIGNAL);
  }
  ::shutdown(socket_of(state), SHUT_WR);
  state.ticks_to_close = linger_ticks;
}

void ask_for_page(admin_connection_actor* self, http_request request) {
  auto& state = self->state;
  request.client = {state.host, state.tls != nullptr, state.tls ? state.tls->peer_subject() : std::nullopt,
                    std::exchange(state.authorization, request.authorization) != request.authorization};
  self->send(state.pages, page_request{state.requests, std::move(request), caf::actor_cast<page_client>(self)});
}

void write_output(admin_connection_actor* self) {
  auto& state = self->state;
  auto out = state.core->take_output();
  if (state.tls) {
    state.tls->send(out);
    auto encrypted = std::exchange(state.tls->output(), {});
    out.assign(encrypted.begin(), encrypted.end());
  }
  if (out.empty())
    return;
  self->write(state.handle, out.size(), out.data());
  self->flush(state.handle);
}

void pump(admin_connection_actor* self) {
  auto& state = self->state;
  // Health is answered here: it must not depend on whoever makes the other pages.
  while (auto request = state.core->take_request()) {
    ++state.requests;
    if (auto health = health_page(state.environment, *request))
      state.core->answer(*health);
    else
      ask_for_page(self, std::move(*request));
  }
  write_output(self);
  if (state.core->is_over())
    close_hard(self);
  else if (state.core->is_last())
    let_go(self);
}

void on_data(admin_connection_actor* self, std::string_view data) {
  auto& state = self->state;
  if (state.ticks_to_close >= 0)
    return;
  if (!state.tls) {
    state.core->receive(data);
  } else if (auto read = state.tls->receive(data, [&](std::string_view plain) { state.core->receive(plain); }); !read) {
    if (read.error() != errc::end_of_input)
      report_failed_login(state.environment, state.host, {}, "SSL", read.error().detail);
    let_go(self);
    return;
  }
  pump(self);
}

void on_tick(admin_connection_actor* self, admin_tick tick) {
  auto& state = self->state;
  if (state.tls && !state.tls->is_established() && ++state.handshake_ticks > handshake_ticks_max) {
    report_failed_login(state.environment, state.host, {}, "SSL", "the TLS handshake timed out");
    state.ticks_to_close = 0;
  }
  if (state.ticks_to_close == 0) {
    close_hard(self);
    return;
  }
  if (state.ticks_to_close > 0)
    --state.ticks_to_close;
  state.core->tick(tick.is_crowded);
  pump(self);
}

void on_page(admin_connection_actor* self, const page_reply& reply) {
  if (reply.number != self->state.requests)
    return; // of a request that was given up
  self->state.core->answer(reply.response);
  pump(self);
}

} // namespace

caf::behavior admin_connection(admin_connection_actor* self, caf::io::connection_handle handle,
                               admin_environment environment, std::string listener_host, pages_actor pages,
                               const caf::actor& listener) {
  auto& state = self->state;
  state.handle = handle;
  state.core = std::make_unique<http_session>(*environment.clock, std::move(listener_host));
  state.host = net::canonical_ip(self->remote_addr(handle)).value_or("");
  if (environment.tls)
    state.tls = std::make_unique<net::tls_channel>(environment.tls->accepting());
  state.environment = std::move(environment);
  state.pages = std::move(pages);
  self->ack_writes(handle, true);
  self->configure_read(handle, caf::io::receive_policy::at_most(read_size_bytes));
  self->set_exit_handler([self](caf::exit_msg&) { close_hard(self); });
  // It makes the clock tick here: without it a slow client would stay for ever.
  state.listener = listener.address();
  self->monitor(listener);
  self->set_down_handler([self](caf::down_msg&) { close_hard(self); });
  return {
      [self](const caf::io::new_data_msg& m) {
        on_data(self, {m.buf.data(), m.buf.size()});
      },
      [self](const caf::io::data_transferred_msg& m) {
        self->state.core->sent(m.remaining);
        pump(self);
      },
      [self](const caf::io::connection_closed_msg&) { end(self); },
      [self](const page_reply& m) { on_page(self, m); },
      [self](const environment_update& m) { self->state.environment = m.environment; },
      [self](admin_tick tick) { on_tick(self, tick); },
  };
}

} // namespace troupe::admin
