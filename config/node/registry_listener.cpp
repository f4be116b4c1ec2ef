#include "config/node/registry_listener.hpp"

#include "config/node/listener_security.hpp"
#include "runtime/metadata/configs/config_option.hpp"

#include <algorithm>

namespace troupe::config {

namespace {

checked<std::optional<admin_address>> parse_registry_listener(const node_options& node, const place& where) {
  if (!node.has_schema_registry())
    return std::nullopt;
  auto address = parse_http_listener(node.schema_registry_listener, where,
                                     {"schema_registry_listener", "off", "127.0.0.1:8081", "reads and changes"});
  if (address && (*address)->port == 0)
    return refuse({where, "'schema_registry_listener' has the port 0", "choose a port, such as 8081"});
  return address;
}

bool is_http_url(std::string_view url) { return url.starts_with("http://") || url.starts_with("https://"); }

std::string without_user_info(std::string_view url) {
  auto at = url.rfind('@');
  return at == url.npos ? std::string{url} : std::string{url.substr(0, url.find("//") + 2)}.append(url.substr(at + 1));
}

} // namespace

std::optional<admin_address> registry_address(const node_options& node) {
  return parse_registry_listener(node, {}).value_or(std::nullopt);
}

mistakes check_registry_options(const node_options& node, const place& listener, const place& url) {
  auto address = parse_registry_listener(node, listener);
  if (!address)
    return std::move(address.error());
  if (auto problem = *address ? security_problem(admin_security(**address, node)) : ""; !problem.empty())
    return {{listener, "'schema_registry_listener' is misconfigured", problem}};
  if (*address && !node.schema_registry_url.empty())
    return {{url, "both 'schema_registry_listener' and 'schema_registry_url' are set",
             "keep the first for the built-in registry, or the second for an external one"}};
  if (!std::ranges::all_of(metadata::split_list(node.schema_registry_url), is_http_url))
    return {{url, "'schema_registry_url' is not a list of HTTP URLs", "write it as in http://registry:8081"}};
  return {};
}

std::string advertised_registry_url(const node_options& node) {
  if (auto address = registry_address(node)) {
    auto host = address->host;
    if (auto listeners = effective_listeners(node); is_unspecified(host) && !listeners.empty())
      host = listeners.front().advertised_host.empty() ? listeners.front().host : listeners.front().advertised_host;
    return (address->tls ? "https://" : "http://") + written_address(host, address->port);
  }
  std::string urls;
  for (auto url : metadata::split_list(node.schema_registry_url))
    urls += (urls.empty() ? "" : ",") + without_user_info(url);
  return urls;
}

} // namespace troupe::config
