#include "actors/builtin/column_map.hpp"

#include "runtime/base/text.hpp"

namespace troupe::builtin {

namespace {

column_source::origin column_origin_of(const field_path& field) {
  using origin = column_source::origin;
  constexpr std::array<std::pair<std::string_view, origin>, 4> properties{{{"record.topic", origin::topic},
                                                                           {"record.partition", origin::partition},
                                                                           {"record.offset", origin::offset},
                                                                           {"record.timestamp", origin::timestamp}}};
  for (const auto& [name, property] : properties)
    if (field.name == name)
      return property;
  return schema_client::header_name_of(field) ? origin::header : origin::field;
}

} // namespace

column_map::column_map(option_reader& read) {
  for (const auto& [name, written] : read.table("columns")) {
    const auto field = field_path::parse(written);
    if (name.empty())
      read.reject("columns.", "has a column without a name");
    else if (!field)
      read.reject("columns." + name, "is invalid: " + field.error().detail);
    else
      columns_.push_back({name, *field, column_origin_of(*field)});
  }
}

const json::value* column_map::scalar(json::kind type, std::string_view text) {
  scalar_.type = type;
  scalar_.text = text;
  return &scalar_;
}

const json::value* column_map::find(const column_source& column, record_fields& record) {
  using origin = column_source::origin;
  const auto& input = record.input();
  switch (column.from) {
  case origin::header: {
    const auto* found = schema_client::find_field(record.document_with_header(column.field), column.field.steps);
    if (found != nullptr && !is_utf8(found->text))
      record.reject(column.field, "it is not UTF-8");
    return found;
  }
  case origin::topic:
    return scalar(json::kind::string, input.topic());
  case origin::partition:
    return scalar(json::kind::number, std::to_string(input.partition()));
  case origin::offset:
    return scalar(json::kind::number, std::to_string(input.offset()));
  case origin::timestamp:
    return scalar(json::kind::number, std::to_string(input.timestamp()));
  case origin::field:
    break;
  }
  return record.find(column.field);
}

void column_map::print(std::string& out, record_fields& record) {
  out += '{';
  const auto start = out.size();
  for (const auto& column : columns_) {
    const auto* found = find(column, record);
    if (found == nullptr)
      continue;
    if (out.size() > start)
      out += ',';
    json::print_string(out, column.name);
    out += ':';
    json::print(out, *found);
  }
  out += '}';
}

} // namespace troupe::builtin
