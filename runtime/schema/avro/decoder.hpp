// Avro's binary encoding to JSON.
#pragma once

#include "runtime/schema/avro/node.hpp"
#include "runtime/schema/schema.hpp"

namespace troupe::schema::avro {

/// The result has the shape of `reader`. Fields keep the writer's order, and the reader's defaults follow.
result<std::string> decode_record(const node& reader, const node& writer, std::string_view payload, json_style style);

} // namespace troupe::schema::avro
