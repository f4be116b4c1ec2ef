#pragma once

#include "runtime/schema/schema.hpp"

namespace google::protobuf {
class FileDescriptor;
}

namespace troupe::schema::protobuf {

struct indexed_message;

/// From .proto text, which is kept with its comments, or from a base64 FileDescriptorProto.
result<schema_ptr> parse_schema(std::string_view text, const resolved_references& references);

/// `parsed` must be of format::protobuf, and owns the result.
const google::protobuf::FileDescriptor& file_of(const parsed_schema& parsed);

/// read_indexes() for a schema of format::protobuf.
result<indexed_message> written_message(const parsed_schema& parsed, std::string_view payload);

/// The position of each nested message among those that the text declares. Empty for other formats. Schemas of one
/// identity can differ in this, and then Java's deserializer takes the records of one for other messages.
std::vector<int> nested_positions(const parsed_schema& parsed);

/// A base64 FileDescriptorProto.
std::string serialize(const google::protobuf::FileDescriptor& file, const std::string& file_name);

} // namespace troupe::schema::protobuf
