#include "runtime/schema/schema.hpp"

#include "runtime/base/text.hpp"
#include "runtime/schema/avro/avro_schema.hpp"
#include "runtime/schema/json_schema/json_schema.hpp"
#include "runtime/schema/limits.hpp"
#include "runtime/schema/protobuf/protobuf_schema.hpp"

namespace troupe::schema {

std::string incompatibility::describe() const {
  return (path.empty() ? "" : path + ": ") + message + " (" + kind + ")";
}

result<schema_ptr> parse(format type, std::string_view text, const resolved_references& references) {
  if (text.size() > limits::schema_bytes)
    return fail(errc::too_large, "the schema has " + std::to_string(text.size()) + " bytes; the limit is "
                                     + std::to_string(limits::schema_bytes));
  text = without_byte_order_mark(text);
  for (const auto& [reference_name, target] : references)
    if (target->type() != type)
      return fail(errc::malformed, "the reference \"" + printable(reference_name) + "\" is of type "
                                       + std::string{name(target->type())} + ", not " + std::string{name(type)});
  switch (type) {
  case format::avro:
    return avro::parse_schema(text, references);
  case format::json:
    return json_schema::parse_schema(text, references);
  case format::protobuf:
    break;
  }
  return protobuf::parse_schema(text, references);
}

std::vector<incompatibility> can_read(const parsed_schema& reader, const parsed_schema& writer) {
  if (reader.type() != writer.type())
    return {{"SCHEMA_TYPE_CHANGED", "",
             "the reader is of type " + std::string{name(reader.type())} + " and the writer of type "
                 + std::string{name(writer.type())}}};
  return reader.reading_problems(writer);
}

} // namespace troupe::schema
