#include "actors/kafka/access/change_audit.hpp"

#include "actors/security/audit_log.hpp"
#include "runtime/base/secrets.hpp"
#include "runtime/metadata/actor_definition.hpp"
#include "runtime/wire/error_code.hpp"

#include <charconv>
#include <set>

namespace troupe::kafka {

namespace {

void record_request_event(const session_environment& environment, const wire::request_header& header,
                          std::string_view kind, security::audit_log::field detail) {
  environment.security->audit()->record(kind, environment.principal,
                                        {{"api", std::string{wire::info(header.key).name}},
                                         {"client_id", header.client_id.value_or("")},
                                         {"correlation_id", std::to_string(header.correlation_id), true},
                                         std::move(detail)});
}

} // namespace

bool is_auditable_config(std::string_view key) {
  return !is_secret_key(key) && !key.starts_with(metadata::actor_option_prefix);
}

void audit_change(const session_environment& environment, const wire::request_header& header,
                  std::string request_json) {
  request_json.resize(std::min<std::size_t>(request_json.size(), 4 * limits::mib)); // a truncated one is logged as text
  record_request_event(environment, header, "change", {"request", std::move(request_json), true});
}

void audit_change_result(const session_environment& environment, const wire::request_header& header,
                         std::string_view response_json) {
  constexpr std::string_view key = "\"error_code\":"; // cannot occur inside a string, where quotes are escaped
  std::set<std::int16_t> seen{0};
  std::string names;
  for (auto at = response_json.find(key); at != std::string_view::npos; at = response_json.find(key, at + 1)) {
    std::int16_t code = 0;
    std::from_chars(response_json.data() + at + key.size(), response_json.data() + response_json.size(), code);
    if (seen.insert(code).second)
      names += (names.empty() ? "\"" : ",\"") + wire::name(static_cast<wire::error_code>(code)) + '"';
  }
  record_request_event(environment, header, "change_result", {"errors", "[" + names + "]", true});
}

} // namespace troupe::kafka
