#include "runtime/object_store/s3/location.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/net/address.hpp"

#include <algorithm>

namespace troupe::objects {

namespace {

/// A dot would not match the server's wildcard certificate.
bool is_host_label(std::string_view bucket) {
  return bucket.size() <= 63 && std::ranges::all_of(bucket, [](char c) {
           return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-';
         });
}

} // namespace

std::string bucket_location::path_of(const std::string& key) const {
  if (key.empty())
    return bucket_path.empty() ? "/" : bucket_path;
  return bucket_path + '/' + url.prefix + key;
}

result<bucket_location> locate_bucket(const store_settings& settings, bucket_url url, const aws_config& aws) {
  auto region = settings.region.empty() ? aws.region("us-east-1") : settings.region;
  if (!region)
    return fail(std::move(region));
  auto server = settings.endpoint.empty() ? aws.endpoint("s3") : aws_setting{settings.endpoint};
  if (server.value.empty())
    server = {aws.amazon_endpoint("s3", *region)};
  auto endpoint = parse_endpoint(server.value, server.origin.empty() ? "the region's endpoint" : server.origin);
  if (!endpoint)
    return fail(std::move(endpoint));
  auto is_address = net::canonical_ip(endpoint->host).has_value();
  if (is_address && settings.addressing == "virtual")
    return server.invalid("object_store_addressing is 'virtual', which needs a host name");
  auto style = settings.addressing == "auto" && !is_address ? strings::lower(aws.get("s3.addressing_style").value)
                                                            : settings.addressing;
  auto is_aws = endpoint->host.find(".amazonaws.") != std::string::npos;
  auto bucket = url.bucket;
  if (style == "virtual" || (style != "path" && is_aws && is_host_label(bucket)))
    return bucket_location{std::move(url), *region, endpoint->scheme, bucket + '.' + endpoint->authority, "",
                           server.origin};
  return bucket_location{std::move(url), *region, endpoint->scheme, endpoint->authority, '/' + bucket, server.origin};
}

} // namespace troupe::objects
