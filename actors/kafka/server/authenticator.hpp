// The SASL state of one connection (KIP-43, KIP-152, KIP-368). It owns no socket.
//
//   awaiting_handshake -> exchanging -> authenticated -> exchanging (re-authentication) -> ...
//
// A failure in any state is final: the session sends what it owes and closes.
#pragma once

#include "actors/kafka/server/operation.hpp"
#include "runtime/security/sasl_server.hpp"

#include <optional>

namespace troupe::kafka {

struct sasl_settings {
  std::int64_t reauthenticate_ms = 0; ///< 0: only when a token expires
  std::int64_t failure_delay_ms = 100;
  std::size_t frame_max_bytes = 512 * limits::kib; ///< until the client has authenticated
  bool offers_plain_anywhere = false;              ///< also to other machines without TLS
};

class authenticator {
public:
  /// `is_private`: the connection uses TLS or loopback, so it may carry a password.
  authenticator(const sasl_settings& settings, bool is_private) : settings_(settings), is_private_(is_private) {}

  /// False, and a failure, if the API may not be used now.
  bool admits(wire::api_key key, std::int64_t now_ns);
  operation_ptr handshake(const operation_context& context, wire::api_version version, const std::string& mechanism);
  operation_ptr authenticate(const operation_context& context, std::string_view token);
  /// False, and a failure, if the user's credential has been deleted.
  bool is_still_valid(const metadata::metadata_image& image);

  bool is_authenticated() const noexcept { return login_ && !exchange_ && failure_.empty(); }
  /// After SaslHandshake version 0, tokens travel as bare frames.
  bool expects_bare_token() const noexcept { return exchange_ && bare_tokens_; }
  std::size_t frame_max_bytes() const noexcept { return settings_.frame_max_bytes; }

  /// Verified only while is_authenticated().
  const std::string& user() const noexcept { return user_; }
  std::string_view method() const { return mechanism_ ? name(*mechanism_) : "SASL"; }
  /// For the node's log; empty if there is none.
  const std::string& failure() const noexcept { return failure_; }

private:
  std::int64_t begin_session(const operation_context& context, const security::login& login);

  sasl_settings settings_;
  bool is_private_;
  bool bare_tokens_ = false;
  bool handshake_answered_ = false;
  std::optional<security::sasl_mechanism> mechanism_;
  std::optional<security::sasl_server> exchange_;
  std::optional<security::login> login_;
  std::int64_t expires_ns_ = INT64_MAX;
  std::string user_;
  std::string failure_;
};

result<operation_ptr> handle_sasl_handshake(const operation_context&, const wire::request_header&, const bytes& body);
result<operation_ptr> handle_sasl_authenticate(const operation_context&, const wire::request_header&,
                                               const bytes& body);

} // namespace troupe::kafka
