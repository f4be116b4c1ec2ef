#include "actors/remote/link.hpp"

#include <algorithm>
#include <chrono>

#include <caf/io/middleman.hpp>
#include <cstring>

namespace troupe::remote {

namespace {

constexpr auto link_tick_interval = std::chrono::milliseconds{100};
/// A node that was paused is quiet, and its connections stay: who waits so long for it asks who leads now.
constexpr std::int64_t link_slow_ms = 500;
// Reads begin small and grow while they come back full.
constexpr std::size_t link_read_min_bytes = 4 * limits::kib;
constexpr std::size_t link_read_max_bytes = 256 * limits::kib;
/// So much lies in the socket's buffer here before requests wait as calls, which share their bytes.
constexpr std::size_t link_unsent_max_bytes = 1 * limits::mib;
/// How long a closing link tries to send what it has.
constexpr std::int64_t link_linger_ns = 2'000 * ns_per_ms;

std::int64_t now_ns(link_actor* self) {
  return std::chrono::duration_cast<std::chrono::nanoseconds>(self->clock().now().time_since_epoch()).count();
}

void lose_connection(link_actor* self, const std::string& why, errc code = errc::io_error) {
  auto& state = self->state;
  if (!state.core)
    return;
  if (std::exchange(state.connected, false))
    self->close_hard(state.handle);
  state.core.reset(); // fails what is under way
  state.unsent_calls.clear();
  self->send(state.settings.owner,
             link_trouble{caf::actor_cast<link_handle>(self), state.settings.server.to_string() + ": " + why, code});
  self->quit();
}

void log_in_when_due(link_actor* self) {
  auto& login = self->state.login;
  if (!login || !self->state.core->is_ready() || !login->take_due(now_ns(self)))
    return;
  if (!login->needs_token()) {
    login->start({}, now_ns(self));
    return;
  }
  self->system().spawn<caf::detached>(
      [from = self->state.settings.options.security, link = caf::actor_cast<caf::actor>(self)] {
        caf::anon_send(link, link_token{from->settings.token()});
      });
}

void write_requests(link_actor* self) {
  auto& state = self->state;
  if (state.unsent_bytes >= link_unsent_max_bytes)
    return;
  auto& out = self->wr_buf(state.handle);
  auto before = out.size();
  std::vector<call_ptr> one_way;
  state.core->drain(out, link_unsent_max_bytes, now_ns(self), &one_way);
  if (state.tls) {
    state.tls->send({out.data() + before, out.size() - before});
    out.resize(before);
    out.insert(out.end(), state.tls->output().begin(), state.tls->output().end());
    state.tls->output().clear();
  }
  if (out.size() > before) {
    state.unsent_bytes += out.size() - before;
    state.buffered_bytes += out.size() - before;
    self->flush(state.handle);
  }
  for (auto& call : one_way)
    state.unsent_calls.emplace_back(state.buffered_bytes, std::move(call));
}

void note_sent(link_state& state, const caf::io::data_transferred_msg& progress) {
  state.unsent_bytes = progress.remaining;
  state.sent_bytes += progress.written;
  state.has_sent = true;
  for (auto& calls = state.unsent_calls; !calls.empty() && calls.front().first <= state.sent_bytes; calls.pop_front())
    calls.front().second->sent();
}

void pump_link(link_actor* self) {
  auto& state = self->state;
  if (!state.core || !state.connected)
    return;
  log_in_when_due(self);
  write_requests(self);
  if (state.login && state.login->failure())
    lose_connection(self, state.login->failure()->detail, state.login->failure()->code);
  else if (state.close_by_ns
           && ((state.unsent_bytes == 0 && !state.core->has_unwritten()) || now_ns(self) >= *state.close_by_ns))
    lose_connection(self, "the connection is no longer needed");
}

// A request with acks=0 is never retried, so it gets some time to leave.
void close_link(link_actor* self) {
  auto& state = self->state;
  if (!state.announced || !state.has_one_way_calls)
    lose_connection(self, "the connection is no longer needed");
  else if (!state.close_by_ns)
    state.close_by_ns = now_ns(self) + link_linger_ns;
  pump_link(self);
}

result<void> secure_link(link_state& state) {
  const auto& wanted = state.settings.options.security;
  if (!wanted)
    return {};
  if (!wanted->tls)
    return fail(errc::authentication_failed, wanted->tls.error().detail);
  if (*wanted->tls)
    state.tls = std::make_unique<net::tls_channel>((*wanted->tls)->connecting(state.settings.server.host));
  if (uses_sasl(wanted->settings.protocol))
    state.login = std::make_unique<sasl_login>(*state.core, wanted->settings);
  return {};
}

result<void> receive_responses(link_actor* self, std::string_view data) {
  auto& state = self->state;
  state.has_answers = state.announced;
  if (!state.tls)
    return state.core->receive(data, now_ns(self));
  result<void> taken;
  auto decrypted = state.tls->receive(data, [&](std::string_view plain) {
    if (taken)
      taken = state.core->receive(plain, now_ns(self));
  });
  if (!decrypted && decrypted.error() != errc::end_of_input) // after close_notify, the socket closes too
    return fail(state.announced ? errc::io_error : errc::authentication_failed, decrypted.error().detail);
  return taken;
}

std::string cause_of_close(const link_state& state) {
  if (!state.has_sent)
    return "cannot connect to the broker";
  return state.has_answers
             ? "the node closed the connection"
             : "the node closed the connection at once: check that security.protocol matches its listener";
}

void set_link_read_size(link_actor* self, std::size_t size) {
  self->state.read_size_bytes = size;
  self->configure_read(self->state.handle, caf::io::receive_policy::at_most(size));
}

void connect_link(link_actor* self, const result<std::vector<socket_address>>& addresses) {
  auto& state = self->state;
  if (!addresses) {
    lose_connection(self, addresses.error().message());
    return;
  }
  if (auto secured = secure_link(state); !secured) {
    lose_connection(self, secured.error().detail, secured.error().code);
    return;
  }
  auto fd = begin_connect((*addresses)[state.settings.attempt % addresses->size()]);
  net::unique_socket socket{fd.value_or(-1)};
  if (auto problem = fd ? net::connect_error(*fd) : 0; !fd || problem != 0) {
    lose_connection(self, "cannot connect to the broker: " + (fd ? std::strerror(problem) : fd.error().detail));
    return;
  }
  // Still connecting: it can be written once it is connected, and is closed if it cannot be.
  state.handle = self->add_scribe(socket.release());
  state.connected = true;
  self->ack_writes(state.handle, true);
  set_link_read_size(self, link_read_min_bytes);
  pump_link(self);
}

void resolve_elsewhere(link_actor* self) {
  self->system().spawn<caf::detached>([server = self->state.settings.server, link = caf::actor_cast<caf::actor>(self)] {
    caf::anon_send(link, link_resolved{resolve(server, true)});
  });
}

void on_link_data(link_actor* self, const caf::io::new_data_msg& message) {
  auto& state = self->state;
  auto size = message.buf.size();
  if (auto taken = receive_responses(self, {message.buf.data(), size}); !taken) {
    lose_connection(self, taken.error().message(), taken.error().code);
    return;
  }
  if (state.core->is_ready() && (!state.login || state.login->has_succeeded()) && !std::exchange(state.announced, true))
    self->send(state.settings.owner, link_up{caf::actor_cast<link_handle>(self)});
  if (size >= state.read_size_bytes && size < link_read_max_bytes)
    set_link_read_size(self, std::min(size * 4, link_read_max_bytes));
  pump_link(self);
}

bool is_link_left(link_actor* self) { return self->state.leaving && self->state.core->is_idle(); }

void on_link_tick(link_actor* self) {
  if (auto fine = self->state.core->tick(now_ns(self)); !fine) {
    lose_connection(self, fine.error().detail);
    return;
  }
  if (self->state.core->late_ms(now_ns(self)) >= link_slow_ms)
    self->send(self->state.settings.owner, link_slow{caf::actor_cast<link_handle>(self)});
  is_link_left(self) ? close_link(self) : pump_link(self);
  if (self->state.core)
    self->delayed_send(self, link_tick_interval, link_tick{});
}

} // namespace

caf::behavior link(link_actor* self, link_settings settings) {
  auto& state = self->state;
  state.settings = std::move(settings);
  state.core = std::make_unique<pipeline>(state.settings.options, now_ns(self));
  self->set_exit_handler([self](caf::exit_msg&) { close_link(self); });
  self->delayed_send(self, link_tick_interval, link_tick{});
  if (auto addresses = resolve(state.settings.server, false))
    self->send(self, link_resolved{std::move(addresses)});
  else
    resolve_elsewhere(self);
  return {
      [self](const link_call& m) {
        self->state.has_one_way_calls |= !m.call->what().is_answered();
        self->state.core->submit(m.call);
        pump_link(self);
      },
      [self](link_leave) { self->state.leaving = true; },
      [self](link_close) { close_link(self); },
      [self](link_token& m) {
        self->state.login->start(std::move(m.token), now_ns(self));
        pump_link(self);
      },
      [self](const caf::io::new_data_msg& m) { on_link_data(self, m); },
      [self](const caf::io::data_transferred_msg& m) {
        note_sent(self->state, m);
        pump_link(self);
      },
      [self](const caf::io::connection_closed_msg&) {
        self->state.connected = false;
        lose_connection(self, cause_of_close(self->state));
      },
      [self](const link_resolved& m) { connect_link(self, m.addresses); },
      [self](link_tick) { on_link_tick(self); },
  };
}

link_handle open_link(caf::actor_system& system, link_settings settings) {
  return caf::actor_cast<link_handle>(system.middleman().spawn_broker(link, std::move(settings)));
}

} // namespace troupe::remote
