// Whether one Protobuf schema reads the records of another.
#pragma once

#include "runtime/schema/schema.hpp"

#include <google/protobuf/descriptor.h>

namespace troupe::schema::protobuf {

/// Messages are matched by their full names and fields by their numbers, also in imported files. The kinds have
/// Confluent's names.
std::vector<incompatibility> compare(const google::protobuf::FileDescriptor& reader,
                                     const google::protobuf::FileDescriptor& writer);

/// Only one message, and those that its fields use.
std::vector<incompatibility> compare(const google::protobuf::Descriptor& reader,
                                     const google::protobuf::Descriptor& writer);

} // namespace troupe::schema::protobuf
