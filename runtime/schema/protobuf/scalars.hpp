// JSON values as Protobuf's scalars.
#pragma once

#include "runtime/schema/json/value.hpp"

#include <google/protobuf/descriptor.h>

namespace troupe::schema::protobuf {

void append_varint(std::string& out, std::uint64_t value);

/// Either alphabet, with or without padding.
std::optional<std::string> from_base64(const json::value& source);

/// The encoding of a field that is no message, without tag and length. Nothing if the value does not fit its type.
/// Numbers may be in quotes.
std::optional<std::string> scalar_data(const google::protobuf::FieldDescriptor& field, const json::value& source);

/// What the field takes, for a message.
std::string scalar_expectation(const google::protobuf::FieldDescriptor& field);

} // namespace troupe::schema::protobuf
