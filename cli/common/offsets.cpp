#include "cli/common/offsets.hpp"

#include "cli/common/outcome.hpp"
#include "cli/common/time_unit.hpp"
#include "config/text/quantity.hpp"

#include <algorithm>

namespace troupe::command {

namespace {

/// YYYYMMDDhhmm or YYYYMMDDhhmmss of this century. As milliseconds, it would be a time in 1976 or after 2600.
bool is_date_without_separators(const std::string& digits) {
  return (digits.size() == 12 || digits.size() == 14) && digits.starts_with("20")
         && operations::parse_date(digits.substr(0, 4) + '-' + digits.substr(4, 2) + '-' + digits.substr(6, 2));
}

} // namespace

std::string time_unit_warning(std::string_view text) {
  const auto time = text.starts_with('@') ? config::parse_integer(text.substr(1)).value_or(0) : 0;
  const auto unit = is_date_without_separators(std::to_string(time)) ? "a date" : suspected_time_unit(time);
  if (unit.empty())
    return {};
  return "'" + std::string{text} + "' looks like " + std::string{unit}
         + ", but a number after @ is milliseconds since 1970: use @$(date +%s%3N), or a time such as "
           "@2026-01-31T12:00:00Z";
}

result<admin_requests::start_point> read_start(const streams& to, std::string_view text) {
  if (const auto warning = time_unit_warning(text); !warning.empty())
    report(to, "warning: " + warning);
  return operations::parse_start(text);
}

result<topic_info> select_partitions(admin_client& client, const std::string& topic,
                                     const std::vector<std::int32_t>& partitions) {
  if (partitions.empty())
    return client.await_topic(topic);
  std::vector<partition_id> wanted(partitions.begin(), partitions.end());
  return client.describe_topic(topic).and_then([&](const topic_info& whole) { return whole.only(wanted); });
}

} // namespace troupe::command
