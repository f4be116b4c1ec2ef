#include "runtime/net/key_store.hpp"

#include "runtime/base/input_file.hpp"
#include "runtime/net/store_formats.hpp"

#include <algorithm>

#include <openssl/err.h>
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

/// In a properties file or a variable, PEM has often lost its line ends. OpenSSL needs those around the boundaries.
std::string with_boundaries_on_own_lines(std::string_view text) {
  constexpr std::string_view dashes = "-----";
  constexpr std::string_view blanks = " \t\r\n";
  std::string lines;
  auto append = [&](std::string_view part) {
    if (auto first = part.find_first_not_of(blanks); first != part.npos)
      lines.append(part.substr(first, part.find_last_not_of(blanks) + 1 - first)).append("\n");
  };
  std::size_t done = 0;
  for (auto at = text.find(dashes); at != text.npos; at = text.find(dashes, std::max(at + 1, done))) {
    auto label = text.substr(at + dashes.size());
    auto size = label.starts_with("BEGIN ") || label.starts_with("END ") ? label.find(dashes) : label.npos;
    if (size == label.npos)
      continue;
    append(text.substr(done, at - done));
    append(text.substr(at, size + 2 * dashes.size()));
    done = at + size + 2 * dashes.size();
  }
  append(text.substr(done));
  return lines;
}

key_store from_pem(const std::string& content, store_passwords passwords) {
  key_store store;
  auto reader = reader_of(content);
  // Without a password, even an empty one, OpenSSL would prompt on the terminal.
  while (auto* certificate = PEM_read_bio_X509_AUX(reader.get(), nullptr, nullptr, passwords.key.data()))
    store.certificates.emplace_back(certificate, X509_free);
  store.all = store.trusted = store.certificates;
  for (auto* password : {passwords.key.data(), passwords.store.data()})
    if (!store.key)
      store.key.reset(PEM_read_bio_PrivateKey(reader_of(content).get(), nullptr, nullptr, password), EVP_PKEY_free);
  store.has_locked_key = !store.key && content.find("PRIVATE KEY-----") != std::string::npos;
  return store;
}

result<key_store> from_any_format(std::string_view content, const store_passwords& passwords) {
  if (content.starts_with(jks_magic))
    return parse_jks(content, passwords);
  if (content.starts_with("\xce\xce\xce\xce"))
    return fail(errc::invalid_argument,
                "JCEKS is not supported: convert the store with `keytool -importkeystore -deststoretype PKCS12`");
  if (content.find("-----BEGIN ") != content.npos)
    return from_pem(with_boundaries_on_own_lines(content), passwords);
  if (auto single = from_der(content, d2i_X509, X509_free))
    return key_store{{single}, nullptr, {single}, {single}};
  return parse_pkcs12(content, passwords);
}

} // namespace

bool is_pem_text(const std::string& source) { return source.find("-----BEGIN ") != std::string::npos; }

result<key_store> parse_key_store(std::string_view content, const store_passwords& passwords) {
  auto store = from_any_format(content, passwords);
  ERR_clear_error();
  return store;
}

result<key_store> read_key_store(const std::string& source, const store_passwords& passwords) {
  auto content = is_pem_text(source) ? result<std::string>{source} : content_of(source);
  if (!content)
    return fail(std::move(content));
  return parse_key_store(*content, passwords);
}

} // namespace troupe::net
