#include "runtime/object_store/s3/signature.hpp"

#include "runtime/base/crc32c.hpp"
#include "runtime/base/cursor.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/base/time_text.hpp"
#include "runtime/security/crypto.hpp"
#include "runtime/security/http_client.hpp"
#include "runtime/security/openssl_handles.hpp"

#include <openssl/evp.h>

namespace troupe::objects {

namespace {

std::string compact_time(std::int64_t now_ms) { return format_utc("%Y%m%dT%H%M%SZ", timestamp_ms{now_ms}); }

std::string hmac_sha256(std::string_view key, std::string_view data) {
  return security::hmac(security::scram_hash::sha_256, key, data);
}

} // namespace

std::string encode_path(std::string_view path) { return security::percent_encoded(path, "-_.~/"); }

std::string encode_query(const query_map& query) {
  query_map encoded;
  for (const auto& [name, value] : query)
    encoded[security::percent_encoded(name)] = security::percent_encoded(value);
  std::string text;
  for (const auto& [name, value] : encoded)
    text.append(text.empty() ? "" : "&").append(name).append("=").append(value);
  return text;
}

std::string sha256_text(std::string_view data) {
  return strings::hex(security::digest(security::scram_hash::sha_256, data));
}

result<std::string> content_md5(const std::vector<bytes>& content) {
  std::unique_ptr<EVP_MD_CTX, security::freed_by<EVP_MD_CTX_free>> context{EVP_MD_CTX_new()};
  auto is_good = context && EVP_DigestInit_ex(context.get(), EVP_md5(), nullptr) == 1;
  for (const auto& part : content)
    is_good = is_good && EVP_DigestUpdate(context.get(), part.data(), part.size()) == 1;
  std::string digest(16, '\0');
  if (!is_good || EVP_DigestFinal_ex(context.get(), reinterpret_cast<unsigned char*>(digest.data()), nullptr) != 1)
    return security::openssl_failed("cannot compute Content-MD5");
  return security::to_base64(digest);
}

std::string content_crc32c(const std::vector<bytes>& content) {
  std::uint32_t crc = 0;
  for (const auto& part : content)
    crc = crc32c(part.view(), crc);
  std::string digest(sizeof crc, '\0');
  store_be(digest.data(), crc);
  return security::to_base64(digest);
}

header_map sign(request_head request, const credentials& keys, const std::string& region, std::int64_t now_ms,
                const std::string& service) {
  auto time = compact_time(now_ms);
  auto date = time.substr(0, 8);
  auto& headers = request.headers;
  headers["x-amz-date"] = time;
  if (!keys.session_token.empty())
    headers["x-amz-security-token"] = keys.session_token.reveal();
  std::string names;
  auto canonical = request.method + '\n' + encode_path(request.path) + '\n' + encode_query(request.query) + '\n';
  for (const auto& [name, value] : headers) {
    names.append(names.empty() ? "" : ";").append(name);
    canonical.append(name).append(":").append(value).append("\n");
  }
  canonical += '\n' + names + '\n' + headers.at("x-amz-content-sha256");
  auto key = "AWS4" + keys.secret_key.reveal();
  std::string scope;
  for (const auto& part : std::initializer_list<std::string>{date, region, service, "aws4_request"}) {
    key = hmac_sha256(key, part);
    scope.append(scope.empty() ? "" : "/").append(part);
  }
  auto signature = hmac_sha256(key, "AWS4-HMAC-SHA256\n" + time + '\n' + scope + '\n' + sha256_text(canonical));
  headers["authorization"] = "AWS4-HMAC-SHA256 Credential=" + keys.key_id + '/' + scope + ", SignedHeaders=" + names
                             + ", Signature=" + strings::hex(signature);
  return std::move(headers);
}

} // namespace troupe::objects
