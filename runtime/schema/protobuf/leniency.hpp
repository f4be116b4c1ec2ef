// What Confluent's registry accepts and libprotobuf 3.21 does not. None of it affects how records are encoded.
#pragma once

#include "runtime/schema/protobuf/source.hpp"

#include <functional>
#include <string>
#include <utility>
#include <vector>

namespace troupe::schema::protobuf {

bool has_custom_options(pb::FileDescriptorProto& file);
/// Adds the import of confluent/meta.proto if the file uses its options without it, as Kafka Connect does. Returns
/// whether it has. `pool` has the file's imports.
bool import_confluent_options(pb::FileDescriptorProto& file, const pb::DescriptorPool& pool);
/// Removes the custom options that neither the file nor an import in `pool` declares.
void drop_undeclared_options(pb::FileDescriptorProto& file, const pb::DescriptorPool& pool);
/// Returns whether there were any.
bool drop_imports(pb::FileDescriptorProto& file, const std::function<bool(const std::string&)>& is_dropped);

/// While it lives, renames the proto3 fields whose names differ only in underscores or case, and whose JSON names
/// differ.
class distinct_field_names {
public:
  explicit distinct_field_names(pb::FileDescriptorProto& file);
  distinct_field_names(const distinct_field_names&) = delete;
  distinct_field_names& operator=(const distinct_field_names&) = delete;
  ~distinct_field_names();

  bool has_renamed() const { return !renamed_.empty(); }

private:
  void rename_in(pb::DescriptorProto& message);

  std::vector<std::pair<pb::FieldDescriptorProto*, std::string>> renamed_; ///< with their own names
};

} // namespace troupe::schema::protobuf
