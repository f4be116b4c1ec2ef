#include "runtime/security/certificates.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/net/address.hpp"
#include "runtime/security/openssl_handles.hpp"

#include <memory>

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

namespace troupe::security {

namespace {

constexpr std::string_view uri_begin = "urn:troupe:node:";
constexpr auto key_curve = "P-256";
constexpr int serial_bits = 127; // RFC 5280: positive, at most 20 bytes

result<key_pair> to_pem(X509* certificate, EVP_PKEY* key) {
  memory_ptr certificate_text{BIO_new(BIO_s_mem())};
  memory_ptr key_text{BIO_new(BIO_s_mem())};
  if (PEM_write_bio_X509(certificate_text.get(), certificate) != 1
      || PEM_write_bio_PKCS8PrivateKey(key_text.get(), key, nullptr, nullptr, 0, nullptr, nullptr) != 1)
    return openssl_failed("cannot write a certificate");
  return key_pair{text_in(certificate_text.get()), text_in(key_text.get())};
}

bool set_random_serial(X509* certificate) {
  number_ptr number{BN_new()};
  return number && BN_rand(number.get(), serial_bits, BN_RAND_TOP_ANY, BN_RAND_BOTTOM_ANY) == 1
         && BN_to_ASN1_INTEGER(number.get(), X509_get_serialNumber(certificate));
}

bool set_name(X509* certificate, const std::string& name) {
  return X509_NAME_add_entry_by_txt(X509_get_subject_name(certificate), "CN", MBSTRING_UTF8,
                                    reinterpret_cast<const unsigned char*>(name.data()), static_cast<int>(name.size()),
                                    -1, 0)
         == 1;
}

bool add_extension(X509* certificate, X509* issuer, int kind, const std::string& value) {
  X509V3_CTX context;
  X509V3_set_ctx_nodb(&context);
  X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
  extension_ptr extension{X509V3_EXT_conf_nid(nullptr, &context, kind, value.c_str())};
  return extension && X509_add_ext(certificate, extension.get(), -1) == 1;
}

/// All but the issuer, the extensions and the signature.
certificate_ptr begin_certificate(EVP_PKEY* key, const std::string& name, validity valid) {
  certificate_ptr made{X509_new()};
  auto fine = made && X509_set_version(made.get(), X509_VERSION_3) == 1 && set_random_serial(made.get())
              && X509_gmtime_adj(X509_getm_notBefore(made.get()), valid.from_s)
              && X509_gmtime_adj(X509_getm_notAfter(made.get()), valid.until_s) && X509_set_pubkey(made.get(), key) == 1
              && set_name(made.get(), name);
  return fine ? std::move(made) : nullptr;
}

/// A host goes into OpenSSL's own little language, where commas and line ends mean something.
bool is_harmless(const std::string& host) {
  return !host.empty() && host.size() <= 253
         && host.find_first_not_of("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_:*") == host.npos;
}

result<certificate_ptr> read_certificate(const std::string& pem) {
  auto memory = reader_of(pem);
  certificate_ptr read{PEM_read_bio_X509(memory.get(), nullptr, nullptr, nullptr)};
  if (!read)
    return openssl_failed("cannot read the CA certificate");
  return read;
}

result<key_ptr> read_key(const std::string& pem) {
  auto memory = reader_of(pem);
  key_ptr read{PEM_read_bio_PrivateKey(memory.get(), nullptr, nullptr, nullptr)};
  if (!read)
    return openssl_failed("cannot read the CA key");
  return read;
}

/// `names` are subject alternative names besides the hosts; `usage` is the extended key usage.
result<key_pair> issue_certificate(const key_pair& authority, const std::string& common_name, std::string names,
                                   const std::vector<std::string>& hosts, const char* usage, validity valid) {
  auto issuer = read_certificate(authority.certificate);
  if (!issuer)
    return fail(std::move(issuer));
  auto issuer_key = read_key(authority.key);
  if (!issuer_key)
    return fail(std::move(issuer_key));
  if (X509_check_private_key(issuer->get(), issuer_key->get()) != 1)
    return fail(errc::invalid_argument, "the CA key does not match the CA certificate");
  for (auto& host : hosts) {
    if (!is_harmless(host))
      return fail(errc::invalid_argument, "'" + host + "' is not a valid host name or IP address");
    names.append(names.empty() ? "" : ",").append(net::canonical_ip(host) ? "IP:" : "DNS:").append(host);
  }
  key_ptr key{EVP_EC_gen(key_curve)};
  auto made = key ? begin_certificate(key.get(), common_name, valid) : nullptr;
  auto fine = made && X509_set_issuer_name(made.get(), X509_get_subject_name(issuer->get())) == 1
              && add_extension(made.get(), issuer->get(), NID_basic_constraints, "critical,CA:FALSE")
              && add_extension(made.get(), issuer->get(), NID_key_usage, "critical,digitalSignature")
              && add_extension(made.get(), issuer->get(), NID_ext_key_usage, usage)
              && add_extension(made.get(), issuer->get(), NID_subject_key_identifier, "hash")
              && add_extension(made.get(), issuer->get(), NID_authority_key_identifier, "keyid")
              && (names.empty() || add_extension(made.get(), issuer->get(), NID_subject_alt_name, names))
              && X509_sign(made.get(), issuer_key->get(), EVP_sha256()) > 0;
  if (!fine)
    return openssl_failed("cannot create a certificate for " + common_name);
  return to_pem(made.get(), key.get());
}

} // namespace

std::string node_uri(node_id node) { return std::string{uri_begin} + std::to_string(node.value()); }

std::optional<node_id> node_of_uri(std::string_view uri) {
  if (!uri.starts_with(uri_begin))
    return std::nullopt;
  auto number = strings::to_number<std::int32_t>(uri.substr(uri_begin.size())).value_or(-1);
  node_id node{number};
  return number >= 0 && uri == node_uri(node) ? std::optional{node} : std::nullopt;
}

result<key_pair> make_authority(const std::string& name, validity valid) {
  key_ptr key{EVP_EC_gen(key_curve)};
  auto made = key ? begin_certificate(key.get(), name, valid) : nullptr;
  auto fine = made && X509_set_issuer_name(made.get(), X509_get_subject_name(made.get())) == 1
              && add_extension(made.get(), made.get(), NID_basic_constraints, "critical,CA:TRUE,pathlen:0")
              && add_extension(made.get(), made.get(), NID_key_usage, "critical,keyCertSign,cRLSign")
              && add_extension(made.get(), made.get(), NID_subject_key_identifier, "hash")
              && X509_sign(made.get(), key.get(), EVP_sha256()) > 0;
  if (!fine)
    return openssl_failed("cannot create the certificate authority");
  return to_pem(made.get(), key.get());
}

result<key_pair> make_node_certificate(const key_pair& authority, node_id node, const std::vector<std::string>& hosts,
                                       validity valid) {
  return issue_certificate(authority, "troupe-node-" + std::to_string(node.value()), "URI:" + node_uri(node), hosts,
                           "serverAuth,clientAuth", valid);
}

std::vector<std::string> certified_hosts(const std::string& certificate) {
  auto read = read_certificate(certificate);
  const general_names_ptr names{
      read ? static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(read->get(), NID_subject_alt_name, nullptr, nullptr))
           : nullptr};
  std::vector<std::string> hosts;
  for (int i = 0; names && i < sk_GENERAL_NAME_num(names.get()); ++i) {
    auto* name = sk_GENERAL_NAME_value(names.get(), i);
    const memory_ptr printed{BIO_new(BIO_s_mem())};
    if ((name->type != GEN_DNS && name->type != GEN_IPADD) || GENERAL_NAME_print(printed.get(), name) != 1)
      continue;
    auto text = text_in(printed.get()); // "DNS:name" or "IP Address:address"
    hosts.push_back(text.substr(text.find(':') + 1));
  }
  return hosts;
}

result<key_pair> make_server_certificate(const key_pair& authority, const std::vector<std::string>& hosts,
                                         validity valid) {
  if (hosts.empty())
    return fail(errc::invalid_argument, "a server certificate needs a host name or IP address");
  return issue_certificate(authority, hosts.front().substr(0, ub_common_name), {}, hosts, "serverAuth", valid);
}

result<key_pair> make_client_certificate(const key_pair& authority, const std::string& user, validity valid) {
  return issue_certificate(authority, user, {}, {}, "clientAuth", valid);
}

} // namespace troupe::security
