#pragma once

#include "runtime/schema/schema.hpp"

namespace troupe::schema::json_schema {

/// The references must be JSON Schemas. A `$ref` finds one by the reference's name or by an `$id` in it.
result<schema_ptr> parse_schema(std::string_view text, const resolved_references& references);

} // namespace troupe::schema::json_schema
