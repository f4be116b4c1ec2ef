#include "runtime/postgres/address.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"

#include <algorithm>

namespace troupe::postgres {

namespace {

auto invalid_url(const std::string& why) {
  return fail(errc::invalid_config, why + "; write postgresql://USER@HOST:PORT/DATABASE");
}

/// Nothing unless the result is printable text.
std::optional<std::string> percent_decoded_name(std::string_view text) {
  std::string decoded;
  for (auto at = text.find('%'); at != text.npos; at = text.find('%')) {
    const auto byte = strings::from_hex(text.substr(at + 1, 2));
    if (!byte || byte->empty())
      return std::nullopt;
    decoded.append(text.substr(0, at)).append(*byte);
    text.remove_prefix(at + 3);
  }
  decoded += text;
  if (decoded.empty() || printable(decoded) != decoded)
    return std::nullopt;
  return decoded;
}

result<void> read_host_and_port(std::string_view text, address& into) {
  if (text.find(',') != text.npos)
    return invalid_url("a URL must have only one host");
  std::string_view allowed = "abcdefghijklmnopqrstuvwxyz0123456789.-_";
  auto host = text.substr(0, text.find(':'));
  auto port = text.substr(host.size());
  if (const auto end = text.find(']'); text.starts_with('[') && end != text.npos) {
    allowed = "abcdef0123456789:.";
    host = text.substr(1, end - 1);
    port = text.substr(end + 1);
  }
  into.host = strings::lower(host);
  if (host.empty() || into.host.find_first_not_of(allowed) != host.npos)
    return invalid_url("the host must be a name or an IP address");
  if (port.empty())
    return {};
  into.port = port.starts_with(':') ? strings::to_number<std::uint16_t>(port.substr(1)).value_or(0) : 0;
  if (into.port == 0)
    return invalid_url("the port must be a number from 1 to 65535");
  return {};
}

} // namespace

std::string address::comparable() const {
  return "postgresql://" + strings::hex(user) + '@' + host + ':' + std::to_string(port) + '/' + strings::hex(database)
         + '/';
}

bool address::is_loopback() const {
  const auto parts = strings::split(host, '.');
  const auto is_byte = [](std::string_view part) { return strings::to_number<std::uint8_t>(part).has_value(); };
  const auto is_ipv4_loopback = parts.size() == 4 && parts.front() == "127" && std::ranges::all_of(parts, is_byte);
  return is_ipv4_loopback || host == "localhost" || host == "::1";
}

bool has_postgres_scheme(std::string_view url) {
  const auto lower = strings::lower(url);
  return lower.starts_with("postgresql://") || lower.starts_with("postgres://");
}

result<address> parse_address(std::string_view url) {
  if (!has_postgres_scheme(url))
    return invalid_url("the scheme must be postgresql");
  const auto rest = url.substr(url.find("://") + 3);
  const auto login_end = rest.rfind('@');
  if (login_end != rest.npos && rest.substr(0, login_end).find(':') != rest.npos)
    return fail(errc::invalid_config, "a URL must not contain a password; use the actor's option password_file");
  if (rest.find_first_of("?#") != rest.npos)
    return fail(errc::invalid_config, "a URL must not have parameters; TLS is always verified, except on loopback");
  if (login_end == rest.npos)
    return invalid_url("the user is missing");
  const auto host_end = rest.find('/', login_end);
  if (host_end == rest.npos)
    return invalid_url("the database is missing");
  const auto user = percent_decoded_name(rest.substr(0, login_end));
  const auto database = percent_decoded_name(rest.substr(host_end + 1));
  if (!user || !database || rest.find('/') != rest.rfind('/'))
    return invalid_url("the user or the database is empty, or has a character that needs percent-encoding");
  address parsed{.user = *user, .host = {}, .database = *database};
  if (auto read = read_host_and_port(rest.substr(login_end + 1, host_end - login_end - 1), parsed); !read)
    return fail(std::move(read));
  return parsed;
}

} // namespace troupe::postgres
