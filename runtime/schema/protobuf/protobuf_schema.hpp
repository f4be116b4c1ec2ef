#pragma once

#include "runtime/schema/schema.hpp"

namespace google::protobuf {
class FileDescriptor;
}

namespace troupe::schema::protobuf {

/// From .proto text, which is kept with its comments, or from a base64 FileDescriptorProto.
result<schema_ptr> parse_schema(std::string_view text, const resolved_references& references);

/// `parsed` must be of format::protobuf, and owns the result.
const google::protobuf::FileDescriptor& file_of(const parsed_schema& parsed);

/// A base64 FileDescriptorProto.
std::string serialize(const google::protobuf::FileDescriptor& file, const std::string& file_name);

} // namespace troupe::schema::protobuf
