// A Protobuf message as JSON. libprotobuf's converter is not used: in 3.21 it misreads groups, fails on an Any of an
// unknown type, does not bound its output, and names no place in its errors.
#pragma once

#include "runtime/schema/schema.hpp"

#include <google/protobuf/descriptor.h>

namespace troupe::schema::protobuf {

/// json_style::exact is Protobuf's canonical JSON. The other styles keep the declared field names, show fields that
/// have their zero value, and write 64-bit integers as numbers.
result<std::string> decode_message(const google::protobuf::Descriptor& type, std::string_view data, json_style style);

} // namespace troupe::schema::protobuf
