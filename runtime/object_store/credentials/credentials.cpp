#include "runtime/object_store/credentials/credentials.hpp"

#include "runtime/base/text.hpp"
#include "runtime/security/json_fields.hpp"

#include <chrono>

#include <cctz/time_zone.h>
#include <pugixml.hpp>

namespace troupe::objects {

namespace {

/// RFC 3339, also with an offset such as "+0100", which a credential_process may print. Fractions of a second are
/// dropped.
std::optional<std::int64_t> parse_time_ms(const std::string& text) {
  cctz::time_point<std::chrono::seconds> time;
  if (!cctz::parse("%E4Y-%m-%dT%H:%M:%E*S %Ez", text, cctz::utc_time_zone(), &time))
    return std::nullopt;
  return time.time_since_epoch().count() * 1'000;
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

std::optional<credentials> keys_in(const aws_profile& profile) {
  credentials found{profile["aws_access_key_id"], profile["aws_secret_access_key"], profile["aws_session_token"]};
  return found == credentials{} ? std::nullopt : std::optional{found};
}

result<credentials> parse_credentials_file(std::string_view text, std::string_view profile) {
  aws_profiles profiles;
  profiles.read(text);
  auto found = keys_in(profiles[std::string{profile}]);
  if (!found)
    return fail(errc::invalid_config,
                "no aws_access_key_id and aws_secret_access_key in the profile [" + printable(profile)
                    + "], which AWS_PROFILE selects; a role or a process belongs in AWS_CONFIG_FILE");
  return checked(std::move(*found));
}

result<credentials> parse_credentials_json(std::string_view text) {
  auto document = security::parse_json(text);
  auto field = [&document](const char* name) { return security::text_field(document, name); };
  return temporary({field("AccessKeyId"), field("SecretAccessKey"), field("Token")}, field("Expiration"));
}

result<credentials> parse_process_output(std::string_view text) {
  auto document = security::parse_json(text);
  if (!document.contains("Version") || document["Version"] != 1)
    return fail(errc::invalid_config, "credential_process must print a JSON object with \"Version\": 1");
  auto field = [&document](const char* name) { return security::text_field(document, name); };
  credentials found{field("AccessKeyId"), field("SecretAccessKey"), field("SessionToken")};
  return field("Expiration").empty() ? checked(found) : temporary(found, field("Expiration"));
}

result<credentials> parse_role_response(std::string_view xml) {
  pugi::xml_document document;
  if (!document.load_buffer(xml.data(), xml.size(), pugi::parse_default | pugi::parse_trim_pcdata))
    return fail(errc::malformed, "the response is not complete XML");
  auto keys = document.document_element()
                  .find_child([](auto node) { return !node.child("Credentials").empty(); })
                  .child("Credentials");
  return temporary(
      {keys.child_value("AccessKeyId"), keys.child_value("SecretAccessKey"), keys.child_value("SessionToken")},
      keys.child_value("Expiration"));
}

} // namespace troupe::objects
