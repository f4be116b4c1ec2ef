#include "runtime/object_store/store_url.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/net/address.hpp"
#include "runtime/object_store/object_store_checks.hpp"

namespace troupe::objects {

namespace {

std::string_view without_trailing_slashes(std::string_view text) {
  return text.substr(0, text.find_last_not_of('/') + 1);
}

/// A secret key may contain slashes, so everything before the last '@' is hidden.
std::unexpected<error> invalid_url(std::string_view option, std::string_view url, std::string_view advice) {
  url = url.substr(0, url.find('?'));
  auto at = url.rfind('@');
  auto shown = at == std::string_view::npos ? printable(url) : "(hidden)" + printable(url.substr(at));
  return fail(errc::invalid_argument, std::string{option} + " is '" + shown + "': " + std::string{advice});
}

result<bucket_url> parse_bucket_url(std::string_view url, std::string_view rest) {
  if (rest.find('@') != std::string_view::npos)
    return invalid_url("object_store", url, "put credentials in object_store_credentials_file, not in the URL");
  auto bucket = rest.substr(0, rest.find('/'));
  auto prefix = rest.substr(std::min(bucket.size() + 1, rest.size()));
  if (!is_plain_name(bucket) || bucket.size() < 3 || bucket.size() > 255)
    return invalid_url("object_store", url,
                       "a bucket name has 3 to 255 letters, digits and -_. (set the server in object_store_endpoint)");
  if (!prefix.empty() && (!is_valid_key(prefix) || prefix.size() >= prefix_max_bytes))
    return invalid_url("object_store", url,
                       "a prefix has at most 255 letters, digits and -_.=/ and no empty, '.' or '..' part");
  return bucket_url{std::string{bucket}, prefix.empty() ? "" : std::string{prefix} + '/'};
}

} // namespace

bool is_plain_name(std::string_view text) {
  return is_valid_key(text) && text.find_first_of("/=") == std::string_view::npos;
}

result<std::variant<directory_url, bucket_url>> parse_store_url(std::string_view url) {
  constexpr std::string_view s3 = "s3://";
  constexpr std::string_view file = "file://";
  if (url.starts_with(s3))
    return parse_bucket_url(url, without_trailing_slashes(url.substr(s3.size())));
  if (!url.starts_with(file))
    return invalid_url("object_store", url, "use s3://BUCKET/PREFIX or file:///DIRECTORY");
  auto path = without_trailing_slashes(url.substr(file.size()));
  if (!path.starts_with('/') || printable(path) != path)
    return invalid_url("object_store", url, "use file:///DIRECTORY, with three slashes and an absolute path");
  return directory_url{std::string{path}};
}

result<endpoint_url> parse_endpoint(std::string_view url, std::string_view option) {
  auto invalid =
      invalid_url(option, url, "use https://HOST[:PORT] or http://HOST[:PORT], without a bucket, path or credentials");
  auto text = strings::lower(without_trailing_slashes(url));
  std::string scheme = text.starts_with("https://") ? "https" : "http";
  if (!text.starts_with(scheme + "://"))
    return invalid;
  auto authority = text.substr(scheme.size() + 3);
  std::string default_port = scheme == "https" ? ":443" : ":80";
  auto has_port = !authority.ends_with(']') && authority.find(':') != std::string::npos;
  auto server = net::parse_address(has_port ? authority : authority + default_port);
  if (!server || server->port == 0 || printable(authority) != authority
      || !(is_plain_name(server->host) || net::canonical_ip(server->host)))
    return invalid;
  authority = server->to_string();
  if (authority.ends_with(default_port))
    authority.resize(authority.size() - default_port.size());
  return endpoint_url{scheme, server->host, authority};
}

} // namespace troupe::objects
