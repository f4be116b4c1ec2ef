// The option `columns` of a sink, which says where the value of each column comes from.
//
//     columns = { product = "key", total = "sum.price", op = "header.postgres.op", at = "record.timestamp" }
#pragma once

#include "actors/builtin/record_fields.hpp"

namespace troupe::builtin {

struct column_source {
  enum class origin : std::uint8_t { field, header, topic, partition, offset, timestamp };

  std::string name;
  field_path field;
  origin from = origin::field;
};

class column_map {
public:
  column_map() = default;
  explicit column_map(option_reader& read);

  bool empty() const { return columns_.empty(); }
  /// Sorted by name.
  const std::vector<column_source>& columns() const { return columns_; }

  /// Null if the record lacks the field. Valid until the next call. Throws decode_error.
  const json::value* find(const column_source& column, record_fields& record);
  /// Appends a JSON object, without the fields that are missing. Throws decode_error.
  void print(std::string& out, record_fields& record);

private:
  const json::value* scalar(json::kind type, std::string_view text);

  std::vector<column_source> columns_;
  json::value scalar_;
};

} // namespace troupe::builtin
