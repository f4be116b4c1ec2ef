#include "runtime/net/tls.hpp"

#include "runtime/base/bundle.hpp"
#include "runtime/net/address.hpp"
#include <troupe/check.hpp>

#include <algorithm>
#include <ctime>
#include <utility>

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <sys/stat.h>

namespace troupe::net {

namespace {

std::string last_reason() {
  const auto* reason = ERR_reason_error_string(ERR_peek_last_error());
  return reason ? reason : "unknown OpenSSL error";
}

std::unexpected<error> bad_source(const tls_settings& settings, const std::string& what, const std::string& source,
                                  const std::string& cause) {
  const auto* hint = cause.ends_with("password") ? "" : " (`troupe cert` creates these files)";
  return fail(errc::invalid_argument, "cannot read the " + what + " of " + settings.owner + " from "
                                          + (is_pem_text(source) ? "the configuration" : source) + ": " + cause + hint);
}

std::int64_t seconds_of(const ASN1_TIME* time) {
  std::tm parts{};
  ASN1_TIME_to_tm(time, &parts);
  return ::timegm(&parts);
}

void set_policy(SSL_CTX* context, const tls_settings& settings) {
  SSL_CTX_set_min_proto_version(context, settings.allows_tls12 ? TLS1_2_VERSION : TLS1_3_VERSION);
  SSL_CTX_set_cipher_list(context, "ECDHE+AESGCM:ECDHE+CHACHA20");
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(context, 0);
  SSL_CTX_set_options(context, SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION);
  SSL_CTX_set_mode(context,
                   SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER | SSL_MODE_RELEASE_BUFFERS);
  // Not on the store: the chain that OpenSSL completes from it for the own certificate must not end early.
  X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context), X509_V_FLAG_PARTIAL_CHAIN);
  auto required = settings.verify == peer_verification::required ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0;
  if (settings.verify != peer_verification::none)
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER | required, nullptr);
}

result<void> set_identity(SSL_CTX* context, const tls_settings& settings) {
  if (settings.certificate.empty())
    return {};
  const std::string locked = "cannot decrypt its private key; check ssl_key_password and ssl_keystore_password";
  auto chain = read_key_store(settings.certificate, settings.passwords);
  if (!chain || chain->certificates.empty())
    return bad_source(settings, "certificate", settings.certificate,
                      !chain                  ? chain.error().detail
                      : chain->has_locked_key ? locked
                                              : "it contains no certificate");
  for (const auto& one : chain->certificates) {
    auto is_own = one == chain->certificates.front();
    if ((is_own ? SSL_CTX_use_certificate(context, one.get()) : SSL_CTX_add1_chain_cert(context, one.get())) != 1)
      return bad_source(settings, "certificate", settings.certificate, last_reason());
  }
  const auto& source = settings.key.empty() ? settings.certificate : settings.key;
  auto store = settings.key.empty() ? chain : read_key_store(source, settings.passwords);
  if (!store || !store->key)
    return bad_source(settings, "key", source,
                      !store                  ? store.error().detail
                      : store->has_locked_key ? locked
                                              : "it contains no private key");
  if (SSL_CTX_use_PrivateKey(context, store->key.get()) != 1 || SSL_CTX_check_private_key(context) != 1)
    return bad_source(settings, "key", source, "it does not match the certificate");
  return {};
}

result<void> set_authorities(SSL_CTX* context, const tls_settings& settings) {
  if (settings.verify == peer_verification::none)
    return {};
  if (settings.ca.empty()) {
    SSL_CTX_set_default_verify_paths(context);
    if (const auto& folder = running_bundle();
        folder && SSL_CTX_load_verify_file(context, folder->ca_file.c_str()) != 1)
      return bad_source(settings, "CA", folder->ca_file, last_reason());
    return {};
  }
  auto store = read_key_store(settings.ca, {settings.ca_password});
  if (!store || store->trusted.empty())
    return bad_source(settings, "CA", settings.ca, store ? "it contains no certificate" : store.error().detail);
  // A client chooses its certificate by these names. Those of a large bundle would exceed Java's handshake limit.
  constexpr std::size_t announced_authorities_max = 64;
  for (const auto& one : store->trusted) {
    X509_STORE_add_cert(SSL_CTX_get_cert_store(context), one.get());
    if (store->trusted.size() <= announced_authorities_max)
      SSL_CTX_add_client_CA(context, one.get());
  }
  return {};
}

