// Requests and responses of HTTP/1.1 (RFC 9110, RFC 9112).
#pragma once

#include "runtime/base/types.hpp"
#include "runtime/net/subject.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::http {

using header_fields = std::vector<std::pair<std::string, std::string>>;

/// What the connection knows about the sender of a request.
struct http_client {
  std::string host = "127.0.0.1";
  bool uses_tls = false;
  std::optional<net::subject_names> certificate_subject{};
  bool has_new_credentials = true; ///< not those of the connection's previous request
};

struct http_request {
  std::string path{};                         ///< decoded
  std::map<std::string, std::string> query{}; ///< decoded, with "+" as a space
  /// The parts of the path between slashes. Each is decoded by itself, so it may contain a slash.
  std::vector<std::string> segments{};
  std::string method = "GET";
  header_fields headers{}; ///< names in lower case
  bool has_body = false;   ///< known before the body is read
  std::string body{};
  http_client client{};

  /// The first field with that name, which is given in lower case. Empty if there is none.
  std::string_view header(std::string_view name) const;
  std::size_t header_count(std::string_view name) const;
  /// Content-Type in lower case, without its parameters.
  std::string media_type() const;
  /// A value of the query as a number from 0 to `max`; `otherwise` if it is missing or no number.
  std::uint64_t number(const std::string& name, std::uint64_t otherwise, std::uint64_t max) const;
  /// A value of the query; empty if it is missing.
  std::string_view text(const std::string& name) const;
};

/// A body that is produced piece by piece, as fast as the client reads it.
struct body_stream {
  /// Returns the next piece, or an empty one at the end. Called on the server's thread, so it must not block.
  std::function<std::string()> next;
  /// Without it the body is chunked. If the pieces add up to another size, the connection is closed.
  std::optional<std::size_t> size_bytes{};
  /// Makes the stream live: it has no time limit, and an empty piece is its end only if this returns false. Otherwise
  /// the source calls `wake` when next() may have more.
  std::function<bool(std::function<void()> wake)> await{};
};

struct http_response {
  unsigned status = 200;
  std::string content_type = "application/json";
  std::string body{};
  header_fields headers{};             ///< besides Date, Server and those that describe the body or the connection
  std::optional<body_stream> stream{}; ///< replaces `body`
};

/// Sets the path, segments and query from a target such as "/v1/topics?limit=10". False if it is malformed.
bool parse_target(std::string_view target, http_request& out);

/// How a client finds the end of a response's body.
enum class body_framing : std::uint8_t { none, length, chunked, close };

/// The status line and the header, up to the empty line.
std::string response_head(const http_response& response, body_framing framing, bool keep_alive, timestamp_ms now);

} // namespace troupe::http
