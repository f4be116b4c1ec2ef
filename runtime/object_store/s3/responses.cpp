#include "runtime/object_store/s3/responses.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/object_store/object_store_checks.hpp"

#include <pugixml.hpp>

namespace troupe::objects {

namespace {

std::unexpected<error> not_s3() {
  return fail(errc::invalid_config, "the response is not that of an S3 bucket: check object_store_endpoint and "
                                    "object_store_addressing");
}

result<pugi::xml_node> load_root(pugi::xml_document& document, std::string_view xml, const char* name) {
  if (!document.load_buffer(xml.data(), xml.size()))
    return fail(errc::malformed, "the response is not complete XML");
  if (!document.child(name))
    return not_s3();
  return document.child(name);
}

result<bytes> read_range(const http_outcome& response, byte_range range) {
  // A server may respond with the whole object if the range covers it.
  if (response.status == 200 && range.position == 0)
    return check_range("the object", range, response.body.size()).transform([&] { return response.body; });
  if (response.status != 206)
    return range_ignored();
  auto returned = response.header("content-range");
  auto slash = std::min(returned.find('/'), returned.size());
  if (auto total =
          strings::to_number<std::uint64_t>(std::string_view{returned}.substr(std::min(slash + 1, returned.size()))))
    if (auto within = check_range("the object", range, *total); !within)
      return fail(std::move(within));
  auto wanted = "bytes " + std::to_string(range.position) + '-' + std::to_string(range.position + range.size_bytes - 1);
  if (returned.substr(0, slash) != wanted || response.body.size() != range.size_bytes)
    return fail(errc::malformed, "requested " + wanted + ", but received " + std::to_string(response.body.size())
                                     + " bytes with Content-Range '" + printable(returned.substr(0, 80)) + "'");
  return response.body;
}

} // namespace

result<listing_page> parse_listing(std::string_view xml) {
  pugi::xml_document document;
  auto root = load_root(document, xml, "ListBucketResult");
  if (!root)
    return fail(std::move(root));
  listing_page page;
  for (auto entry : root->children("Contents")) {
    auto size = strings::to_number<std::uint64_t>(entry.child_value("Size"));
    if (!size || !entry.child("Key"))
      return fail(errc::malformed, "the listing has an object without a key or size");
    page.objects.push_back({entry.child_value("Key"), *size});
  }
  for (auto entry : root->children("CommonPrefixes"))
    for (auto prefix : entry.children("Prefix"))
      page.common_prefixes.emplace_back(prefix.child_value());
  std::string_view is_truncated = root->child_value("IsTruncated");
  if (is_truncated == "false")
    return page;
  page.next_token = root->child_value("NextContinuationToken");
  if (is_truncated != "true" || page.next_token.empty())
    return fail(errc::malformed, "the listing has neither an end nor a continuation token (ListObjectsV2 is required)");
  return page;
}

result<std::vector<std::string>> parse_delete_failures(std::string_view xml) {
  pugi::xml_document document;
  auto root = load_root(document, xml, "DeleteResult");
  if (!root)
    return fail(std::move(root));
  std::vector<std::string> keys;
  for (auto entry : root->children("Error"))
    if (std::string_view{entry.child_value("Code")} != "NoSuchKey")
      keys.emplace_back(entry.child_value("Key"));
  return keys;
}

result<void> check_empty(std::string_view body) {
  auto start = body.find_first_not_of(" \t\r\n");
  if (start == std::string_view::npos)
    return {};
  if (body.substr(start).starts_with("<?xml") || body.substr(start).starts_with("<Error"))
    return fail(errc::malformed, "the response is unexpected or incomplete XML");
  return not_s3();
}

result<void> check_copy_result(std::string_view xml) {
  if (xml.empty()) // as for a put
    return fail(errc::invalid_request, "the server ignores the header x-amz-copy-source");
  // While it copies, a server may send spaces to keep the connection open.
  xml.remove_prefix(std::min(xml.find_first_not_of(" \t\r\n"), xml.size()));
  if (xml.empty())
    return fail(errc::malformed, "the response ends before the result of the copy");
  pugi::xml_document document;
  return load_root(document, xml, "CopyObjectResult").transform([](const auto&) {});
}

std::unexpected<error> range_ignored() {
  return fail(errc::invalid_config, "the server ignores the Range header: check object_store_endpoint");
}

result<bytes> read_object(const http_outcome& response, std::optional<byte_range> range) {
  // Otherwise a closed connection would pass for the end of the object.
  auto has_length = !response.header("content-length").empty() || !response.header("transfer-encoding").empty();
  if (response.status != 206 && !has_length)
    return fail(errc::malformed, "the response has no length");
  if (range)
    return read_range(response, *range);
  if (response.status != 200)
    return fail(errc::malformed, "requested the whole object, but received HTTP " + std::to_string(response.status));
  return response.body;
}

} // namespace troupe::objects
