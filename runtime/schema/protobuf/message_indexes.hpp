// How a record names its message in the schema, between the schema id and the message's bytes:
//
//   indexes := count index*     zigzag varints: a position in the file, and then in each enclosing message
//            | 0                the first message
#pragma once

#include "runtime/base/error.hpp"

#include <google/protobuf/descriptor.h>

namespace troupe::schema::protobuf {

struct indexed_message {
  const google::protobuf::Descriptor* type;
  std::string_view data; ///< the rest of the payload
};

/// Error: invalid_record.
result<indexed_message> read_indexes(const google::protobuf::FileDescriptor& file, std::string_view payload);

std::string indexes_of(const google::protobuf::Descriptor& type);

/// A message of this file by its full name, or by its name within the package. An empty name means the first.
/// Error: invalid_record.
result<const google::protobuf::Descriptor*> find_message(const google::protobuf::FileDescriptor& file,
                                                         std::string_view name);

} // namespace troupe::schema::protobuf
