#pragma once

#include "tests/unit/runtime/schema_formats/helpers.hpp"

namespace schema_tests {

inline const std::string proto3 = "syntax = \"proto3\";\n";
inline const std::string proto2 = "syntax = \"proto2\";\n";

inline schema_ptr protobuf_of(const std::string& text, const resolved_references& references = {}) {
  return must_parse(format::protobuf, text, references);
}

inline std::string protobuf_verdict(const std::string& text, const resolved_references& references = {}) {
  return verdict(format::protobuf, text, references);
}

/// Every kind of proto3 field.
inline const std::string all_types = proto3 + R"(package all;
  import "google/protobuf/any.proto"; import "google/protobuf/duration.proto";
  import "google/protobuf/field_mask.proto"; import "google/protobuf/struct.proto";
  import "google/protobuf/timestamp.proto"; import "google/protobuf/wrappers.proto";
  message All {
    int32 i32 = 1; int64 i64 = 2; uint32 u32 = 3; uint64 u64 = 4; sint32 s32 = 5; sint64 s64 = 6; fixed32 f32 = 7;
    fixed64 f64 = 8; sfixed32 sf32 = 9; sfixed64 sf64 = 10; float real = 11; double wide_real = 12; bool flag = 13;
    string text = 14; bytes data = 15; Color color = 16; optional int32 maybe = 17; All next = 18;
    repeated sint64 packed = 19; repeated fixed32 unpacked = 20 [packed = false]; repeated string texts = 21;
    repeated All children = 22; map<string, All> by_name = 23; map<sint32, Color> by_number = 24;
    map<bool, bytes> by_flag = 25; oneof choice { string left = 26; All right = 27; }
    google.protobuf.Timestamp at = 28; google.protobuf.Duration took = 29; google.protobuf.Int64Value boxed = 30;
    google.protobuf.Any any = 31; google.protobuf.Value value = 32; google.protobuf.Struct object = 33;
    google.protobuf.FieldMask mask = 34;
  }
  enum Color { NONE = 0; RED = 1; NEGATIVE = -4; })";

} // namespace schema_tests
