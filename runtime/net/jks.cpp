// Java's own key store format, for which there is no C library. Numbers are big-endian.
//
//   store       = magic version:4 count:4 entry* sha1(password "Mighty Aphrodite" all before)
//   entry       = 1:4 alias date:8 size:4 EncryptedPrivateKeyInfo count:4 certificate*
//               | 2:4 alias date:8 certificate
//   certificate = type size:4 DER                   (version 1 has no type)
//   alias, type = size:2 text
#include "runtime/net/store_formats.hpp"

#include "runtime/base/text.hpp"

#include <openssl/sha.h>
#include <openssl/x509.h>
#include <utf8.h>

namespace troupe::net {

namespace {

constexpr std::size_t sha1_bytes = SHA_DIGEST_LENGTH;

std::string sha1_of(const std::string& data) {
  std::string digest(sha1_bytes, '\0');
  EVP_Digest(data.data(), data.size(), reinterpret_cast<unsigned char*>(digest.data()), nullptr, EVP_sha1(), nullptr);
  return digest;
}

/// Big-endian. A password that is not UTF-8 comes from a Java properties file, whose encoding is Latin-1.
std::string in_utf16(std::string_view password) {
  std::u16string units;
  if (is_utf8(password))
    units = utf8::utf8to16(password);
  else
    for (unsigned char byte : password)
      units += byte;
  std::string encoded;
  for (auto unit : units)
    encoded.append({static_cast<char>(unit >> 8), static_cast<char>(unit)});
  return encoded;
}

/// The data is a salt, the key XOR a stream of digests, and a digest of the key. Null if the password is wrong.
std::shared_ptr<EVP_PKEY> unlock_jks_key(std::string_view key_info, const std::string& password) {
  auto info = from_der(key_info, d2i_X509_SIG, X509_SIG_free);
  const ASN1_OCTET_STRING* octets = nullptr;
  if (info)
    X509_SIG_get0(info.get(), nullptr, &octets);
  if (!octets || static_cast<std::size_t>(octets->length) < 2 * sha1_bytes)
    return nullptr;
  const std::string data{reinterpret_cast<const char*>(octets->data), static_cast<std::size_t>(octets->length)};
  auto secret = in_utf16(password);
  auto stream = data.substr(0, sha1_bytes);
  auto plain = data.substr(sha1_bytes, data.size() - 2 * sha1_bytes);
  for (std::size_t i = 0; i < plain.size(); ++i) {
    if (i % sha1_bytes == 0)
      stream = sha1_of(secret + stream);
    plain[i] = static_cast<char>(plain[i] ^ stream[i % sha1_bytes]);
  }
  return data.ends_with(sha1_of(secret + plain)) ? from_der(plain, d2i_AutoPrivateKey, EVP_PKEY_free) : nullptr;
}

class jks_reader {
public:
  jks_reader(std::string_view body, const store_passwords& passwords) : rest_(body), passwords_(passwords) {}

  result<key_store> read() {
    take(jks_magic.size());
    version_ = number(4);
    is_intact_ &= version_ == 1 || version_ == 2;
    for (auto count = number(4); count > 0 && is_intact_; --count)
      read_entry();
    if (!is_intact_)
      return fail(errc::invalid_argument, "the JKS store is damaged");
    if (!store_.key)
      store_.certificates = store_.trusted;
    store_.all = store_.trusted;
    return std::move(store_);
  }

private:
  std::string_view take(std::size_t size) {
    is_intact_ &= size <= rest_.size();
    auto taken = rest_.substr(0, size);
    rest_.remove_prefix(taken.size());
    return taken;
  }

  std::size_t number(std::size_t size) {
    std::size_t value = 0;
    for (auto byte : take(size))
      value = value << 8 | static_cast<unsigned char>(byte);
    return value;
  }

  std::shared_ptr<X509> certificate() {
    if (version_ == 2)
      take(number(2));
    auto parsed = from_der(take(number(4)), d2i_X509, X509_free);
    is_intact_ &= parsed != nullptr;
    return parsed;
  }

  void read_entry() {
    constexpr std::size_t key_entry = 1;
    constexpr std::size_t trusted_entry = 2;
    auto kind = number(4);
    take(number(2) + 8);
    if (kind != key_entry) {
      is_intact_ &= kind == trusted_entry;
      store_.trusted.push_back(certificate());
      return;
    }
    auto key_info = take(number(4));
    certificate_list chain;
    for (auto count = number(4); count > 0 && is_intact_; --count)
      chain.push_back(certificate());
    if (chain.empty())
      return;
    store_.trusted.push_back(chain.front());
    if (store_.key)
      return;
    for (const auto* password : {&passwords_.key, &passwords_.store})
      if (auto key = unlock_jks_key(key_info, *password)) {
        store_.key = std::move(key);
        store_.certificates = chain;
      }
    store_.has_locked_key = !store_.key;
  }

  std::string_view rest_;
  const store_passwords& passwords_;
  std::size_t version_ = 0;
  bool is_intact_ = true;
  key_store store_;
};

} // namespace

// As in Java, a store without a password is read unverified.
result<key_store> parse_jks(std::string_view content, const store_passwords& passwords) {
  auto body = content.substr(0, content.size() - std::min(content.size(), sha1_bytes));
  auto store = jks_reader{body, passwords}.read();
  if (store && !passwords.store.empty()
      && !content.ends_with(sha1_of(in_utf16(passwords.store).append("Mighty Aphrodite").append(body))))
    return fail(errc::invalid_argument, "cannot open the JKS store; check its password");
  return store;
}

} // namespace troupe::net
