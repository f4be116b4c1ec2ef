// What the parsers of S3's and the credential services' responses share.
#pragma once

#include <troupe/error.hpp>

#include <initializer_list>
#include <optional>

namespace troupe::objects {

/// The <Error> element of S3 or STS.
struct server_error {
  std::string code;
  std::string message;
  std::string region; ///< the bucket's, if the server names it
};

/// Nothing unless the text is a complete error document.
std::optional<server_error> parse_server_error(std::string_view xml);

/// "HTTP 403 AccessDenied: Access Denied", shortened, printable and without the `secrets`, which a server may echo.
std::string describe(int status, const server_error& reported, std::initializer_list<std::string_view> secrets);

/// The server, or the KMS behind it, limits the request rate.
bool is_throttled(int status, std::string_view code);

/// For a failure that the same request may not meet again.
bool is_transient(int status, std::string_view code);

} // namespace troupe::objects
