// TLS configuration for servers, clients and peers, by OpenSSL.
#pragma once

#include "runtime/net/key_store.hpp"
#include <troupe/error.hpp>

#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include <openssl/types.h>

namespace troupe::net {

struct free_ssl {
  void operator()(SSL* ssl) const noexcept;
};
using ssl_ptr = std::unique_ptr<SSL, free_ssl>;

/// Whether the other side must present a certificate. One that it presents is verified, except with `none`.
enum class peer_verification : std::uint8_t { none, requested, required };

/// Each source is the path of a PEM, PKCS #12 or JKS file, or PEM text.
struct tls_settings {
  std::string certificate{}; ///< followed by its chain; may be empty for a client
  std::string key{};         ///< empty: it is in `certificate`
  std::string ca{};          ///< each is a trust anchor, root or not; empty: the system's authorities
  peer_verification verify = peer_verification::required;
  bool verify_host = true; ///< for a client: the server's certificate must name the host
  bool allows_tls12 = true;
  std::string owner = "the client"; ///< for error messages
  /// Replaces the check that the own certificate has not expired. Returns its expiry in seconds since 1970.
  std::function<result<std::int64_t>(SSL_CTX*)> validate{};
  store_passwords passwords{}; ///< of `certificate` and `key`
  std::string ca_password{};
  /// Called with the new expires_at_s() after each successful load.
  std::function<void(std::int64_t)> on_loaded{};
  /// What clients connect to. A new certificate is refused if it lacks one of these that the current one names.
  std::vector<std::string> hosts{};
  /// Called with the cause of such a refusal.
  std::function<void(const std::string&)> on_host_lost{};
};

/// Thread-safe. Sessions are never resumed or renegotiated, so each connection is verified against the current files.
class tls_context {
public:
  /// Errors: invalid_argument, naming the file and the cause.
  static result<std::shared_ptr<const tls_context>> load(tls_settings settings);

  /// Reads the files again if one has changed, and returns whether it did. Open connections are not affected. After an
  /// error, which is returned once per change, the previous certificates stay in use, and the files are tried
  /// again when a certificate in them becomes valid, or after a minute.
  result<bool> reload() const;

  /// When the own certificate or one of its chain expires, in seconds since 1970.
  std::int64_t expires_at_s() const;

  /// Whether a client that connects to `host` accepts the names in the own certificate.
  bool certifies(const std::string& host) const;

  /// A session for one connection. `host` is sent by SNI and verified.
  ssl_ptr connecting(const std::string& host = {}) const;
  ssl_ptr accepting() const;

protected:
  explicit tls_context(tls_settings settings) : settings_(std::move(settings)) {}

private:
  ssl_ptr new_session() const;

  tls_settings settings_;
  mutable std::mutex mutex_;
  mutable std::shared_ptr<SSL_CTX> context_;
  mutable std::string file_stamps_;
  mutable std::int64_t expires_at_s_ = 0;
  mutable std::int64_t retry_at_s_ = INT64_MAX;
};

using tls_context_ptr = std::shared_ptr<const tls_context>;

/// In seconds since 1970.
std::int64_t expiry_of(const X509* certificate);

/// Why OpenSSL has failed a connection, as a clause about the other side; empty if it was just closed. Clears this
/// thread's OpenSSL errors.
std::string tls_trouble(const SSL* connection);

} // namespace troupe::net
