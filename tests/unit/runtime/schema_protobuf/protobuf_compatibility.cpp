#define CAF_SUITE protobuf_compatibility
#include "caf/test/unit_test.hpp"

#include "tests/unit/runtime/schema_protobuf/protobuf_helpers.hpp"

using namespace schema_tests;

namespace {

/// What changing the fields of a message breaks for its reader.
std::string change(const std::string& from, const std::string& to, const std::string& syntax = proto3) {
  auto schema_with = [&](const std::string& fields) {
    return protobuf_of(syntax + "message M { " + fields + " } message A {} message B {} enum E { Z = 0; }");
  };
  return problems(schema_with(to), schema_with(from));
}

} // namespace

CAF_TEST(scalars_change_within_their_family) {
  const std::vector<std::vector<std::string>> families{{"int32", "int64", "uint32", "uint64", "bool", "E"},
                                                       {"sint32", "sint64"},
                                                       {"string", "bytes"},
                                                       {"fixed32", "sfixed32"},
                                                       {"fixed64", "sfixed64"},
                                                       {"float"},
                                                       {"double"}};
  for (const auto& from_family : families)
    for (const auto& to_family : families)
      for (const auto& from : from_family)
        for (const auto& to : to_family)
          CAF_CHECK_EQUAL(change(from + " f = 1;", to + " f = 1;"),
                          &from_family == &to_family ? "" : "FIELD_SCALAR_KIND_CHANGED M.f");
}

CAF_TEST(fields_are_matched_by_number) {
  CAF_CHECK_EQUAL(change("int32 a = 1; int32 b = 2;", "int32 renamed = 1; string c = 3;"), "");
  CAF_CHECK_EQUAL(change("A f = 1;", "B f = 1;"), "FIELD_NAMED_TYPE_CHANGED M.f");
  CAF_CHECK_EQUAL(change("A f = 1;", "bytes f = 1;"), "FIELD_KIND_CHANGED M.f");
  CAF_CHECK_EQUAL(change("map<string, A> f = 1;", "repeated A f = 1;"), "FIELD_KIND_CHANGED M.f");
  CAF_CHECK_EQUAL(change("map<string, int32> f = 1;", "map<string, int64> renamed = 1;"), "");
  CAF_CHECK_EQUAL(change("map<string, A> f = 1;", "map<int32, B> f = 1;"),
                  "FIELD_SCALAR_KIND_CHANGED M.f.key; FIELD_NAMED_TYPE_CHANGED M.f.value");
  auto problem = can_read(*protobuf_of(proto3 + "message M { string id = 1; }"),
                          *protobuf_of(proto3 + "message M { int32 id = 1; }"));
  CAF_CHECK_EQUAL(problem.at(0).describe(),
                  "M.id: the type is string in the reader and int32 in the writer (FIELD_SCALAR_KIND_CHANGED)");
}

CAF_TEST(labels) {
  CAF_CHECK_EQUAL(change("int32 f = 1;", "optional int32 f = 1;"), "");
  CAF_CHECK_EQUAL(change("optional int32 f = 1;", "int32 f = 1;"), "");
  CAF_CHECK_EQUAL(change("string f = 1; A g = 2;", "repeated string f = 1; repeated A g = 2;"), "");
  CAF_CHECK_EQUAL(change("repeated int32 f = 1;", "int32 f = 1;"), "FIELD_NUMERIC_LABEL_CHANGED M.f");
  CAF_CHECK_EQUAL(change("", "required int32 f = 1;", proto2), "REQUIRED_FIELD_ADDED M.f");
  CAF_CHECK_EQUAL(change("optional int32 f = 1;", "required int32 f = 1;", proto2), "REQUIRED_FIELD_ADDED M.f");
  CAF_CHECK_EQUAL(change("required int32 f = 1;", "optional int32 f = 1;", proto2), "");
  CAF_CHECK_EQUAL(change("required int32 f = 1;", "", proto2), "REQUIRED_FIELD_REMOVED M.f");
}

CAF_TEST(oneofs) {
  const std::string a = "int32 a = 1;";
  const std::string b = "int32 b = 2;";
  auto oneof = [](const std::string& fields, const std::string& name = "o") {
    return "oneof " + name + " {" + fields + "}";
  };
  CAF_CHECK_EQUAL(change(oneof(a), oneof(a + b)), "");
  CAF_CHECK_EQUAL(change(a, oneof(a + b)), "");
  CAF_CHECK_EQUAL(change(oneof(a + b), oneof(a + b, "renamed")), "");
  CAF_CHECK_EQUAL(change(oneof(a + b), a + b), "");
  CAF_CHECK_EQUAL(change(oneof(a + b), oneof(a)), "ONEOF_FIELD_REMOVED M.b");
  CAF_CHECK_EQUAL(change(oneof(a) + b, oneof(a + b)), "FIELD_MOVED_TO_EXISTING_ONEOF M.b");
  CAF_CHECK_EQUAL(change(a + "optional " + b, oneof(a + b)), "MULTIPLE_FIELDS_MOVED_TO_ONEOF M.o");
}

CAF_TEST(messages_enums_and_packages) {
  auto between = [](const std::string& from, const std::string& to) {
    return problems(protobuf_of(proto3 + to), protobuf_of(proto3 + from));
  };
  CAF_CHECK_EQUAL(between("message A {} enum E { X = 0; Y = 1; }", "message B {} message A { A self = 1; }"), "");
  CAF_CHECK_EQUAL(between("message A { message In {} } message B {}", "message A {}"),
                  "MESSAGE_REMOVED A.In; MESSAGE_REMOVED B");
  CAF_CHECK_EQUAL(between("package a; message A {}", "package b; message A {}"), "PACKAGE_CHANGED ");
}

CAF_TEST(a_change_in_an_import_counts_where_it_is_used) {
  auto with_import = [](const std::string& types) {
    return protobuf_of(proto3 + "import 'x'; message M { Used f = 1; }", {{"x", protobuf_of(proto3 + types)}});
  };
  auto writer = with_import("message Used { Used next = 1; int32 n = 2; } message Unused {}");
  CAF_CHECK_EQUAL(problems(with_import("message Used { Used next = 1; int64 n = 2; }"), writer), "");
  CAF_CHECK_EQUAL(problems(with_import("message Used { float n = 2; }"), writer), "FIELD_SCALAR_KIND_CHANGED Used.n");
}

CAF_TEST(the_type_of_a_field_may_move_to_another_package) {
  auto in = [](const std::string& package, const std::string& type) {
    return protobuf_of(proto3 + "import 'x'; message M { " + package + ".Id f = 1; }",
                       {{"x", protobuf_of(proto3 + "package " + package + "; message Id { " + type + " n = 1; }")}});
  };
  CAF_CHECK_EQUAL(problems(in("b.v2", "int64"), in("a", "int32")), "");
  CAF_CHECK_EQUAL(problems(in("b", "string"), in("a", "int32")), "FIELD_SCALAR_KIND_CHANGED b.Id.n");
}
