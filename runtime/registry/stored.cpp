#include "runtime/registry/stored.hpp"

#include "runtime/registry/json.hpp"
#include "runtime/schema/framing.hpp"
#include <troupe/check.hpp>

#include <algorithm>

#include <openssl/evp.h>

namespace troupe::registry {

namespace {

/// The keys and strings of one part of the metadata, sorted, as Confluent's registry hashes them.
void append_strings(json part, std::string& to) {
  if (part.is_array())
    std::sort(part.begin(), part.end());
  if (part.is_string())
    to += part.get_ref<const std::string&>();
  else if (part.is_structured())
    for (const auto& [key, value] : part.items()) {
      to += part.is_object() ? key : "";
      append_strings(value, to);
    }
}

} // namespace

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
  if (!content.metadata.empty()) {
    data += '\1';
    const auto metadata = parse_object(content.metadata).value_or(json::object());
    for (const auto* part : {"tags", "properties", "sensitive"})
      append_strings(metadata.value(part, json()), data);
  }
  return digest_of(data + content.rule_set);
}

} // namespace troupe::registry
