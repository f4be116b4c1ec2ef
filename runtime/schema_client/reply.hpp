// The result of a call to a schema registry.
#pragma once

#include <troupe/error.hpp>

namespace troupe::schema_client {

/// `detail` is a whole, printable message. `code` is one of:
///
///   timed_out, io_error                        no registry gave a final response in time; see is_transient()
///   authentication_failed, permission_denied   HTTP 401 and 403
///   not_found                                  no such subject, version, schema or config
///   policy_violation                           the schema is incompatible
///   malformed, too_large                       a bad schema
///   invalid_record                             a record without a schema id, or one that does not match its schema
///   invalid_request                            any other refusal
///   invalid_config                             a bad URL or TLS setting, or a server that is not a schema registry
struct registry_error : error {
  registry_error(error cause, std::int32_t registry_code = 0) : error(std::move(cause)), error_code(registry_code) {}

  /// Whether the same call may succeed later without any change.
  bool is_transient() const noexcept { return code == errc::timed_out || code == errc::io_error; }

  std::int32_t error_code; ///< the registry's, such as 40401; 0 if it sent none
};

/// Converts to result<T>.
template <class T>
using reply = std::expected<T, registry_error>;

using troupe::fail;

template <class T>
std::unexpected<registry_error> fail(reply<T>&& other) {
  return std::unexpected{std::move(other).error()};
}

} // namespace troupe::schema_client
