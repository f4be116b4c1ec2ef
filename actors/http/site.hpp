// What an HTTP server serves. The server calls it on its own thread only, so no function may block.
#pragma once

#include "actors/http/message.hpp"
#include "runtime/base/limits.hpp"

#include <chrono>

namespace troupe::http {

constexpr unsigned status_continue = 100;

struct http_limits {
  std::size_t header_max_bytes = 8 * limits::kib; ///< without the Authorization field
  /// A bearer token grows with the user's groups. Both limits stay below 64 KiB, the most that Boost.Beast holds.
  std::size_t authorization_max_bytes = 60 * limits::kib;
  std::size_t body_max_bytes = limits::mib;
  /// What is read ahead while a request is in flight. Anything more waits in the socket.
  std::size_t ahead_max_bytes = 16 * limits::kib;
  std::int64_t request_ms = 10'000;     ///< from the first to the last byte of a header, and again of a body
  std::int64_t idle_ms = 60'000;        ///< between requests
  std::int64_t crowded_idle_ms = 2'000; ///< replaces idle_ms while the server is nearly full
  std::int64_t handler_ms = 15'000;     ///< for the site to respond
  std::int64_t stall_ms = 10'000;       ///< without a byte of the response being read
  std::int64_t response_ms = 60'000;    ///< for the client to read all of it
};

/// Sends the response to one request. May be called on any thread; a late or second call has no effect.
class responder {
public:
  using sender = std::function<void(http_response, std::chrono::milliseconds)>;

  responder() = default; ///< CAF needs it for messages; must not be called
  explicit responder(sender send) : send_(std::move(send)) {}

  void operator()(http_response response, std::chrono::milliseconds delay = {}) const {
    send_(std::move(response), delay);
  }

private:
  sender send_;
};

class site {
public:
  virtual ~site() = default;

  /// Sees a request before its body is read and before `client` is set. A response refuses it and ends the connection.
  virtual std::optional<http_response> screen(const http_request&) const { return std::nullopt; }
  /// Whether admit() must accept this header before a body that has not arrived with it is read.
  virtual bool needs_admission(const http_request&) const { return false; }
  /// For a check of the header that may take time, such as a login. `decide` gets the status 100 to have the body read.
  /// Any other response refuses the request and ends the connection.
  virtual void admit(const http_request& /*header*/, const responder& decide) { decide({status_continue}); }
  /// Gets each complete request of a connection once the previous one has been answered.
  virtual void handle(http_request request, responder respond) = 0;
  /// The response to a request that is malformed, too large or too slow, in the site's format.
  virtual http_response error(unsigned status, std::string_view why) const = 0;
  /// Adds the headers that all of the site's responses have.
  virtual void add_headers(http_response&) const {}
  virtual void tls_failed(const std::string& /*host*/, const std::string& /*cause*/) {}
  /// Further headers for any response to this request, of which only the header has been read.
  virtual header_fields headers_for(const http_request&) const { return {}; }
  /// A health probe is served even on a connection that the server refuses.
  virtual bool is_probe(const http_request&) const { return false; }
  /// Why a host that has `open` connections may not have another one; empty if it may.
  virtual std::string connection_refusal(const std::string& /*host*/, std::size_t /*open*/) { return {}; }
};

} // namespace troupe::http
