#include "config/node/store_settings.hpp"

#include "config/text/text.hpp"
#include "runtime/object_store/store_url.hpp"

#include <algorithm>

namespace troupe::config {

objects::store_settings store_settings_of(const node_options& options) {
  return {options.object_store,
          options.object_store_endpoint,
          options.object_store_region,
          options.object_store_addressing,
          options.object_store_ca_file,
          options.object_store_credentials,
          options.object_store_credentials_file,
          options.object_store_timeout_ms,
          false,
          options.object_store_encryption,
          options.object_store_kms_key};
}

bool allows_buckets(const node_options& options) {
  return std::ranges::any_of(split_trimmed(options.allowed_urls, ','),
                             [](std::string_view url) { return url.starts_with("s3://"); });
}

std::optional<std::string> store_directory_of(const node_options& options) {
  auto url = objects::parse_store_url(options.object_store);
  const auto* directory = url ? std::get_if<objects::directory_url>(&*url) : nullptr;
  return directory ? std::optional{directory->path} : std::nullopt;
}

} // namespace troupe::config
