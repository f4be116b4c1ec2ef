#include "actors/builtin/http_statuses.hpp"

namespace troupe::builtin {

http_statuses::http_statuses(option_reader& read) {
  for (const auto is_retried : {true, false}) {
    const std::string key = is_retried ? "retry_on" : "fail_on";
    for (const auto& item : read.list(key))
      if (!RE2::FullMatch(item, R"((?i)[345](\d\d|xx))"))
        read.reject(key, "takes statuses from 300 to 599, or classes such as \"5xx\", but not '" + item + "'");
      else if (is_retried_.emplace(strings::lower(item), is_retried).first->second != is_retried)
        read.reject(key, "has " + item + ", which is also in retry_on");
  }
}

std::optional<service_failure> http_statuses::failure_of(int status, const posted_record& posted) const {
  auto rule = is_retried_.find(std::to_string(status));
  if (rule == is_retried_.end())
    rule = is_retried_.find(std::to_string(status / 100) + "xx");
  const auto has_rule = rule != is_retried_.end();
  if (has_rule ? rule->second : status == 408 || status == 429 || status / 100 == 5) {
    if (status == 502 || status == 504)
      return service_failure::no_response;
    return status == 408 || status == 429 ? service_failure::overloaded : service_failure::error;
  }
  if (status / 100 != 4)
    return service_failure::permanent;
  if (!has_rule && status == 409) // the call of a replayed record knows nothing of the attempts before it
    return posted.header(kept_key_header) ? service_failure::denied : service_failure::conflict;
  if (const auto is_ask = !posted.topic; !has_rule && !is_ask && (status == 401 || status == 403 || status == 404))
    return status == 404 ? service_failure::not_found : service_failure::denied;
  return std::nullopt;
}

} // namespace troupe::builtin
