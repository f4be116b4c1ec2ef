#pragma once

#include "runtime/schema/schema.hpp"

namespace troupe::schema::avro {

/// The references must be Avro schemas. Every type that they define is visible, whatever the reference's name.
result<schema_ptr> parse_schema(std::string_view text, const resolved_references& references);

} // namespace troupe::schema::avro
