// The formats of lines that `copy` knows by name. Each function adds the fields of a UTF-8 line to an empty object.
// The detail of an error says what is wrong with the line.
#pragma once

#include "actors/builtin/csv_reader.hpp"
#include "actors/builtin/json_reader.hpp"

#include <array>
#include <bitset>

#include <re2/re2.h>

namespace troupe::builtin {

/// The fields that every line of an access log has, in their order.
inline constexpr std::array<std::string_view, 11> access_fields{
    "client", "user", "time", "method", "path", "query", "protocol", "status", "bytes", "referrer", "agent"};

struct line_settings {
  std::vector<std::string> columns{}; ///< of a table, or after the standard fields of an access log
  csv_reader table{};
  std::unique_ptr<RE2> pattern{};
  json_reader reader{};
  std::bitset<access_fields.size()> skipped_access_fields{};
};

/// A string for each named group of the pattern, or null for a group that took no part in the match.
result<void> read_pattern_line(std::string_view line, line_settings& settings, json::value& object);
/// The common and combined formats of Apache and nginx.
result<void> read_access_line(std::string_view line, line_settings& settings, json::value& object);
/// RFC 3164, RFC 5424, and the files of rsyslog.
result<void> read_syslog_line(std::string_view line, line_settings& settings, json::value& object);
result<void> read_logfmt_line(std::string_view line, line_settings& settings, json::value& object);
/// RFC 4180. Leaves the object empty for a header or an empty row.
result<void> read_csv_line(std::string_view line, line_settings& settings, json::value& object);
result<void> read_json_line(std::string_view line, line_settings& settings, json::value& object);
/// These two also take several lines, as file_source joins them.
result<void> read_docker_line(std::string_view line, line_settings& settings, json::value& object);
result<void> read_cri_line(std::string_view line, line_settings& settings, json::value& object);

} // namespace troupe::builtin
