// Decodes the key or the value of a record in a topic that may or may not use schemas.
#pragma once

#include "runtime/schema/framing.hpp"
#include "runtime/schema_client/schema_cache.hpp"

namespace troupe::schema_client {

enum class record_part : bool { key, value };

// `Record` has `key`, `value` and `headers()`.

template <class Record>
std::optional<std::string_view> id_header_of(const Record& record, record_part part) {
  std::optional<std::string_view> last;
  for (const auto& header : record.headers())
    if (header.key == (part == record_part::key ? schema::key_schema_id_header : schema::value_schema_id_header))
      last = header.value;
  return last;
}

template <class Record>
bool has_schema_id(const Record& record, record_part part) {
  const auto& data = part == record_part::key ? record.key : record.value;
  // No registry assigns the id 0, which is how every small 64-bit integer starts.
  return data && (schema::unframe(*data).value_or(schema::framed{}).id > 0 || id_header_of(record, part));
}

/// Nothing if the part names no schema.
template <class Record>
std::optional<reply<decoded_record>> decode_part(const schema_cache& schemas, const Record& record, record_part part,
                                                 schema::json_style style = schema::json_style::plain) {
  if (!has_schema_id(record, part))
    return std::nullopt;
  const auto& data = part == record_part::key ? record.key : record.value;
  return schemas.decode(data.value_or(""), id_header_of(record, part), {.style = style});
}

} // namespace troupe::schema_client
