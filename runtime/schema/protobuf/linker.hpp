// Resolves the names of a Protobuf schema against its imports.
#pragma once

#include "runtime/schema/protobuf/source.hpp"
#include "runtime/schema/schema.hpp"

namespace troupe::schema::protobuf {

/// Immutable. Its pool holds the file and all that it imports.
struct linked_file {
  std::unique_ptr<pb::DescriptorPool> pool;
  const pb::FileDescriptor* file = nullptr;
};

/// An import is one of `references`, which must be Protobuf schemas, or else a built-in file.
result<linked_file> link(source& read, const resolved_references& references);

} // namespace troupe::schema::protobuf
