// Turns a line into a JSON object, by the options format, columns, separator and parse.
//
// The formats and then `parse` are layers: each reads the field `message` of the one before, and replaces it by its own
// fields.
#pragma once

#include "actors/builtin/line_formats.hpp"
#include "actors/builtin/option_reader.hpp"

namespace troupe::builtin {

class line_parser {
public:
  using layer = result<void> (*)(std::string_view line, line_settings& settings, json::value& object);

  explicit line_parser(option_reader& read);

  bool is_used() const { return !layers_.empty(); }
  /// Rejects the option if no line can have the field.
  void check_field(option_reader& read, const std::string& option, const field_path& field) const;
  /// Lets a format leave out the other fields.
  void require_only(const std::vector<field_path>& fields);
  /// False for a line that is no record: a blank one, unless `parse` matches it, or the header of a table.
  /// `csv_header` is that of the line's file, if it has one.
  /// Error: invalid_record, with the cause as its detail.
  result<bool> parse(std::string_view line, json::value& object, std::string_view csv_header = {});

private:
  result<bool> read_layer(layer format, std::string_view text, json::value& object);
  result<bool> read_message(layer format, json::value& object);

  std::vector<layer> layers_;
  line_settings settings_;
};

} // namespace troupe::builtin
