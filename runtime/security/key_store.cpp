#include "runtime/security/key_store.hpp"

#include "runtime/security/openssl_handles.hpp"

#include <openssl/pkcs12.h>
#include <re2/re2.h>

namespace troupe::security {

namespace {

key_pair store_as_pem(const std::vector<certificate_ptr>& chain, const key_ptr& key) {
  memory_ptr chain_text{BIO_new(BIO_s_mem())};
  memory_ptr key_text{BIO_new(BIO_s_mem())};
  for (const auto& certificate : chain)
    PEM_write_bio_X509(chain_text.get(), certificate.get());
  if (key)
    PEM_write_bio_PrivateKey(key_text.get(), key.get(), nullptr, nullptr, 0, nullptr, nullptr);
  ERR_clear_error();
  return {chain.empty() ? "" : text_in(chain_text.get()), key ? text_in(key_text.get()) : ""};
}

result<key_pair> open_pem_store(std::string text, std::string& password) {
  // In a properties file, continued lines have lost their line ends.
  static const RE2 boundary{R"(\s*(-----(?:BEGIN|END) [A-Z ]+-----)\s*)", RE2::Latin1};
  RE2::GlobalReplace(&text, boundary, "\n\\1\n");
  std::vector<certificate_ptr> chain;
  for (auto in = reader_of(text); auto* next = PEM_read_bio_X509(in.get(), nullptr, nullptr, password.data());)
    chain.emplace_back(next);
  key_ptr key{PEM_read_bio_PrivateKey(reader_of(text).get(), nullptr, nullptr, password.data())};
  auto store = store_as_pem(chain, key);
  if (!key && text.find("PRIVATE KEY-----") != std::string::npos)
    return fail(errc::invalid_config, "cannot read the private key: check ssl.key.password");
  if (!key && chain.empty())
    return fail(errc::invalid_config, "it contains no readable certificate or key");
  return store;
}

} // namespace

result<key_pair> open_key_store(std::string_view content, std::string password) {
  if (content.starts_with("\xFE\xED\xFE\xED"))
    return fail(errc::invalid_config,
                "JKS is not supported: convert the store with `keytool -importkeystore -deststoretype PKCS12`");
  if (content.find("-----BEGIN") != std::string_view::npos)
    return open_pem_store(std::string{content}, password);
  std::unique_ptr<PKCS12, freed_by<PKCS12_free>> store{d2i_PKCS12_bio(reader_of(content).get(), nullptr)};
  EVP_PKEY* key = nullptr;
  X509* leaf = nullptr;
  STACK_OF(X509)* others = nullptr;
  if (!store || PKCS12_parse(store.get(), password.c_str(), &key, &leaf, &others) != 1)
    return openssl_failed(store ? "cannot open the PKCS #12 store; check its password"
                                : "it is neither PEM nor PKCS #12");
  std::vector<certificate_ptr> chain;
  if (leaf)
    chain.emplace_back(leaf);
  while (auto* next = sk_X509_shift(others))
    chain.emplace_back(next);
  sk_X509_free(others);
  return store_as_pem(chain, key_ptr{key});
}

} // namespace troupe::security
