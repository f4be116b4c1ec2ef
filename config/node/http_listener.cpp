#include "config/node/http_listener.hpp"

#include "config/node/listener_security.hpp"
#include "config/node/registry_listener.hpp"
#include "config/text/text.hpp"
#include "runtime/base/strings.hpp"

namespace troupe::config {

namespace {

checked<std::optional<admin_address>> parse_application_listener(const node_options& node, const place& where) {
  if (!node.has_http_listener())
    return std::nullopt;
  auto address =
      parse_http_listener(node.http_listener, where, {"http_listener", "off", "127.0.0.1:8080", "reads and writes"});
  if (address && (*address)->port == 0)
    return refuse({where, "'http_listener' has the port 0", "choose a port, such as 8080"});
  // The node's own Kafka listeners decide whether its HTTP clients must log in.
  if (address && (!node.is_broker() || node.listeners.empty()))
    return refuse({where, "'http_listener' is set for a node without a Kafka listener",
                   "set it for the brokers, or at the top of the file"});
  return address;
}

/// Empty unless the text is SCHEME://HOST[:PORT], perhaps with a slash at its end.
std::string origin_of(std::string_view written) {
  auto origin = strings::lower(written.ends_with('/') ? written.substr(0, written.size() - 1) : written);
  auto scheme_end = origin.find("://");
  if (scheme_end == 0 || scheme_end == std::string::npos || scheme_end + 3 == origin.size()
      || origin.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-_:[]", scheme_end + 3) != std::string::npos)
    return {};
  if ((origin.starts_with("http:") && origin.ends_with(":80"))
      || (origin.starts_with("https:") && origin.ends_with(":443")))
    origin.resize(origin.rfind(':'));
  return origin;
}

} // namespace

std::optional<admin_address> http_address(const node_options& node) {
  return parse_application_listener(node, {}).value_or(std::nullopt);
}

mistakes check_http_listener(const node_options& node, const place& where) {
  auto address = parse_application_listener(node, where);
  if (!address)
    return std::move(address.error());
  if (auto problem = *address ? security_problem(admin_security(**address, node)) : ""; !problem.empty())
    return {{where, "'http_listener' is misconfigured", problem}};
  return {};
}

checked<std::vector<std::string>> http_origins(const node_options& node, const place& where) {
  std::vector<std::string> origins;
  for (auto written : split_trimmed(node.http_allowed_origins, ','))
    if (!written.empty() && origins.emplace_back(origin_of(written)).empty())
      return refuse({where, "'http_allowed_origins' contains " + quoted_value(written),
                     "list each origin without a path or a wildcard, as in https://shop.example.com"});
  return origins;
}

std::vector<http_endpoint> http_endpoints(const node_options& node) {
  std::vector<http_endpoint> all;
  auto add = [&](const char* option, const std::optional<admin_address>& address) {
    if (address)
      all.push_back({option, *address});
  };
  add("admin_listener", parse_admin_listener(node.admin_listener, {}).value_or(std::nullopt));
  add("schema_registry_listener", registry_address(node));
  add("http_listener", http_address(node));
  return all;
}

} // namespace troupe::config
