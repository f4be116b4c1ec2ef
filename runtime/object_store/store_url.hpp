// The URLs of the options object_store and object_store_endpoint. Errors are errc::invalid_argument.
#pragma once

#include <troupe/error.hpp>

#include <variant>

namespace troupe::objects {

struct directory_url {
  std::string path; ///< absolute, without a trailing slash
};

struct bucket_url {
  std::string bucket;
  std::string prefix; ///< empty, or ends in '/'
};

result<std::variant<directory_url, bucket_url>> parse_store_url(std::string_view url);

struct endpoint_url {
  std::string scheme;    ///< "http" or "https"
  std::string host;      ///< in lower case; an IPv6 address has no brackets
  std::string authority; ///< the value of the Host header
};

/// http[s]://HOST[:PORT]
result<endpoint_url> parse_endpoint(std::string_view url, std::string_view option = "object_store_endpoint");

/// Letters, digits and `-_.`, and not empty.
bool is_plain_name(std::string_view text);

} // namespace troupe::objects
