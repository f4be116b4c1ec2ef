// PKCS #12, bag by bag. PKCS12_parse() would not tell which certificates Java trusts, and needs a MAC with a password.
#include "runtime/base/bundle.hpp"
#include "runtime/net/store_formats.hpp"

#include <algorithm>
#include <optional>

#include <openssl/pkcs12.h>
#include <openssl/provider.h>
#include <openssl/x509v3.h>

namespace troupe::net {

namespace {

const OSSL_PROVIDER* load_legacy_provider() {
  if (const auto& folder = running_bundle())
    OSSL_PROVIDER_set_default_search_path(nullptr, folder->openssl_modules.c_str());
  return OSSL_PROVIDER_try_load(nullptr, "legacy", 1);
}

bool is_marked_as_trusted(const PKCS12_SAFEBAG* bag) {
  constexpr auto java_trusted_key_usage = "2.16.840.1.113894.746875.1.1";
  const std::shared_ptr<ASN1_OBJECT> mark{OBJ_txt2obj(java_trusted_key_usage, 1), ASN1_OBJECT_free};
  return X509at_get_attr_by_OBJ(PKCS12_SAFEBAG_get0_attrs(bag), mark.get(), -1) >= 0;
}

/// An empty password has two encodings, which OpenSSL takes as "" and as null.
std::vector<const char*> candidates_of(const store_passwords& passwords) {
  std::vector<const char*> all{passwords.store.c_str(), nullptr};
  if (!passwords.key.empty())
    all.push_back(passwords.key.c_str());
  return all;
}

void read_key_bag(const PKCS12_SAFEBAG* bag, const store_passwords& passwords, key_store& store) {
  if (const auto* plain = PKCS12_SAFEBAG_get0_p8inf(bag))
    store.key.reset(EVP_PKCS82PKEY(plain), EVP_PKEY_free);
  for (const auto* password : candidates_of(passwords))
    if (auto* info = store.key || !PKCS12_SAFEBAG_get0_pkcs8(bag) ? nullptr : PKCS12_decrypt_skey(bag, password, -1)) {
      store.key.reset(EVP_PKCS82PKEY(info), EVP_PKEY_free);
      PKCS8_PRIV_KEY_INFO_free(info);
    }
  store.has_locked_key = !store.key;
}

/// False if the bags cannot be decrypted.
bool read_bags(PKCS7* safe, const store_passwords& passwords, key_store& store) {
  auto* bags = PKCS7_type_is_data(safe) ? PKCS12_unpack_p7data(safe) : nullptr;
  for (const auto* password : candidates_of(passwords))
    if (!bags)
      bags = PKCS12_unpack_p7encdata(safe, password, -1);
  if (!bags)
    return false;
  for (int i = 0; i < sk_PKCS12_SAFEBAG_num(bags); ++i) {
    const auto* bag = sk_PKCS12_SAFEBAG_value(bags, i);
    auto kind = PKCS12_SAFEBAG_get_nid(bag);
    if (auto* certificate = PKCS12_SAFEBAG_get1_cert(bag)) {
      store.all.emplace_back(certificate, X509_free);
      if (is_marked_as_trusted(bag))
        store.trusted.push_back(store.all.back());
    } else if (!store.key && (kind == NID_keyBag || kind == NID_pkcs8ShroudedKeyBag)) {
      read_key_bag(bag, passwords, store);
    }
  }
  sk_PKCS12_SAFEBAG_pop_free(bags, PKCS12_SAFEBAG_free);
  return true;
}

std::optional<key_store> read_safes(const PKCS12* file, const store_passwords& passwords) {
  auto* safes = PKCS12_unpack_authsafes(file);
  key_store store;
  auto is_whole = safes != nullptr;
  for (int i = 0; i < sk_PKCS7_num(safes); ++i)
    is_whole &= read_bags(sk_PKCS7_value(safes, i), passwords, store);
  sk_PKCS7_pop_free(safes, PKCS7_free);
  return is_whole ? std::optional{std::move(store)} : std::nullopt;
}

/// The key's certificate and its issuers. The bags have no order, and may hold unrelated authorities.
certificate_list chain_of(const EVP_PKEY* key, certificate_list unused) {
  certificate_list chain;
  auto is_next = [&](const auto& one) {
    return chain.empty() ? X509_check_private_key(one.get(), key) == 1
                         : X509_check_issued(one.get(), chain.back().get()) == X509_V_OK;
  };
  for (auto next = std::ranges::find_if(unused, is_next); next != unused.end();
       next = std::ranges::find_if(unused, is_next)) {
    chain.push_back(*next);
    std::erase_if(unused, [&](const auto& one) { return X509_cmp(one.get(), chain.back().get()) == 0; });
  }
  return chain;
}

} // namespace

result<key_store> parse_pkcs12(std::string_view content, const store_passwords& passwords) {
  auto file = from_der(content, d2i_PKCS12, PKCS12_free);
  if (!file)
    return fail(errc::invalid_argument, "it is not a PEM, PKCS #12 or JKS file");
  auto is_verified = std::ranges::any_of(candidates_of(passwords), [&](const char* password) {
    return PKCS12_verify_mac(file.get(), password, password ? -1 : 0) == 1;
  });
  // As in Java, a store without a password is read unverified, if its certificates are not encrypted.
  auto may_read = is_verified || !PKCS12_mac_present(file.get()) || passwords.store.empty();
  auto store = may_read ? read_safes(file.get(), passwords) : std::nullopt;
  if (is_verified && (!store || store->has_locked_key)) {
    // RC2, which cert-manager, OpenSSL 1.1 and older keytools write. No TLS cipher list here has a legacy cipher.
    static const auto* const legacy = load_legacy_provider();
    store = read_safes(file.get(), passwords);
    if (!store && !legacy)
      return fail(errc::invalid_argument, "the PKCS #12 store needs OpenSSL's legacy provider, which is not installed");
  }
  if (!store)
    return fail(errc::invalid_argument, "cannot open the PKCS #12 store; check its password");
  if (store->key) {
    store->certificates = chain_of(store->key.get(), store->all);
    if (!store->certificates.empty())
      store->trusted.push_back(store->certificates.front());
  } else if (!store->has_locked_key) {
    store->certificates = store->trusted = store->all;
  }
  return std::move(*store);
}

} // namespace troupe::net
