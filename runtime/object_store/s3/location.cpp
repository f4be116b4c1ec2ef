#include "runtime/object_store/s3/location.hpp"

#include "runtime/base/text.hpp"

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

result<bucket_location> locate_bucket(const store_settings& settings, bucket_url url, const environment& variable) {
  auto region = settings.region;
  for (const char* name : {"AWS_REGION", "AWS_DEFAULT_REGION"})
    if (region.empty())
      region = variable(name);
  if (region.empty())
    region = "us-east-1";
  if (!is_plain_name(region))
    return fail(errc::invalid_argument, "AWS_REGION or AWS_DEFAULT_REGION is '" + printable(region)
                                            + "': correct it, or set object_store_region");
  auto endpoint = parse_endpoint(settings.endpoint.empty() ? "https://" + aws_host("s3", region) : settings.endpoint);
  if (!endpoint)
    return fail(std::move(endpoint));
  auto is_aws = endpoint->host.ends_with(".amazonaws.com") || endpoint->host.ends_with(".amazonaws.com.cn");
  auto bucket = url.bucket;
  if (settings.addressing == "virtual" || (settings.addressing == "auto" && is_aws && is_host_label(bucket)))
    return bucket_location{std::move(url), region, endpoint->scheme, bucket + '.' + endpoint->authority, ""};
  return bucket_location{std::move(url), region, endpoint->scheme, endpoint->authority, '/' + bucket};
}

std::string aws_host(const std::string& service, const std::string& region) {
  return service + '.' + region + (region.starts_with("cn-") ? ".amazonaws.com.cn" : ".amazonaws.com");
}

} // namespace troupe::objects
