#include "runtime/security/quota.hpp"

#include "runtime/metadata/security_image.hpp"
#include "runtime/net/address.hpp"
#include "runtime/security/text.hpp"

#include <cmath>

namespace troupe::security {

result<quota_type> parse_quota_type(std::string_view key) {
  if (auto type = parse_name<quota_type>(quota_names, key))
    return *type;
  auto message = "unknown quota '" + std::string{key.substr(0, metadata::security_name_max_bytes)} + "': use one of ";
  for (auto known : quota_names)
    message.append(known).append(known == quota_names.back() ? "" : ", ");
  return fail(errc::invalid_request, message);
}

std::string to_text(const quota_entity& entity) {
  std::string text;
  for (const auto& part : entity_parts)
    if (const auto& name = entity.*part.name)
      text.append(text.empty() ? "" : " ")
          .append(part.type)
          .append("=")
          .append(name->empty() ? default_entity_name : std::string_view{*name});
  return text;
}

result<quota_record> normalize(quota_record change) {
  auto& entity = change.entity;
  std::string key{quota_name(change.type)};
  if (entity.ip.has_value() == (entity.user || entity.client_id))
    return fail(errc::invalid_request, "a quota applies to a user, a client id, both, or an IP address alone");
  for (const auto& part : entity_parts)
    if ((entity.*part.name).value_or("").size() > metadata::security_name_max_bytes)
      return fail(errc::invalid_request, "the " + std::string{part.type} + " is longer than "
                                             + std::to_string(metadata::security_name_max_bytes) + " bytes");
  if (entity.ip.has_value() != (change.type == quota_type::connection_creation_rate))
    return fail(errc::invalid_request,
                key + (entity.ip ? " does not apply to" : " applies only to") + " an IP address");
  if (entity.ip && !entity.ip->empty()) {
    auto address = net::canonical_ip(*entity.ip);
    if (!address)
      return fail(errc::invalid_request, "'" + *entity.ip + "' is not an IP address");
    entity.ip = address;
  }
  auto value = change.value.value_or(1);
  if (!(value > 0 && value <= 0x1p63))
    return fail(errc::invalid_request, key + " must be greater than 0 and at most 2^63");
  auto may_be_fractional =
      change.type == quota_type::request_percentage || change.type == quota_type::controller_mutation_rate;
  if (!may_be_fractional && value != std::floor(value))
    return fail(errc::invalid_request, key + " must be a whole number");
  return change;
}

} // namespace troupe::security
