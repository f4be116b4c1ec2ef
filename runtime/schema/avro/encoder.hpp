// JSON to Avro's binary encoding.
#pragma once

#include "runtime/schema/avro/node.hpp"
#include "runtime/schema/fault.hpp"

namespace troupe::schema::avro {

/// Accepts every json_style. A missing field takes its default, or else null if its type allows that.
result<std::string> encode_record(const node& type, std::string_view json_text);

/// The encoded default of a field that has one.
std::optional<std::string> encode_default(const field& member, budget& work, fault& failure);

} // namespace troupe::schema::avro
