#include "actors/operations/offset_file.hpp"

#include "runtime/base/file_format.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/security/json_fields.hpp"

#include <algorithm>
#include <array>

namespace troupe::operations {

namespace {

using offset_cells = std::vector<std::string>;
constexpr std::array offset_columns{"topic", "partition", "offset"};

/// The default is that of a file without a header.
struct offset_layout {
  std::string_view separators = ",;\t";
  offset_cells columns{offset_columns.begin(), offset_columns.end()};
};

std::string_view take_rest_of_line(std::string_view& text) {
  const auto line = text.substr(0, text.find_first_of("\r\n"));
  text.remove_prefix(line.size());
  text.remove_prefix(text.starts_with("\r\n") ? 2 : text.substr(0, 1).size());
  return line;
}

/// A quoted cell may span lines. Empty cells at the end are dropped.
result<offset_cells> take_table_row(std::string_view& text, std::string_view separators) {
  offset_cells cells;
  const auto ends = std::string{separators} + "#\r\n";
  for (;; text.remove_prefix(1)) {
    auto size = std::min(text.find_first_not_of(' '), text.size());
    for (; text.substr(size).starts_with('"'); ++size)
      if (size = text.find('"', size + 1); size == text.npos)
        return fail(errc::invalid_argument, "has a quotation mark that is not closed");
    size = std::min(text.find_first_of(ends, size), text.size());
    cells.emplace_back(strings::trim(text.substr(0, size), " \t\""));
    text.remove_prefix(size);
    if (text.empty() || separators.find(text.front()) == separators.npos)
      break;
  }
  take_rest_of_line(text);
  while (!cells.empty() && cells.back().empty())
    cells.pop_back();
  return cells;
}

result<offset_cells> take_json_row(std::string_view& text) {
  const auto object = security::parse_json(take_rest_of_line(text));
  if (!std::ranges::all_of(offset_columns, [&](const char* name) { return object.contains(name); }))
    return fail(errc::invalid_argument, R"(is not one JSON object with "topic", "partition" and "offset")");
  return offset_cells{security::text_field(object, "topic"), object["partition"].dump(), object["offset"].dump(),
                      security::text_field(object, "group")};
}

std::optional<offset_layout> take_offset_header(std::string_view& text) {
  for (const auto* separators : {",", ";", "\t"}) {
    auto rest = text;
    auto names = take_table_row(rest, separators).value_or(offset_cells{});
    std::ranges::transform(names, names.begin(), strings::lower);
    if (std::ranges::all_of(offset_columns, [&](const char* name) { return std::ranges::count(names, name) == 1; })) {
      text = rest;
      return offset_layout{separators, std::move(names)};
    }
  }
  return std::nullopt;
}

result<void> add_offset_row(admin_client::topic_offsets& offsets, const offset_cells& row, const offset_cells& columns,
                            std::string& group) {
  auto cell = [&](const char* name) {
    const auto index = static_cast<std::size_t>(std::ranges::find(columns, name) - columns.begin());
    return index < row.size() ? row[index] : std::string{};
  };
  if (row.size() > columns.size() || cell("topic").empty() || cell("partition").empty())
    return fail(errc::invalid_argument, "is not " + printable(strings::upper(strings::join(columns, ",")))
                                            + "; other columns need a header that names each of them once");
  if (const auto named = cell("group"); group.empty())
    group = named;
  else if (!named.empty() && named != group)
    return fail(errc::invalid_argument, "is of another group than the lines before it: keep the lines of one group");
  const auto partition = strings::to_number<std::int32_t>(cell("partition")).value_or(-1);
  const auto at = strings::to_number<std::int64_t>(cell("offset")).value_or(-1);
  if (const auto* name = partition < 0 ? "partition" : "offset"; partition < 0 || at < 0)
    return fail(errc::invalid_argument, std::string{"has the invalid "} + name + " '"
                                            + printable(cell(name).substr(0, 100)) + "': write it with digits only");
  if (!offsets[cell("topic")].emplace(partition, at).second)
    return fail(errc::invalid_argument, "repeats a partition");
  return {};
}

} // namespace

result<admin_client::topic_offsets> parse_offset_lines(std::string_view text) {
  if (is_utf16(text))
    return fail(errc::invalid_argument, "line 1 is UTF-16: save the file as UTF-8");
  const auto is_json = strings::trim(text).find_first_of("{[") == 0;
  admin_client::topic_offsets offsets;
  std::optional<offset_layout> header;
  std::string group; // of the rows so far, if a column names it
  result<void> status;
  for (std::size_t number = 1; !text.empty(); ++number) {
    if (auto next = take_offset_header(text)) {
      if (!header && offsets.empty()) // the lines above were a title
        status = {};
      header = std::move(next);
      continue;
    }
    static const offset_layout plain;
    static const offset_layout json_lines{.columns = {"topic", "partition", "offset", "group"}};
    const auto& layout = header ? *header : is_json ? json_lines : plain;
    const auto row =
        is_json && text.find_first_of("\r\n") != 0 ? take_json_row(text) : take_table_row(text, layout.separators);
    const auto added = row.and_then([&](const offset_cells& cells) {
      return cells.empty() ? result<void>{} : add_offset_row(offsets, cells, layout.columns, group);
    });
    if (!added && status)
      status = fail(errc::invalid_argument, "line " + std::to_string(number) + ' ' + added.error().detail);
    if (!row || (!added && header))
      break;
  }
  return status.transform([&] { return std::move(offsets); });
}

} // namespace troupe::operations
