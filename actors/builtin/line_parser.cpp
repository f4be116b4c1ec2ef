#include "actors/builtin/line_parser.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/schema_client/legacy_text.hpp"

#include <set>

namespace troupe::builtin {

namespace {

struct named_format {
  std::string_view name;
  line_parser::layer read;
};

constexpr std::array<named_format, 7> named_formats{{{"access", read_access_line},
                                                     {"syslog", read_syslog_line},
                                                     {"logfmt", read_logfmt_line},
                                                     {"csv", read_csv_line},
                                                     {"json", read_json_line},
                                                     {"docker", read_docker_line},
                                                     {"cri", read_cri_line}}};

/// Unlike "{id} is unknown", or a dictionary that Python has printed.
bool starts_like_json_object(std::string_view text) {
  if (!text.starts_with('{'))
    return false;
  const auto inside = strings::trim(text.substr(1));
  return inside.starts_with('"') || inside == "}";
}

} // namespace

line_parser::line_parser(option_reader& read) {
  for (const auto& name : read.list("format"))
    if (const auto* found = std::ranges::find(named_formats, strings::lower(name), &named_format::name);
        found != named_formats.end())
      layers_.push_back(found->read);
    else
      read.reject("format",
                  "takes " + strings::join(named_formats, ", ", &named_format::name) + ", but not '" + name + "'");
  auto uses = [this](layer format) { return std::ranges::count(layers_, format) > 0; };
  const auto& columns = settings_.columns = read.list("columns", true);
  if (uses(read_csv_line) && columns.empty() && (layers_.front() != read_csv_line || read.has("columns")))
    read.reject("format", "csv needs options.columns, a list with the name of each column");
  if (uses(read_csv_line) && columns.empty())
    read.since(metadata_level::csv_headers, {"format"});
  if (read.has("columns") && !uses(read_csv_line) && !uses(read_access_line))
    read.reject("columns", "needs the format csv or access");
  if (std::set(columns.begin(), columns.end()).size() < columns.size())
    read.reject("columns", "has a name twice");
  const auto separator = read.text("separator", ",");
  if (read.has("separator") && (!uses(read_csv_line) || separator.size() != 1 || separator == "\""))
    read.reject("separator", R"(needs the format csv, and one character such as ";" or "\t")");
  settings_.table = {columns, read.has("separator") ? std::optional{separator[0]} : std::nullopt};
  if (settings_.pattern = read.ordered_pattern("parse"); settings_.pattern) {
    layers_.push_back(read_pattern_line);
    if (settings_.pattern->NamedCapturingGroups().empty())
      read.reject("parse", "needs a named group, such as (?P<status>[0-9]+)");
  }
  if (uses(read_access_line) && layers_.back() != read_access_line)
    read.reject("format", "access has no field message, which a later format or options.parse would read");
}

void line_parser::check_field(option_reader& read, const std::string& option, const field_path& field) const {
  if (layers_.size() != 1)
    return;
  if (settings_.pattern && !settings_.pattern->NamedCapturingGroups().contains(field.steps))
    read.reject(option, "names '" + field.name + "', which is not a group of options.parse");
  if (layers_.front() == read_csv_line && !settings_.columns.empty()
      && std::ranges::count(settings_.columns, field.steps) == 0)
    read.reject(option, "names '" + field.name + "', which is not in options.columns");
}

void line_parser::require_only(const std::vector<field_path>& fields) {
  for (std::size_t index = 0; index < access_fields.size(); ++index)
    settings_.skipped_access_fields[index] = std::ranges::none_of(
        fields, [index](const auto& field) { return field.steps.starts_with(access_fields[index]); });
}

result<bool> line_parser::parse(std::string_view line, json::value& object, std::string_view csv_header) {
  settings_.table.set_header(layers_.front() == read_csv_line ? csv_header : "");
  // A pattern or CSV would accept such a line as Windows-1252.
  if (line.starts_with("\xFF\xFE") || line.starts_with("\xFE\xFF")
      || (layers_.front() != read_pattern_line && line.starts_with('\0')))
    return fail(errc::invalid_record, "it is UTF-16 or binary; convert the file to UTF-8");
  line = without_byte_order_mark(line);
  line = line.substr(0, line.find_last_not_of("\r\n") + 1);
  const auto converted = schema_client::converted_to_utf8(line);
  auto is_record = read_layer(layers_.front(), converted ? *converted : line, object);
  for (std::size_t index = 1; index < layers_.size() && is_record.value_or(false); ++index)
    is_record = read_message(layers_[index], object);
  const auto is_container = layers_.back() == read_docker_line || layers_.back() == read_cri_line;
  // Programs mix JSON with plain text, which stays the message.
  if (is_container && is_record.value_or(false) && starts_like_json_object(*object.find_string("message")))
    return read_message(read_json_line, object);
  return is_record;
}

result<bool> line_parser::read_layer(layer format, std::string_view text, json::value& object) {
  const auto is_blank = text.find_first_not_of(" \t") == text.npos;
  if (is_blank && (format != read_pattern_line || !schema_client::contains_match(text, *settings_.pattern)))
    return false;
  // The other lines of such a file would pass as more fields of its first one.
  if ((format == read_access_line || format == read_logfmt_line || format == read_csv_line
       || format == read_syslog_line)
      && text.find('\r') != text.npos && text.find('\n') == text.npos)
    return fail(errc::invalid_record, "it contains a lone CR; lines must end with LF or CRLF");
  object.type = json::kind::object;
  object.text.clear();
  object.items.clear();
  auto outcome = format(text, settings_, object);
  object.index_members();
  return std::move(outcome).transform([&] { return !object.items.empty() || format != read_csv_line; });
}

result<bool> line_parser::read_message(layer format, json::value& object) {
  const auto* text = object.find_string("message");
  if (!text)
    return fail(errc::invalid_record, "it has no field message for the next format or options.parse");
  json::value inner;
  auto is_record = read_layer(format, *text, inner);
  if (is_record.value_or(false)) {
    std::erase_if(object.items, [&](const auto& outer) { return outer.key == "message" || inner.find(outer.key); });
    std::ranges::move(inner.items, std::back_inserter(object.items));
    object.index_members();
  }
  return is_record;
}

} // namespace troupe::builtin
