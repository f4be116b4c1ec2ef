// Prints a Protobuf schema in one spelling: without comments, and with full type names.
//
// Records name their message by its position, so every message keeps it. Map entries and groups take positions too,
// which is why libprotobuf's DebugString(), which moves them, is not used.
#pragma once

#include <string>

#include <google/protobuf/descriptor.h>

namespace troupe::schema::protobuf {

enum class declaration_order : bool {
  as_written,
  /// Imports and reserved names by name; fields, ranges and enum values, except the first, by number.
  sorted,
};

std::string print(const google::protobuf::FileDescriptor& file, declaration_order order);

} // namespace troupe::schema::protobuf
