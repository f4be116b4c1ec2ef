// Turns the JSON keys and values of `troupe produce` into the schema registry's wire format.
#pragma once

#include "actors/operations/byte_format.hpp"
#include "cli/common/session.hpp"
#include "cli/produce/input_format.hpp"
#include "cli/schema/schema_input.hpp"
#include "runtime/schema_client/schema_cache.hpp"

#include <troupe/new_record.hpp>

namespace troupe::command {

struct part_encoding {
  operations::subject_choice chosen{}; ///< an empty subject: the part is sent as it is
  std::string message{};               ///< of a Protobuf schema; empty: its first
  operations::byte_format format = operations::byte_format::text;

  bool is_wanted() const { return !chosen.subject.empty(); }
};

struct encoding_arguments {
  std::string registry{};
  part_encoding key{};
  part_encoding value{};

  /// The options also tell `format` which parts are JSON.
  void add_to(CLI::App& produce, input_format& format);
};

class record_encoder {
public:
  /// Fetches the schemas. Without any, it does not look for a registry.
  static result<record_encoder> open(const encoding_arguments& arguments, session& connected);

  /// Null keys and values stay null. An error names the part and the field.
  result<void> encode(client::new_record& record) const;

private:
  encoding_arguments arguments_;
  schema_client::known_schema_ptr key_;
  schema_client::known_schema_ptr value_;
};

} // namespace troupe::command
