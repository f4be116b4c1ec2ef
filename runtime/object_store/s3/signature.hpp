// AWS Signature Version 4, in the Authorization header.
#pragma once

#include "runtime/object_store/credentials/credentials.hpp"
#include "runtime/object_store/http_transfers.hpp"

namespace troupe::objects {

using query_map = std::map<std::string, std::string>;

/// Nothing here is encoded yet.
struct request_head {
  std::string method;
  std::string path;
  query_map query{};
  header_map headers{}; ///< with "host" and "x-amz-content-sha256"; values have no repeated or outer spaces
};

std::string encode_path(std::string_view path);
/// In canonical form: encoded, then sorted.
std::string encode_query(const query_map& query);

/// In hexadecimal.
std::string sha256_text(std::string_view data);
/// The value of the Content-MD5 header. Fails where OpenSSL is configured without MD5.
result<std::string> content_md5(const std::vector<bytes>& content);
/// The value of the x-amz-checksum-crc32c header.
std::string content_crc32c(const std::vector<bytes>& content);

/// All headers to send. Every one of them is signed.
header_map sign(request_head request, const credentials& keys, const std::string& region, std::int64_t now_ms,
                const std::string& service = "s3");

} // namespace troupe::objects
