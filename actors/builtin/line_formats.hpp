// The formats of lines that `copy` knows by name. Each function adds the fields of a UTF-8 line to an empty object, and
// leaves it empty if the line is no record. The detail of an error says what is wrong with the line.
#pragma once

#include "actors/builtin/json_reader.hpp"

#include <re2/re2.h>

namespace troupe::builtin {

struct line_settings {
  std::vector<std::string> columns{}; ///< of a table, or after the standard fields of an access log
  char separator = ',';
  std::unique_ptr<RE2> pattern{};
  json_reader reader{};
};

/// A string for each named group of the pattern, or null for a group that took no part in the match.
result<void> read_pattern_line(std::string_view line, line_settings& settings, json::value& object);
/// The common and combined formats of Apache and nginx.
result<void> read_access_line(std::string_view line, line_settings& settings, json::value& object);
/// RFC 3164, RFC 5424, and the files of rsyslog.
result<void> read_syslog_line(std::string_view line, line_settings& settings, json::value& object);
result<void> read_logfmt_line(std::string_view line, line_settings& settings, json::value& object);
/// RFC 4180.
result<void> read_csv_line(std::string_view line, line_settings& settings, json::value& object);
result<void> read_json_line(std::string_view line, line_settings& settings, json::value& object);
/// These two also take several lines, as `multiline` joins them.
result<void> read_docker_line(std::string_view line, line_settings& settings, json::value& object);
result<void> read_cri_line(std::string_view line, line_settings& settings, json::value& object);

} // namespace troupe::builtin
