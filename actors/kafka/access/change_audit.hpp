// Audits an administrative request: once before it runs, so that a client cannot hide it by disconnecting, and once
// with its result.
#pragma once

#include "actors/kafka/server/session.hpp"

namespace troupe::kafka {

/// False for Kafka's passwords and keys, and for an actor's own options, which may hold secrets.
bool is_auditable_config(std::string_view key);

/// The JSON is wire::to_json's, which shows only the size of opaque bytes such as a salted password.
void audit_change(const session_environment& environment, const wire::request_header& header, std::string request_json);
void audit_change_result(const session_environment& environment, const wire::request_header& header,
                         std::string_view response_json);

template <class Request>
std::string redacted_json(Request request, wire::api_version version) {
  if constexpr (requires { request.resources; })
    for (auto& resource : request.resources)
      for (auto& config : resource.configs)
        if (config.value && !is_auditable_config(config.name))
          config.value = "[hidden]";
  return wire::to_json(request, version);
}

} // namespace troupe::kafka
