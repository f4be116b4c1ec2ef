#include "runtime/security/key_store.hpp"

#include "runtime/net/key_store.hpp"
#include "runtime/security/openssl_handles.hpp"
#include "runtime/security/text.hpp"

#include <filesystem>

#include <re2/re2.h>

namespace troupe::security {

namespace {

std::string certificates_as_pem(const net::certificate_list& certificates) {
  memory_ptr text{BIO_new(BIO_s_mem())};
  for (const auto& one : certificates) // a distrusted certificate must stay marked
    (X509_get0_reject_objects(one.get()) ? PEM_write_bio_X509_AUX : PEM_write_bio_X509)(text.get(), one.get());
  return certificates.empty() ? "" : text_in(text.get());
}

std::string key_as_pem(const EVP_PKEY* key) {
  memory_ptr text{BIO_new(BIO_s_mem())};
  return key && PEM_write_bio_PrivateKey(text.get(), key, nullptr, nullptr, 0, nullptr, nullptr) == 1
             ? text_in(text.get())
             : "";
}

} // namespace

result<key_pair> open_key_store(std::string_view content, std::string password, std::string key_password) {
  auto store = net::parse_key_store(content, {std::move(password), std::move(key_password)});
  if (!store)
    return fail(errc::invalid_config, store.error().detail);
  if (store->has_locked_key)
    return fail(errc::invalid_config, "cannot read the private key: check ssl.key.password and ssl.keystore.password");
  if (!store->key && store->certificates.empty())
    return fail(errc::invalid_config, "it contains no readable certificate or key");
  return key_pair{certificates_as_pem(store->certificates), key_as_pem(store->key.get())};
}

result<std::string> open_trust_store(std::string_view content, std::string password) {
  auto store = net::parse_key_store(content, {std::move(password)});
  if (!store || store->all.empty())
    return fail(errc::invalid_config, store ? "it contains no certificate" : store.error().detail);
  return certificates_as_pem(store->all);
}

result<std::string> read_trust_directory(const std::string& path) {
  static const RE2 hashed_name{R"([0-9a-f]{8}\.\d+)"};
  std::string pem;
  std::error_code problem;
  for (std::filesystem::directory_iterator entry{path, problem}, end; !problem && entry != end;
       entry.increment(problem))
    if (RE2::FullMatch(entry->path().filename().string(), hashed_name)) // like OpenSSL, skip a dangling link
      pem += read_small_file(entry->path())
                 .and_then([](const std::string& data) { return open_trust_store(data, ""); })
                 .value_or("");
  if (problem)
    return fail(errc::invalid_config, "cannot read " + path + ": " + problem.message());
  if (pem.empty())
    return fail(errc::invalid_config,
                "the directory " + path + " has no hashed certificates: run `openssl rehash` on it");
  return pem;
}

} // namespace troupe::security
