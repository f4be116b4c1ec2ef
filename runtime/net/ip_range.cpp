#include "runtime/net/ip_range.hpp"

#include <charconv>
#include <cstdint>
#include <optional>
#include <string>

#include <arpa/inet.h>

namespace troupe::net {

namespace {

struct ip_prefix {
  in6_addr address{};
  std::int64_t bits = 128;
};

std::optional<ip_prefix> parse_ip_prefix(std::string_view text) {
  auto slash = text.find('/');
  auto is_v4 = text.find(':') == std::string_view::npos;
  auto address = (is_v4 ? "::ffff:" : "") + std::string{text.substr(0, slash)};
  ip_prefix parsed;
  if (address.find('\0') != std::string::npos || ::inet_pton(AF_INET6, address.c_str(), &parsed.address) != 1
      || (is_v4 && !IN6_IS_ADDR_V4MAPPED(&parsed.address)))
    return std::nullopt;
  if (slash == std::string_view::npos)
    return parsed;
  auto width = is_v4 ? 32 : 128;
  auto bits = -1;
  const auto* end = text.data() + text.size();
  if (std::from_chars(text.data() + slash + 1, end, bits).ptr != end || bits < 0 || bits > width)
    return std::nullopt;
  parsed.bits -= width - bits;
  return parsed;
}

} // namespace

bool is_ip_range(std::string_view range) { return parse_ip_prefix(range).has_value(); }

bool is_in_range(std::string_view address, std::string_view range) {
  auto host = parse_ip_prefix(address.substr(0, address.find('%')));
  auto network = parse_ip_prefix(range);
  if (!host || !network)
    return false;
  for (std::int64_t bit = 0; bit < network->bits; ++bit)
    if (((host->address.s6_addr[bit / 8] ^ network->address.s6_addr[bit / 8]) & (0x80 >> (bit % 8))) != 0)
      return false;
  return true;
}

} // namespace troupe::net
