#include "actors/peer/tls.hpp"

#include "runtime/security/certificates.hpp"
#include "runtime/security/openssl_handles.hpp"

#include <algorithm>

#include <openssl/x509v3.h>

namespace troupe::peer {

namespace {

struct free_store_context {
  void operator()(X509_STORE_CTX* context) const noexcept { X509_STORE_CTX_free(context); }
};

std::int64_t earliest_expiry_s(STACK_OF(X509) * chain) {
  std::int64_t earliest = INT64_MAX;
  for (int i = 0; i < sk_X509_num(chain); ++i)
    earliest = std::min(earliest, net::expiry_of(sk_X509_value(chain, i)));
  return earliest;
}

/// Verifies the certificate as another node with the same CA will. Returns when its chain expires.
result<std::int64_t> verify_own_chain(SSL_CTX* context) {
  std::unique_ptr<X509_STORE_CTX, free_store_context> check{X509_STORE_CTX_new()};
  STACK_OF(X509)* chain = nullptr;
  SSL_CTX_get0_chain_certs(context, &chain);
  if (!check
      || X509_STORE_CTX_init(check.get(), SSL_CTX_get_cert_store(context), SSL_CTX_get0_certificate(context), chain)
             != 1)
    return fail(errc::io_error, "out of memory");
  std::int64_t expiry_s = 0;
  for (auto purpose : {X509_PURPOSE_SSL_SERVER, X509_PURPOSE_SSL_CLIENT}) {
    X509_STORE_CTX_set_purpose(check.get(), purpose);
    X509_STORE_CTX_set_flags(check.get(), X509_V_FLAG_PARTIAL_CHAIN);
    if (X509_verify_cert(check.get()) != 1)
      return fail(errc::invalid_argument, X509_verify_cert_error_string(X509_STORE_CTX_get_error(check.get())));
    expiry_s = earliest_expiry_s(X509_STORE_CTX_get0_chain(check.get()));
    X509_STORE_CTX_cleanup(check.get());
    X509_STORE_CTX_init(check.get(), SSL_CTX_get_cert_store(context), SSL_CTX_get0_certificate(context), chain);
  }
  return expiry_s;
}

result<std::int64_t> validate_node_certificate(SSL_CTX* context, const tls_files& files, node_id self) {
  auto made_for = certified_node(SSL_CTX_get0_certificate(context));
  auto name = "node " + std::to_string(self.value());
  if (made_for != self)
    return fail(errc::invalid_argument,
                "the certificate " + files.certificate + " is "
                    + (made_for ? "for node " + std::to_string(made_for->value()) : "for no node") + ", and this is "
                    + name + ": it needs the URI " + security::node_uri(self)
                    + " as a subject alternative name (`troupe cert node` adds it)");
  auto expiry_s = verify_own_chain(context);
  if (!expiry_s)
    return fail(errc::invalid_argument,
                "other nodes would reject the certificate " + files.certificate + " with the CA in " + files.ca + ": "
                    + expiry_s.error().detail + " (`troupe cert node DIRECTORY --node " + std::to_string(self.value())
                    + " --force` makes a new one where the CA has its key; also check this machine's clock)");
  return expiry_s;
}

} // namespace

result<tls_context_ptr> tls_context::load(const tls_files& files, node_id self) {
  net::tls_settings settings{files.certificate, files.key, files.ca};
  settings.allows_tls12 = false;
  settings.owner = "the peer listener";
  settings.validate = [files, self](SSL_CTX* context) { return validate_node_certificate(context, files, self); };
  if (!files.all())
    return fail(errc::invalid_argument, "TLS between nodes needs a certificate, a key and a CA");
  tls_context_ptr context{new tls_context{std::move(settings)}};
  if (auto loaded = context->reload(); !loaded)
    return fail(std::move(loaded));
  return context;
}

std::optional<node_id> certified_node(const X509* certificate) {
  if (!certificate)
    return std::nullopt;
  security::general_names_ptr names{
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr))};
  std::optional<node_id> found;
  for (int i = 0; names && i < sk_GENERAL_NAME_num(names.get()); ++i) {
    auto* name = sk_GENERAL_NAME_value(names.get(), i);
    if (name->type != GEN_URI)
      continue;
    std::string_view uri{reinterpret_cast<const char*>(ASN1_STRING_get0_data(name->d.uniformResourceIdentifier)),
                         static_cast<std::size_t>(ASN1_STRING_length(name->d.uniformResourceIdentifier))};
    auto node = security::node_of_uri(uri);
    if (node && found)
      return std::nullopt; // nobody is two nodes
    if (node)
      found = node;
  }
  return found;
}

std::optional<node_id> certified_node(const SSL* connection) {
  if (SSL_get_verify_result(connection) != X509_V_OK)
    return std::nullopt;
  return certified_node(SSL_get0_peer_certificate(connection));
}

} // namespace troupe::peer
