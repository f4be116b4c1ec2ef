#include "runtime/net/address.hpp"

#include "runtime/base/strings.hpp"

#include <array>

#include <arpa/inet.h>

namespace troupe::net {

std::string address::to_string() const { return written_address(host, port); }

result<address> address::parse(std::string_view text) {
  auto parsed = parse_address(text);
  if (!parsed || parsed->port == 0)
    return fail(errc::invalid_argument, "'" + std::string{text} + "' is not HOST:PORT");
  return *parsed;
}

std::optional<address> parse_address(std::string_view text) {
  auto colon = text.rfind(':');
  if (colon == std::string_view::npos)
    return std::nullopt;
  auto host = text.substr(0, colon);
  auto port = strings::to_number<std::uint16_t>(text.substr(colon + 1));
  if (!port)
    return std::nullopt;
  if (host.starts_with('[') && host.ends_with(']'))
    host = host.substr(1, host.size() - 2);
  else if (host.find(':') != std::string_view::npos)
    return std::nullopt;
  if (host.empty() || host.find_first_of(" /,[]") != std::string_view::npos)
    return std::nullopt;
  return address{std::string{host}, *port};
}

std::optional<std::vector<address>> parse_addresses(std::string_view text) {
  std::vector<address> all;
  while (!text.empty()) {
    auto comma = text.find(',');
    auto one = parse_address(text.substr(0, comma));
    if (!one || comma + 1 == text.size())
      return std::nullopt;
    all.push_back(std::move(*one));
    text.remove_prefix(comma == std::string_view::npos ? text.size() : comma + 1);
  }
  return all;
}

std::string written_address(std::string_view host, std::uint16_t port) {
  std::string text{host};
  if (host.find(':') != host.npos)
    text = '[' + text + ']';
  return text + ':' + std::to_string(port);
}

bool is_unspecified(std::string_view host) { return host.empty() || host == "0.0.0.0" || host == "::"; }

bool is_loopback(std::string_view host) {
  if (strings::equal_ignoring_case(host, "localhost") || host == "::1")
    return true;
  // A name such as 127.example.org is not an address.
  return host.starts_with("127.") && host.find_first_not_of("0123456789.") == std::string_view::npos;
}

std::optional<std::string> canonical_ip(const std::string& host) {
  constexpr std::size_t mapped_prefix_bytes = 12;
  if (host.find('\0') != std::string::npos)
    return std::nullopt;
  in6_addr raw{};
  std::array<char, INET6_ADDRSTRLEN> text{};
  if (::inet_pton(AF_INET, host.c_str(), &raw) == 1)
    return host;
  if (::inet_pton(AF_INET6, host.c_str(), &raw) != 1)
    return std::nullopt;
  return IN6_IS_ADDR_V4MAPPED(&raw) ? ::inet_ntop(AF_INET, raw.s6_addr + mapped_prefix_bytes, text.data(), text.size())
                                    : ::inet_ntop(AF_INET6, &raw, text.data(), text.size());
}

} // namespace troupe::net
