// Turns the rows of CSV into objects, by the header of their file and by options.columns.
#pragma once

#include "actors/builtin/csv_text.hpp"
#include "runtime/schema/json/value.hpp"

namespace troupe::builtin {

class csv_reader {
public:
  csv_reader() = default;
  /// Without `columns`, the header names the fields. Without a `separator`, the header's counts, or else a comma.
  csv_reader(std::vector<std::string> columns, std::optional<char> separator)
      : columns_(std::move(columns)), separator_(separator) {}

  /// The value of csv_header_name for the next rows. Empty if their file has no header, or they come from elsewhere.
  void set_header(std::string_view header);
  /// Adds the fields to an empty object, but none for a header, a title above it or an empty row. Error:
  /// invalid_record.
  result<void> read(std::string_view row, schema::json::value& object);

private:
  struct layout {
    char separator = ',';
    std::size_t width = 0;
    std::vector<std::pair<std::string, std::size_t>> fields{}; ///< each with the index of its cell
    csv_row header{};                                          ///< empty if none is used
  };

  result<layout> make_layout() const;
  layout layout_by_position(char separator) const;
  result<layout> layout_by_columns(layout named) const;

  std::vector<std::string> columns_;
  std::optional<char> separator_;
  std::string header_;
  bool is_title_ = false;
  std::optional<result<layout>> layout_; ///< for header_
};

} // namespace troupe::builtin
