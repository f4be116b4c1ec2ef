#include "runtime/object_store/credentials/credentials.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/security/json_fields.hpp"
#include "runtime/security/text.hpp"

#include <cstring>
#include <ctime>

#include <pugixml.hpp>

namespace troupe::objects {

namespace {

using security::is_same_name;

std::string_view trimmed(std::string_view text) { return strings::trim(text, " \t\r"); }

/// Without a comment after it, and without quotes.
std::string ini_value(std::string_view text) {
  text = trimmed(text.substr(0, std::min(text.find(" #"), text.find(" ;"))));
  if (text.size() >= 2 && text.front() == text.back() && (text.front() == '"' || text.front() == '\''))
    text = text.substr(1, text.size() - 2);
  return std::string{text};
}

/// "[name]", or "[profile name]" as in AWS's config file.
std::string_view section_name(std::string_view line) {
  constexpr std::string_view prefix = "profile ";
  auto name = trimmed(line.substr(1, line.find(']') - 1));
  return name.starts_with(prefix) ? trimmed(name.substr(prefix.size())) : name;
}

std::optional<credentials> read_profile(std::string_view text, const std::function<bool(std::string_view)>& is_wanted) {
  std::optional<credentials> found;
  std::string_view section = "default";
  for (auto line : security::split_fields(text, '\n')) {
    line = trimmed(line);
    if (line.starts_with('['))
      section = section_name(line);
    auto equals = line.find('=');
    if (equals == std::string_view::npos || !is_wanted(section))
      continue;
    auto name = trimmed(line.substr(0, equals));
    auto value = ini_value(line.substr(equals + 1));
    auto keys = found.value_or(credentials{});
    if (is_same_name(name, "aws_access_key_id"))
      keys.key_id = value;
    else if (is_same_name(name, "aws_secret_access_key"))
      keys.secret_key = value;
    else if (is_same_name(name, "aws_session_token"))
      keys.session_token = value;
    else
      continue;
    found = keys;
  }
  return found;
}

/// RFC 3339. Fractions of a second are dropped.
std::optional<std::int64_t> parse_time_ms(const std::string& text) {
  std::tm fields{};
  const char* rest = strptime(text.c_str(), "%Y-%m-%dT%H:%M:%S", &fields);
  if (!rest)
    return std::nullopt;
  std::tm zone{};
  if (!strptime(rest + std::strspn(rest, ".0123456789"), "%z", &zone))
    return std::nullopt;
  return (std::int64_t{timegm(&fields)} - zone.tm_gmtoff) * 1'000;
}

result<credentials> temporary(credentials found, const std::string& expiration) {
  found.expires_at_ms = parse_time_ms(expiration);
  if (!found.expires_at_ms)
    return fail(errc::malformed, "the response has no credentials with an expiration time");
  return checked(std::move(found));
}

} // namespace

bool is_header_value(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return c >= ' ' && c <= '~'; });
}

result<credentials> checked(credentials found) {
  if (found.key_id.empty() || found.secret_key.empty())
    return fail(errc::invalid_config,
                found.key_id.empty() ? "the access key id is missing" : "the secret access key is missing");
  auto sent = found.key_id + found.session_token.reveal();
  if (!is_header_value(sent) || sent.find(' ') != std::string::npos)
    return fail(errc::invalid_config, "the access key id or the session token has a space or an unprintable character");
  return found;
}

result<credentials> parse_credentials_file(std::string_view text, std::string_view profile) {
  auto found = read_profile(text, [&](auto section) { return section == profile; });
  if (!found)
    found = read_profile(text, [&](auto section) { return is_same_name(section, profile); });
  if (!found)
    return fail(errc::invalid_config, "no aws_access_key_id and aws_secret_access_key in the profile ["
                                          + printable(profile) + "], which AWS_PROFILE selects");
  return checked(std::move(*found));
}

result<credentials> parse_credentials_json(std::string_view text) {
  auto document = security::parse_json(text);
  auto field = [&document](const char* name) { return security::text_field(document, name); };
  return temporary({field("AccessKeyId"), field("SecretAccessKey"), field("Token")}, field("Expiration"));
}

result<credentials> parse_web_identity_response(std::string_view xml) {
  pugi::xml_document document;
  if (!document.load_buffer(xml.data(), xml.size(), pugi::parse_default | pugi::parse_trim_pcdata))
    return fail(errc::malformed, "the response is not complete XML");
  auto keys = document.document_element().child("AssumeRoleWithWebIdentityResult").child("Credentials");
  return temporary(
      {keys.child_value("AccessKeyId"), keys.child_value("SecretAccessKey"), keys.child_value("SessionToken")},
      keys.child_value("Expiration"));
}

} // namespace troupe::objects
