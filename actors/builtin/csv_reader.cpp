#include "actors/builtin/csv_reader.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/schema_client/legacy_text.hpp"

#include <algorithm>
#include <set>

namespace troupe::builtin {

namespace {

/// "Order ID" in a header is the column order_id.
bool names_column(const std::optional<std::string>& cell, std::string_view column) {
  auto is_ignored = [](char c) { return c == ' ' || c == '_' || c == '-'; };
  auto written = cell ? std::string_view{*cell} : "";
  while (!written.empty() || !column.empty()) {
    if (!written.empty() && is_ignored(written.front())) {
      written.remove_prefix(1);
    } else if (!column.empty() && is_ignored(column.front())) {
      column.remove_prefix(1);
    } else if (strings::equal_ignoring_case(written.substr(0, 1), column.substr(0, 1))) {
      written.remove_prefix(1);
      column.remove_prefix(1);
    } else {
      return false;
    }
  }
  return true;
}

/// Spreadsheets append empty cells.
void drop_empty_cells_after(csv_row& cells, std::size_t width) {
  while (cells.size() > width && !cells.back())
    cells.pop_back();
}

auto repeated_column(std::string_view name) {
  return fail(errc::invalid_record, "the header of its file has the column '" + printable(name) + "' twice");
}

} // namespace

void csv_reader::set_header(std::string_view header) {
  is_title_ = header.starts_with('\n');
  header.remove_prefix(is_title_ ? 1 : 0);
  if (header == header_)
    return;
  header_ = header;
  layout_.reset();
}

csv_reader::layout csv_reader::layout_by_position(char separator) const {
  layout made{.separator = separator, .width = columns_.size()};
  for (const auto& column : columns_)
    made.fields.emplace_back(column, made.fields.size());
  return made;
}

result<csv_reader::layout> csv_reader::layout_by_columns(layout named) const {
  const auto& header = named.header;
  std::optional<std::string> missing;
  auto has_same_places = header.size() == columns_.size();
  for (std::size_t index = 0; index < columns_.size(); ++index) {
    const auto& column = columns_[index];
    auto is_column = [&](const auto& cell) { return names_column(cell, column); };
    const auto is_in_place = header.size() == columns_.size() && is_column(header[index]);
    const auto count = std::ranges::count_if(header, is_column);
    if (is_in_place) {
      named.fields.emplace_back(column, index);
    } else if (count > 1) {
      return repeated_column(column);
    } else if (count == 1) {
      named.fields.emplace_back(column, std::ranges::find_if(header, is_column) - header.begin());
      has_same_places = false;
    } else if (!missing) {
      missing = column;
    }
  }
  if (!missing)
    return named;
  if (named.fields.empty()) // the first line is data, or options.columns renames every column
    return layout_by_position(separator_.value_or(','));
  if (!has_same_places)
    return fail(errc::invalid_record, "the header of its file lacks the column '" + printable(*missing) + "'");
  named.fields = layout_by_position(named.separator).fields; // options.columns renames some columns
  return named;
}

result<csv_reader::layout> csv_reader::make_layout() const {
  const auto header = schema_client::converted_to_utf8(header_).value_or(header_);
  layout named{.separator = separator_.value_or(separator_of(header).value_or(','))};
  named.header = split_csv_row(header, named.separator).value_or(csv_row{});
  drop_empty_cells_after(named.header, 0);
  named.width = named.header.size();
  if (!columns_.empty())
    return layout_by_columns(std::move(named));
  if (named.header.empty())
    return fail(errc::invalid_record, "no file_source has found a header above it; set options.columns");
  std::set<std::string> names;
  for (const auto& cell : named.header) {
    const auto index = named.fields.size();
    const auto name = cell && !cell->empty() ? *cell : "column" + std::to_string(index + 1);
    if (!names.insert(name).second)
      return repeated_column(name);
    named.fields.emplace_back(name, index);
  }
  return named;
}

result<void> csv_reader::read(std::string_view row, schema::json::value& object) {
  using schema::json::kind;
  if (!layout_)
    layout_ = make_layout();
  if (!*layout_)
    return fail(errc::invalid_record, layout_->error().detail);
  const auto& [separator, width, fields, header] = **layout_;
  if (is_title_ && !header.empty())
    return {};
  auto cells = split_csv_row(row, separator);
  if (!cells)
    return fail(std::move(cells));
  drop_empty_cells_after(*cells, width);
  if (cells->size() != width)
    return fail(errc::invalid_record, "it has " + std::to_string(cells->size()) + " cells, but "
                                          + (header.empty() ? "options.columns" : "the header of its file") + " has "
                                          + std::to_string(width) + "; check options.separator");
  if (*cells == header || std::ranges::none_of(*cells, [](const auto& cell) { return cell.has_value(); }))
    return {};
  auto is_in_row = [&](const auto& field) {
    return std::ranges::any_of(*cells, [&](const auto& cell) { return cell && names_column(cell, field.first); });
  };
  if (std::ranges::all_of(fields, is_in_row)) { // a header that has not come with its rows
    auto is_in_place = [&](const auto& field) { return names_column((*cells)[field.second], field.first); };
    if (std::ranges::all_of(fields, is_in_place))
      return {};
    return fail(errc::invalid_record, std::string{"this header has another order than "}
                                          + (header.empty() ? "options.columns" : "the first one of its file"));
  }
  for (const auto& [name, index] : fields) {
    auto& member = object.items.emplace_back();
    const auto& cell = (*cells)[index];
    member.key = name;
    member.type = cell ? kind::string : kind::null;
    member.text = cell.value_or("null");
  }
  return {};
}

} // namespace troupe::builtin
