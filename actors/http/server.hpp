// Serves a site on one address. Like a supervisor, it is a member of an actor's state: that of a loop_actor, the
// listener, which adds its own messages and children. Each client gets a connection actor on the same thread.
#pragma once

#include "actors/http/loop_actor.hpp"
#include "actors/http/site.hpp"
#include "runtime/base/clock.hpp"
#include "runtime/net/socket.hpp"
#include "runtime/net/tls.hpp"

#include <set>

namespace troupe::http {

class connection_tracker;

struct server_settings {
  const char* name = "http_listener"; ///< for log lines
  const char* connection_name = "http_connection";
  net::address address{};            ///< port 0: the system chooses
  const clock_port* clock = nullptr; ///< outlives the actors
  std::size_t connections_max = 64;
  std::optional<net::tls_settings> tls{};
  http_limits limits{};
  /// For clients beyond connections_max, to serve a health probe or to send 503. With 0 they are disconnected.
  std::size_t spare_connections = 0;
  std::size_t buffer_max_bytes = SIZE_MAX; ///< of all partial requests, and again of all unsent responses
};

class server {
public:
  server(caf::event_based_actor* listener, loop_ptr loop, server_settings settings, std::shared_ptr<site> served);
  /// Closes the port and all connections.
  ~server();
  server(const server&) = delete;
  server& operator=(const server&) = delete;

  /// Starts to listen, and returns the port. Errors: those of tls_context::load() and listen_at().
  result<std::uint16_t> open();
  /// The listener's behavior must include these. `on_tick` is called once a second while the server is open.
  caf::message_handler handlers(std::function<void()> on_tick = {});
  /// For the listener's down handler. False if the actor was no connection.
  bool on_down(const caf::down_msg& down);
  /// Closes the port. Each connection closes once its current request has been answered.
  void drain();

  std::size_t buffered_bytes() const;
  const server_settings& settings() const noexcept { return settings_; }
  const loop_ptr& loop() const noexcept { return loop_; }
  const std::set<caf::actor>& connections() const noexcept { return connections_; }

private:
  void accept_waiting();
  void accept(net::accepted_socket client);
  void tick();

  caf::event_based_actor* listener_;
  loop_ptr loop_;
  server_settings settings_;
  std::shared_ptr<site> site_;
  net::tls_context_ptr tls_;
  net::unique_socket socket_;
  std::unique_ptr<net::socket_watch> watch_;
  std::set<caf::actor> connections_;
  std::shared_ptr<connection_tracker> tracker_;
  bool has_logged_full_ = false; ///< since the server was last uncrowded
};

} // namespace troupe::http
