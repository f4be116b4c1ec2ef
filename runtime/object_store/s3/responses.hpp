// Reads S3's successful responses. errc::malformed marks one that may be complete when requested again.
#pragma once

#include "runtime/object_store/http_transfers.hpp"
#include "runtime/object_store/object_store.hpp"

namespace troupe::objects {

/// One response to ListObjectsV2. Keys include the store's prefix.
struct listing_page {
  std::vector<listed_object> objects;
  std::vector<std::string> common_prefixes;
  std::string next_token; ///< empty on the last page
};

result<listing_page> parse_listing(std::string_view xml);

/// The keys that DeleteObjects failed to remove.
result<std::vector<std::string>> parse_delete_failures(std::string_view xml);

/// The response to PutObject or DeleteObject, which has no content.
result<void> check_empty(std::string_view body);

/// The response to CopyObject. A server sends its status before it copies, so only the body shows a success.
result<void> check_copy_result(std::string_view xml);

std::unexpected<error> range_ignored();

/// The response to GetObject. errc::corrupt if the object ends before the range does.
result<bytes> read_object(const http_outcome& response, std::optional<byte_range> range);

} // namespace troupe::objects
