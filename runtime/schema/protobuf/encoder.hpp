// JSON as a Protobuf message. It takes every style of decoder.hpp.
#pragma once

#include <troupe/error.hpp>

#include <google/protobuf/descriptor.h>

namespace troupe::schema::protobuf {

/// An unknown field is an error, and null means that a field is not set.
result<std::string> encode_message(const google::protobuf::Descriptor& type, std::string_view json_text);

} // namespace troupe::schema::protobuf
