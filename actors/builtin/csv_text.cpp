#include "actors/builtin/csv_text.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"

#include <algorithm>

#include <re2/re2.h>

namespace troupe::builtin {

namespace {

constexpr int csv_title_lines_max = 10;

/// Removes one cell, but not the separator after it.
result<std::optional<std::string>> take_csv_cell(std::string_view& rest, char separator) {
  const auto plain = rest.substr(0, rest.find(separator));
  if (const auto text = strings::trim(plain, " "); !text.starts_with('"')) {
    rest.remove_prefix(plain.size());
    return text.empty() ? std::nullopt : std::optional<std::string>{text};
  }
  std::string cell;
  rest.remove_prefix(rest.find('"'));
  while (rest.starts_with('"')) { // the opening quote, or the second one of a doubled quote
    const auto end = rest.find('"', 1);
    if (end == rest.npos)
      return fail(errc::invalid_record, "a quote is not closed; for cells with line breaks in a file without a header, "
                                        "set options.multiline of the file_source");
    cell += rest.substr(1, end - 1);
    rest.remove_prefix(end + 1);
    if (rest.starts_with('"'))
      cell += '"';
  }
  while (separator != ' ' && rest.starts_with(' '))
    rest.remove_prefix(1);
  if (!rest.empty() && !rest.starts_with(separator))
    return fail(errc::invalid_record, "text follows a closing quote; check options.separator");
  return cell;
}

/// Rules out numbers, dates, and the parts of log lines, JSON and XML.
bool is_column_name(std::string_view cell) {
  static constexpr std::string_view not_in_names{":={}<>\"\0", 8};
  const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
  const auto has_only_number_signs = cell.find_first_not_of("0123456789+-.,/ ") == cell.npos;
  return !has_only_number_signs && !cell.starts_with('[') && cell.find_first_of(not_in_names) == cell.npos
         && static_cast<std::size_t>(std::ranges::count_if(cell, is_digit)) * 2 <= cell.size();
}

std::vector<std::string> filled_cells(std::string_view line, char separator) {
  std::vector<std::string> filled;
  for (auto& cell : split_csv_row(line, separator).value_or(csv_row{}))
    if (cell && !cell->empty())
      filled.push_back(std::move(*cell));
  return filled;
}

/// Removes a complete line, and returns it without its line end.
std::optional<std::string_view> take_csv_line(std::string_view& rest) {
  const auto end = rest.find('\n');
  if (end == rest.npos)
    return std::nullopt;
  const auto line = rest.substr(0, end);
  rest.remove_prefix(end + 1);
  return line.substr(0, line.find_last_not_of('\r') + 1);
}

std::optional<std::string_view> take_filled_csv_line(std::string_view& rest) {
  while (const auto line = take_csv_line(rest))
    if (!strings::trim(*line).empty())
      return line;
  return std::nullopt;
}

/// Also true if no row has been written yet.
bool continues_as_table(std::string_view rest, char separator) {
  const auto line = take_filled_csv_line(rest);
  return !line || line->find(separator) != line->npos || ends_in_quoted_cell(*line, separator, false);
}

/// Whether each of the two rows after `line` has more cells. A single such row may be a mistake below a header.
bool precedes_wider_rows(std::string_view line, char separator, std::string_view rest) {
  const auto first = take_filled_csv_line(rest);
  const auto second = take_filled_csv_line(rest);
  if (!first || !second)
    return false;
  const auto width = split_csv_row(line, separator).value_or(csv_row{}).size();
  const auto below = first->find(separator) != first->npos ? separator : separator_of(*first).value_or(separator);
  const auto next_cells = split_csv_row(*second, below).value_or(csv_row{});
  return filled_cells(*first, below).size() > width && next_cells.size() > width;
}

} // namespace

result<csv_row> split_csv_row(std::string_view row, char separator) {
  csv_row cells;
  for (;; row.remove_prefix(1)) {
    auto cell = take_csv_cell(row, separator);
    if (!cell)
      return fail(std::move(cell));
    cells.push_back(std::move(*cell));
    if (row.empty())
      return cells;
  }
}

bool ends_in_quoted_cell(std::string_view line, char separator, bool was_open) {
  auto is_open = was_open;
  auto may_open = true; // at the start of a cell, or after a closing quote, which a second one turns into text
  auto follows_space = false;
  for (const char c : line) {
    if (c == '"' && (is_open || may_open)) {
      is_open = !is_open;
      may_open = true;
    } else if (!is_open) {
      follows_space = c == ' ';
      may_open = follows_space ? may_open : c == separator;
    }
  }
  return is_open && !follows_space;
}

std::optional<char> separator_of(std::string_view header) {
  std::optional<char> best;
  std::size_t most = 1;
  for (const char separator : {',', ';', '\t', '|'}) {
    if (header.find(separator) == header.npos)
      continue;
    if (const auto cells = split_csv_row(header, separator); cells && cells->size() > most) {
      most = cells->size();
      best = separator;
    }
  }
  return best;
}

std::optional<csv_header> find_csv_header(std::string_view start) {
  auto rest = without_byte_order_mark(start);
  for (int titles = 0; titles <= csv_title_lines_max; ++titles) {
    const auto line = take_csv_line(rest);
    if (!line)
      break;
    const auto separator = separator_of(*line);
    const auto names = separator ? filled_cells(*line, *separator) : std::vector<std::string>{};
    if (names.size() < 2 || precedes_wider_rows(*line, *separator, rest))
      continue;
    // Later columns may be named by years or dates, as in a pivot table.
    const auto is_name_or_period = [](const std::string& cell) {
      static const RE2 period{R"((19|20)\d\d([-/ ]?(\d\d|Q\d)([-/]\d\d)?)?)"};
      return is_column_name(cell) || RE2::FullMatch(cell, period);
    };
    if (!is_column_name(names.front()) || !std::ranges::all_of(names, is_name_or_period)
        || !continues_as_table(rest, *separator))
      break;
    return csv_header{std::string{*line}, *separator, line->data() - start.data()};
  }
  return std::nullopt;
}

} // namespace troupe::builtin
