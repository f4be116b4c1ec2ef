// Prints a Protobuf schema in one spelling: without comments, and with full type names.
//
// Records name their message by its position, so every message keeps it. Map entries and groups take positions too,
// which is why libprotobuf's DebugString(), which moves them, is not used.
#pragma once

#include <cstdint>
#include <string>

#include <google/protobuf/descriptor.h>

namespace troupe::schema::protobuf {

enum class declaration_order : std::uint8_t {
  as_written,
  /// The same, but map entries that precede a message are spelled out, so that all clients count them.
  as_indexed,
  /// Imports and reserved names by name; fields, ranges and enum values, except the first, by number. Messages
  /// precede maps, so that no client counts their entries.
  sorted,
};

std::string print(const google::protobuf::FileDescriptor& file, declaration_order order);

} // namespace troupe::schema::protobuf
