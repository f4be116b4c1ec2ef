// Bounds on a Protobuf schema that keep libprotobuf's time, memory and recursion small.
#pragma once

#include <troupe/error.hpp>

#include <google/protobuf/descriptor.pb.h>

namespace troupe::schema::protobuf {

/// Messages in messages, and values in options.
constexpr int nesting_max = 30;
/// A full name, such as shop.Order.id.
constexpr std::size_t name_max_bytes = 1'024;
/// Messages, fields, enums, enum values and methods.
constexpr std::size_t declarations_max = 100'000;
/// The reserved and extension ranges of one type, and the options of one declaration.
constexpr std::size_t ranges_max = 1'000;

/// Error: too_large.
result<void> check_limits(const google::protobuf::FileDescriptorProto& file);

} // namespace troupe::schema::protobuf
