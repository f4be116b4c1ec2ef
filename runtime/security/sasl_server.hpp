// The server side of one SASL exchange: SCRAM (RFC 5802), PLAIN (RFC 4616) and OAUTHBEARER (RFC 7628). No I/O.
#pragma once

#include "runtime/base/types.hpp"
#include "runtime/metadata/security_types.hpp"
#include <troupe/client_security.hpp>

#include <memory>

namespace troupe::metadata {
class security_image;
}

namespace troupe::security {

class token_validator;

/// A successful authentication.
struct login {
  std::string user;
  sasl_mechanism mechanism = sasl_mechanism::scram_sha_256;
  timestamp_ms expires = no_timestamp; ///< of a token
};

/// True once the credential that the login used has been deleted.
bool is_revoked(const login& session, const metadata::security_image& image);

struct sasl_step {
  enum class status { challenge, success, failure };

  status outcome = status::failure;
  std::string response = {}; ///< the payload for the client; on failure, the error message for it
  login session = {};        ///< on failure, `user` is the unverified name, if the client gave one
  std::string reason = {};   ///< of a failure, for the node's log only
};

class sasl_server {
public:
  /// Without `tokens`, OAUTHBEARER fails. `nonce` is for tests; by default it is random.
  sasl_server(sasl_mechanism mechanism, std::shared_ptr<const token_validator> tokens, std::string nonce = {});

  /// Takes the client's next payload. After success or failure every further step fails.
  sasl_step step(std::string_view message, const metadata::security_image& image, timestamp_ms now);

  /// A step takes milliseconds of CPU (key derivation or a signature check): keep it off the network threads.
  bool is_slow() const { return mechanism_ == sasl_mechanism::plain || mechanism_ == sasl_mechanism::oauthbearer; }

private:
  sasl_step scram_first(std::string_view message, const metadata::security_image& image);
  sasl_step scram_final(std::string_view message, const metadata::security_image& image);
  sasl_step plain(std::string_view message, const metadata::security_image& image);
  sasl_step bearer(std::string_view message, timestamp_ms now);
  sasl_step reject(std::string reason) const;

  sasl_mechanism mechanism_;
  std::shared_ptr<const token_validator> tokens_;
  std::string nonce_;
  std::string user_;
  std::string client_nonce_;
  std::string gs2_header_;
  std::string transcript_;  ///< SCRAM: the first two messages
  std::string token_error_; ///< OAUTHBEARER: reported once the client has acknowledged the error challenge
  bool finished_ = false;
};

} // namespace troupe::security
