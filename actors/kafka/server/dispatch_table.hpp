// The dispatch table. Every request passes through its API's row, whether it comes from a socket or from this process.
#pragma once

#include "actors/kafka/server/operation.hpp"

#include <span>
#include <type_traits>

namespace troupe::kafka {

/// Runs before the handler. Refuses the request, or passes all or part of it to `next`.
using authorization_rule = result<operation_ptr> (*)(const operation_context&, const wire::request_header&,
                                                     const bytes& body, handler next);

/// The client quotas that a request counts against.
enum class quota_class : std::uint8_t {
  request, ///< request_percentage
  produce, ///< that, and producer_byte_rate by the size of the request
  fetch,   ///< that, and consumer_byte_rate by the size of the response, whose first field is throttle_time_ms
  exempt,
};

struct api_row {
  /// Takes references, so that a row without a rule or a handler does not compile.
  constexpr api_row(wire::api_key api, std::remove_pointer_t<authorization_rule>& rule, quota_class counted,
                    std::remove_pointer_t<handler>& start)
      : key(api), authorize(rule), quota(counted), handle(start) {}

  /// The versions are those of the codec. ApiVersions also answers unknown ones, to tell clients which it knows.
  bool accepts(wire::api_version version) const noexcept {
    return key == wire::api_key::api_versions || wire::info(key).knows(version);
  }

  wire::api_key key;
  authorization_rule authorize;
  quota_class quota;
  handler handle;
};

/// Of Kafka's APIs.
std::span<const api_row> dispatch_table() noexcept;

/// Null if this node does not serve the API.
const api_row* find_api_row(wire::api_key key) noexcept;

/// The rule of an API that needs no permission.
result<operation_ptr> allow_all(const operation_context& context, const wire::request_header& header, const bytes& body,
                                handler next);

} // namespace troupe::kafka
