#include "runtime/net/key_store.hpp"

#include "runtime/base/input_file.hpp"

#include <openssl/pem.h>

namespace troupe::net {

namespace {

constexpr std::size_t key_store_max_bytes = 16 * limits::mib;

std::shared_ptr<BIO> reader_of(const std::string& content) {
  return {BIO_new_mem_buf(content.data(), static_cast<int>(content.size())), BIO_free};
}

result<std::string> content_of(const std::string& path) {
  auto content = read_input_file(path, {.max_bytes = key_store_max_bytes});
  return content ? content : fail(errc::invalid_argument, content.error().detail);
}

key_store from_pem(const std::string& content) {
  std::string password; // without one, OpenSSL would prompt on the terminal
  key_store store;
  auto reader = reader_of(content);
  while (auto* certificate = PEM_read_bio_X509_AUX(reader.get(), nullptr, nullptr, password.data()))
    store.certificates.emplace_back(certificate, X509_free);
  store.key.reset(PEM_read_bio_PrivateKey(reader_of(content).get(), nullptr, nullptr, password.data()), EVP_PKEY_free);
  return store;
}

} // namespace

bool is_pem_text(const std::string& source) { return source.find("-----BEGIN ") != std::string::npos; }

result<key_store> read_key_store(const std::string& source) {
  auto content = is_pem_text(source) ? result<std::string>{source} : content_of(source);
  if (!content)
    return fail(std::move(content));
  if (is_pem_text(*content))
    return from_pem(*content);
  return fail(errc::invalid_argument, "it is not a PEM file");
}

} // namespace troupe::net
