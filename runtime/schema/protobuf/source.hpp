// Reads a Protobuf schema from .proto text or from a base64 FileDescriptorProto, without resolving its names.
#pragma once

#include <troupe/error.hpp>

#include <functional>
#include <memory>

#include <google/protobuf/compiler/parser.h>
#include <google/protobuf/descriptor.pb.h>

namespace troupe::schema::protobuf {

namespace pb = google::protobuf;

struct source {
  pb::FileDescriptorProto file;
  /// Points into `file`. Empty for a serialized schema.
  pb::compiler::SourceLocationTable places;
};

/// "line 3, column 7: ", from libprotobuf's numbers, which start at 0.
std::string place_in_text(int line, int column);

/// One of libprotobuf's messages, which quote the schema: printable and of a bounded length.
std::string library_message(std::string_view text);

/// A .proto file that declares anything has a character that base64 lacks.
bool is_serialized(std::string_view text) noexcept;

// Both check the limits of source_limits.hpp.
result<std::unique_ptr<source>> read_text(std::string_view text);
result<std::unique_ptr<source>> read_serialized(std::string_view base64);

/// Removes the options of a parsed text for which `is_dropped` returns true.
void drop_options(pb::Message& element, const std::function<bool(const pb::UninterpretedOption&)>& is_dropped);

} // namespace troupe::schema::protobuf
