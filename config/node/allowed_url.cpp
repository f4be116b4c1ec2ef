#include "config/node/allowed_url.hpp"

#include "runtime/object_store/object_store_checks.hpp"
#include "runtime/postgres/address.hpp"
#include "runtime/security/http_client.hpp"

namespace troupe::config {

result<std::string> comparable_allowed_url(const std::string& url) {
  if (postgres::has_postgres_scheme(url))
    return postgres::parse_address(url).transform(&postgres::address::comparable);
  if (url.starts_with("http://") || url.starts_with("https://"))
    return security::comparable_url(url);
  constexpr std::string_view bucket_scheme = "s3://";
  if (!url.starts_with(bucket_scheme))
    return fail(errc::invalid_config, "a URL must start with http://, https://, postgresql:// or s3://");
  const auto folder = url.ends_with('/') ? url : url + '/';
  if (folder.size() == bucket_scheme.size() || !objects::check_folder(folder.substr(bucket_scheme.size())))
    return fail(errc::invalid_config, "expected s3://BUCKET/PREFIX, with names of letters, digits, '-', '_' and '.'");
  return folder;
}

} // namespace troupe::config
