// The cells of CSV (RFC 4180), and the header of a CSV file.
#pragma once

#include <troupe/error.hpp>

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::builtin {

/// The record header in which file_source sends the header line of a CSV file with each row. For a title above
/// that line, the value starts with a line break.
constexpr std::string_view csv_header_name = "troupe.csv-header";
/// A file's header must end within this many bytes.
constexpr std::int64_t csv_header_max_bytes = 16 * 1024;

/// An empty cell without quotes has no text.
using csv_row = std::vector<std::optional<std::string>>;

/// Without the spaces around each cell. Error: invalid_record.
result<csv_row> split_csv_row(std::string_view row, char separator);
/// Whether a quoted cell is open at the end of the line. `was_open` is the same for the line before it.
/// A quote after a space does not count, because the sentences of a log can look like a table.
bool ends_in_quoted_cell(std::string_view line, char separator, bool was_open);
/// The one of comma, semicolon, tab and bar that gives the most cells; nothing if each gives only one.
std::optional<char> separator_of(std::string_view header);

struct csv_header {
  std::string line;
  char separator = ',';
  std::int64_t offset = 0; ///< in its file
};

/// Looks at the start of a file. A header is the first row with several filled cells, if these look like names
/// and the next row has several cells too. Titles and blank lines may precede it. A title has one filled cell, or
/// fewer cells than the rows below it.
std::optional<csv_header> find_csv_header(std::string_view start);

} // namespace troupe::builtin
