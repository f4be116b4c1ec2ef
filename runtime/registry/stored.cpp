#include "runtime/registry/stored.hpp"

#include "runtime/base/check.hpp"
#include "runtime/schema/framing.hpp"

#include <algorithm>

#include <openssl/evp.h>

namespace troupe::registry {

digest digest_of(std::string_view data) {
  // No security depends on it, so it is allowed in FIPS mode.
  static const EVP_MD* const md5 = EVP_MD_fetch(nullptr, "MD5", "-fips");
  digest value;
  auto* out = reinterpret_cast<unsigned char*>(value.data());
  CHECK(md5 && EVP_Digest(data.data(), data.size(), out, nullptr, md5, nullptr) == 1, "OpenSSL provides MD5");
  return value;
}

std::string digest_text(const digest& value) { return schema::guid_text({value.data(), value.size()}); }

std::optional<digest> parse_digest(std::string_view text) {
  auto raw = schema::parse_guid(text);
  if (!raw)
    return std::nullopt;
  digest value;
  std::ranges::copy(*raw, value.begin());
  return value;
}

digest default_guid(const schema_content& content) {
  auto data = content.text;
  for (const auto& reference : content.references) {
    data += reference.name + reference.subject + std::string(sizeof reference.version, '\0');
    store_be(&data[data.size() - sizeof reference.version], reference.version);
  }
  return digest_of(data + content.metadata + content.rule_set);
}

} // namespace troupe::registry
