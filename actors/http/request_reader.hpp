// Reads requests from a client's bytes with Boost.Beast's parser, which this header keeps out of its users' builds.
#pragma once

#include "actors/http/site.hpp"
#include <troupe/error.hpp>

#include <memory>

namespace troupe::http {

struct request_error {
  unsigned status = 400;
  std::string why;
};

struct request_head {
  http_request request;
  bool is_http_1_1 = true;
  bool keep_alive = true;
};

/// Nothing: more input is needed. After an error, the reader is of no further use.
template <class T>
using read_result = std::expected<std::optional<T>, request_error>;

/// Both functions remove what they have read from the front of `input`.
class request_reader {
public:
  explicit request_reader(const http_limits& limits);
  ~request_reader();

  read_result<request_head> read_head(std::string& input);
  /// After each read_head(), until it returns the body, which may be empty. Decodes a chunked one.
  read_result<std::string> read_body(std::string& input);
  /// Frees what has been read of a request.
  void discard();
  /// Of the body so far.
  std::size_t body_bytes() const;

private:
  struct parser;

  http_limits limits_;
  std::unique_ptr<parser> parser_;
};

} // namespace troupe::http
