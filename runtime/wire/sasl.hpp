// SaslHandshake (key 17) and SaslAuthenticate (key 36).
#pragma once

#include "runtime/wire/message.hpp"

namespace troupe::wire {

struct sasl_handshake_request {
  static constexpr auto api = api_key::sasl_handshake;
  static constexpr std::string_view label = "sasl_handshake_request";

  std::string mechanism = {};

  bool operator==(const sasl_handshake_request&) const = default;
};

template <class F>
void describe(F& f, sasl_handshake_request& m) {
  f("mechanism", m.mechanism);
}

struct sasl_handshake_response {
  static constexpr auto api = api_key::sasl_handshake;
  static constexpr std::string_view label = "sasl_handshake_response";

  std::int16_t error_code = 0;
  std::vector<std::string> mechanisms = {};

  bool operator==(const sasl_handshake_response&) const = default;
};

template <class F>
void describe(F& f, sasl_handshake_response& m) {
  f("error_code", m.error_code);
  f("mechanisms", m.mechanisms);
}

struct sasl_authenticate_request {
  static constexpr auto api = api_key::sasl_authenticate;
  static constexpr std::string_view label = "sasl_authenticate_request";

  bytes auth_bytes = {};

  bool operator==(const sasl_authenticate_request&) const = default;
};

template <class F>
void describe(F& f, sasl_authenticate_request& m) {
  f("auth_bytes", m.auth_bytes);
}

struct sasl_authenticate_response {
  static constexpr auto api = api_key::sasl_authenticate;
  static constexpr std::string_view label = "sasl_authenticate_response";

  std::int16_t error_code = 0;
  std::optional<std::string> error_message = {};
  bytes auth_bytes = {};
  std::int64_t session_lifetime_ms = 0;

  bool operator==(const sasl_authenticate_response&) const = default;
};

template <class F>
void describe(F& f, sasl_authenticate_response& m) {
  f("error_code", m.error_code);
  f("error_message", m.error_message);
  f("auth_bytes", m.auth_bytes);
  f("session_lifetime_ms", m.session_lifetime_ms, since(1));
}

} // namespace troupe::wire
