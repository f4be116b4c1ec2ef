// Requests and responses of Confluent's REST API, independent of HTTP.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::registry {

struct request {
  std::string method = "GET";
  std::vector<std::string> path{}; ///< the decoded segments
  std::map<std::string, std::string> query{};
  std::string body{};

  /// "GET /subjects/orders-value", for logs.
  std::string title() const;
  friend bool operator==(const request&, const request&) = default;
};

struct response {
  unsigned status = 200;
  std::string body{}; ///< JSON, except from the routes that return a schema's text

  friend bool operator==(const response&, const response&) = default;
};

/// Confluent's `error_code`. The first three digits are the HTTP status.
enum class api_code : unsigned {
  bad_request = 400,
  no_route = 404,
  wrong_method = 405,
  incompatible = 409,
  unauthenticated = 40101,
  forbidden = 40301,
  no_subject = 40401,
  no_version = 40402,
  no_schema = 40403,
  subject_soft_deleted = 40404,
  subject_not_soft_deleted = 40405,
  version_soft_deleted = 40406,
  version_not_soft_deleted = 40407,
  no_subject_config = 40408,
  no_subject_mode = 40409,
  invalid_schema = 42201,
  invalid_version = 42202,
  invalid_level = 42203,
  invalid_mode = 42204,
  not_permitted = 42205,
  still_referenced = 42206,
  id_mismatch = 42207,
  invalid_subject = 42208,
  too_large = 42209,
  store_error = 50001,
  timed_out = 50002,
  forwarding_failed = 50003,
  no_leader = 50004,
};

/// `code` is an api_code or a plain HTTP status.
response error_response(unsigned code, std::string_view message);

inline response error_response(api_code code, std::string_view message) {
  return error_response(static_cast<unsigned>(code), message);
}

} // namespace troupe::registry