/// A chain may carry an expired certificate that clients route around.
result<std::int64_t> check_own_dates(SSL_CTX* context, const tls_settings& settings, bool is_replacement) {
  const auto* own = SSL_CTX_get0_certificate(context);
  if (!own)
    return INT64_MAX;
  auto now_s = std::time(nullptr);
  auto expiry_s = expiry_of(own);
  if (expiry_s < now_s)
    return bad_source(settings, "certificate", settings.certificate, "the certificate has expired");
  if (is_replacement && seconds_of(X509_get0_notBefore(own)) > now_s)
    return fail(errc::invalid_argument,
                "the new certificate of " + settings.owner + " is not yet valid; it will be loaded when it is");
  STACK_OF(X509)* chain = nullptr;
  SSL_CTX_get0_chain_certs(context, &chain);
  for (int i = 0; i < sk_X509_num(chain); ++i)
    if (auto end_s = expiry_of(sk_X509_value(chain, i)); end_s >= now_s)
      expiry_s = std::min(expiry_s, end_s);
  return expiry_s;
}

/// When files that were rejected may be usable without having changed.
std::int64_t next_attempt_s(const tls_settings& settings, std::int64_t attempted_s) {
  constexpr std::int64_t retry_interval_s = 60;
  auto next_s = attempted_s + retry_interval_s;
  for (const auto& store :
       {read_key_store(settings.certificate, settings.passwords), read_key_store(settings.ca, {settings.ca_password})})
    for (const auto& one : store ? store->all : certificate_list{})
      if (auto start_s = seconds_of(X509_get0_notBefore(one.get())); start_s >= attempted_s)
        next_s = std::min(next_s, start_s + 1);
  return next_s;
}

/// Returns when the own certificate expires.
result<std::int64_t> configure(SSL_CTX* context, const tls_settings& settings, bool is_replacement) {
  if (!context)
    return fail(errc::io_error, "cannot set up TLS: " + last_reason());
  set_policy(context, settings);
  for (auto step : {set_identity, set_authorities})
    if (auto done = step(context, settings); !done)
      return fail(std::move(done));
  if (settings.validate)
    return settings.validate(context);
  return check_own_dates(context, settings, is_replacement);
}

bool certifies_host(const SSL_CTX* context, const std::string& host) {
  auto* own = SSL_CTX_get0_certificate(context);
  return own
         && (canonical_ip(host) ? X509_check_ip_asc(own, host.c_str(), 0)
                                : X509_check_host(own, host.c_str(), host.size(), 0, nullptr))
                == 1;
}

result<void> check_keeps_hosts(const SSL_CTX* current, const SSL_CTX* next, const tls_settings& settings) {
  auto lost = std::ranges::find_if(settings.hosts, [&](const std::string& host) {
    return certifies_host(current, host) && !certifies_host(next, host);
  });
  if (lost == settings.hosts.end())
    return {};
  auto cause = "the new certificate " + settings.certificate + " does not name " + *lost
               + ", so clients would reject it: issue one with `--host " + *lost + "` before this node restarts";
  if (settings.on_host_lost)
    settings.on_host_lost(cause);
  return fail(errc::invalid_argument, std::move(cause));
}

/// Changes when a file is rewritten or replaced, also behind a symbolic link. Never empty.
std::string file_stamps(const tls_settings& settings) {
  std::string stamps;
  for (const auto* source : {&settings.certificate, &settings.key, &settings.ca}) {
    struct stat file {};
    if (!is_pem_text(*source))
      ::stat(source->c_str(), &file);
    stamps += std::to_string(file.st_ino) + ' ' + std::to_string(file.st_size) + ' '
              + std::to_string(file.st_ctim.tv_sec) + ' ' + std::to_string(file.st_ctim.tv_nsec) + ' ';
  }
  return stamps;
}

} // namespace

