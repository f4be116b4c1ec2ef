// Options and constants as .proto text.
#pragma once

#include <string>
#include <vector>

#include <google/protobuf/dynamic_message.h>

namespace troupe::schema::protobuf {

std::string default_json_name(const std::string& name);
/// A string literal. Well-formed UTF-8 stays readable.
std::string string_literal(std::string_view text);

class option_text {
public:
  /// Custom options are looked up in the file's pool.
  explicit option_text(const google::protobuf::FileDescriptor& file) : pool_(*file.pool()) {}

  /// "name = value" for each of the options, in the order of their numbers. Options that are declared nowhere are left
  /// out.
  std::vector<std::string> of(const google::protobuf::Message& options);
  /// With the field's default and JSON name.
  std::vector<std::string> of(const google::protobuf::FieldDescriptor& field);

private:
  const google::protobuf::DescriptorPool& pool_;
  google::protobuf::DynamicMessageFactory factory_;
};

} // namespace troupe::schema::protobuf
