// Turns S3's error responses into errors that name the cause and the option to correct.
#pragma once

#include "runtime/object_store/response_text.hpp"
#include "runtime/object_store/s3/location.hpp"

namespace troupe::objects {

struct refused_request {
  const bucket_location& location;
  const credentials& keys;
  std::string_view permission; ///< "s3:PutObject"
  std::int64_t now_ms;
};

/// | Code | Meaning |
/// |---|---|
/// | busy, io_error | Worth a retry |
/// | not_found, corrupt | The object is missing, or too short for the range |
/// | invalid_config, authentication_failed, permission_denied | Misconfigured |
/// | no_space | A quota is reached |
/// | invalid_request | Anything else, such as an operation that the server lacks |
error explain_refusal(const refused_request& request, const http_outcome& response, const server_error& reported);

} // namespace troupe::objects