void free_ssl::operator()(SSL* ssl) const noexcept { SSL_free(ssl); }

result<tls_context_ptr> tls_context::load(tls_settings settings) {
  tls_context_ptr context{new tls_context{std::move(settings)}};
  if (auto loaded = context->reload(); !loaded)
    return fail(std::move(loaded));
  return context;
}

result<bool> tls_context::reload() const {
  auto stamps = file_stamps(settings_);
  const std::lock_guard lock{mutex_};
  auto now_s = std::time(nullptr);
  auto has_changed = std::exchange(file_stamps_, stamps) != stamps;
  if (!has_changed && now_s < retry_at_s_)
    return false;
  std::shared_ptr<SSL_CTX> context{SSL_CTX_new(TLS_method()), SSL_CTX_free};
  auto expiry_s = configure(context.get(), settings_, context_ != nullptr);
  if (expiry_s && context_)
    expiry_s = check_keeps_hosts(context_.get(), context.get(), settings_).transform([&] { return *expiry_s; });
  ERR_clear_error();
  retry_at_s_ = expiry_s || !context_ ? INT64_MAX : next_attempt_s(settings_, now_s);
  if (!expiry_s && !has_changed)
    return false;
  if (!expiry_s)
    return fail(std::move(expiry_s));
  context_ = std::move(context);
  expires_at_s_ = *expiry_s;
  if (settings_.on_loaded)
    settings_.on_loaded(expires_at_s_);
  return true;
}

std::int64_t tls_context::expires_at_s() const {
  const std::lock_guard lock{mutex_};
  return expires_at_s_;
}

bool tls_context::certifies(const std::string& host) const {
  const std::lock_guard lock{mutex_};
  return certifies_host(context_.get(), host);
}

ssl_ptr tls_context::new_session() const {
  const std::lock_guard lock{mutex_};
  ssl_ptr session{SSL_new(context_.get())};
  CHECK(session != nullptr, "a null session would mean plaintext");
  return session;
}

ssl_ptr tls_context::connecting(const std::string& host) const {
  auto session = new_session();
  SSL_set_connect_state(session.get());
  if (host.empty())
    return session;
  if (!canonical_ip(host))
    SSL_set_tlsext_host_name(session.get(), host.c_str());
  if (settings_.verify_host)
    CHECK(SSL_set1_host(session.get(), host.c_str()) == 1);
  return session;
}

ssl_ptr tls_context::accepting() const {
  auto session = new_session();
  SSL_set_accept_state(session.get());
  return session;
}

std::int64_t expiry_of(const X509* certificate) { return seconds_of(X509_get0_notAfter(certificate)); }

std::string tls_trouble(const SSL* connection) {
  auto code = ERR_peek_last_error();
  ERR_clear_error();
  if (auto verified = SSL_get_verify_result(connection); verified != X509_V_OK)
    return std::string{"its certificate is invalid: "} + X509_verify_cert_error_string(verified);
  if (code == 0 || ERR_GET_LIB(code) != ERR_LIB_SSL)
    return {};
  auto reason = ERR_GET_REASON(code);
  if (reason == SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE)
    return "it shows no certificate";
  if (reason == SSL_R_WRONG_VERSION_NUMBER || reason == SSL_R_HTTP_REQUEST || reason == SSL_R_HTTPS_PROXY_REQUEST)
    return "it does not speak TLS";
  if (reason == SSL_R_UNEXPECTED_EOF_WHILE_READING)
    return {};
  auto* text = ERR_reason_error_string(code);
  return std::string{reason >= SSL_AD_REASON_OFFSET ? "it refuses this node in TLS: " : "TLS failed: "}
         + (text ? text : "?");
}

} // namespace troupe::net
