// The imports that a Protobuf schema may use without a reference, because serializers do not register them.
#pragma once

#include <string>

#include <google/protobuf/descriptor.pb.h>

namespace troupe::schema::protobuf {

/// One of google/protobuf/*, google/type/*, confluent/meta.proto and confluent/type/*, or null. Thread-safe.
const google::protobuf::FileDescriptorProto* built_in_file(const std::string& path);

} // namespace troupe::schema::protobuf
