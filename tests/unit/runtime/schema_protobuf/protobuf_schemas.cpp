#define CAF_SUITE protobuf_schemas
#include "caf/test/unit_test.hpp"

#include "runtime/schema/protobuf/printer.hpp"
#include "runtime/schema/protobuf/protobuf_schema.hpp"
#include "tests/unit/runtime/schema_protobuf/protobuf_helpers.hpp"

#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/stubs/strutil.h>
#include <google/protobuf/text_format.h>

using namespace schema_tests;
namespace pb = google::protobuf;

namespace {

const std::string everything = proto2 + R"(package shop.v1;
  import public "google/type/money.proto"; import "confluent/meta.proto"; import "google/protobuf/descriptor.proto";
  option java_package = "com.example"; option (confluent.file_meta) = { doc: "a \"shop\"\n" tags: ["x", "y"] };
  extend google.protobuf.FieldOptions { repeated double weight = 50000; }
  // An order.
  message Order {
    message Before {}
    map<string, Line> lines = 9 [(weight) = 1.5, (weight) = -1e999, deprecated = true];
    message Line { required string name = 1 [default = "café \001", json_name = "n"]; }
    optional group Note = 3 { optional bytes raw = 1 [default = "\xff"]; }
    oneof payment { google.type.Money cash = 5; group Card = 4 { optional State state = 1 [default = OPEN]; } }
    message After { extend Order { optional float extra = 100 [default = -inf]; } }
    enum State { option allow_alias = true; NEW = 5; OPEN = -1; BEGUN = -1; reserved 7 to max, 6; reserved "OLD"; }
    extensions 100 to max; reserved 20 to 30, 10; reserved "z", "a";
    optional int32 id = 1 [(confluent.field_meta).params = { key: "b" value: "1" }];
  }
  message Last {}
  service Shop { rpc Watch(stream Order) returns (stream Last) { option deprecated = true; } rpc Get(Last) returns (Order); })";

std::string base64_of_descriptor(const std::string& text_format) {
  pb::FileDescriptorProto file;
  CAF_REQUIRE(pb::TextFormat::ParseFromString(text_format, &file));
  std::string text;
  pb::Base64Escape(file.SerializeAsString(), &text);
  return text;
}

std::string nested_names(const schema_ptr& parsed) {
  std::string names;
  const auto& first = *protobuf::file_of(*parsed).message_type(0);
  for (int i = 0; i < first.nested_type_count(); ++i)
    names += (first.nested_type(i)->options().map_entry() ? "map" : first.nested_type(i)->name()) + ' ';
  return names;
}

int logged_lines = 0;

} // namespace

CAF_TEST(text_is_kept_and_spelling_does_not_change_the_identity) {
  const auto text = proto3 + "package p; // why\r\nmessage A { optional B b = 1; map<string,B> m=0x2; message B {} }";
  auto parsed = protobuf_of("\xEF\xBB\xBF" + text);
  CAF_CHECK_EQUAL(parsed->text(), text);
  CAF_CHECK_EQUAL(parsed->identity(), proto3 + R"(package p;

message A {
  optional .p.A.B b = 1;
  map<string, .p.A.B> m = 2;
  message B {
  }
}
)");
  auto respelled =
      proto3 + "package p; message A { optional p.A.B b = 1 [json_name='b']; map<string, A.B> m = 2; message B {}; }";
  CAF_CHECK_EQUAL(protobuf_of(respelled)->identity(), parsed->identity());
  CAF_CHECK_EQUAL(parsed->record_name(), "p.A");
  CAF_CHECK_EQUAL(protobuf_of("message A {}")->identity(), protobuf_of(proto2 + "message A {}")->identity());
}

CAF_TEST(text_and_descriptor_have_one_identity) {
  for (const auto& text : {everything, all_types}) {
    auto parsed = protobuf_of(text);
    auto from_descriptor = protobuf_of(parsed->serialized() + "\n");
    CAF_CHECK_EQUAL(from_descriptor->identity(), parsed->identity());
    CAF_CHECK_EQUAL(from_descriptor->text(),
                    protobuf::print(protobuf::file_of(*parsed), protobuf::declaration_order::as_indexed));
    CAF_CHECK_EQUAL(from_descriptor->text() == parsed->identity(), text == all_types); // no message follows its maps
    CAF_CHECK_EQUAL(from_descriptor->normalized(), parsed->normalized());
    CAF_CHECK_EQUAL(protobuf_of(parsed->normalized())->normalized(), parsed->normalized());
  }
  CAF_CHECK_EQUAL(protobuf_of(protobuf_of(all_types)->identity())->serialized(), protobuf_of(all_types)->serialized());
  const auto printed = protobuf_of(everything)->identity();
  CHECK_CONTAINS(printed, R"([default = "café \001", json_name = "n"])");
  CHECK_CONTAINS(printed, "[deprecated = true, (shop.v1.weight) = 1.5, (shop.v1.weight) = -1e999]");
  CHECK_CONTAINS(printed, R"(option (confluent.file_meta) = { doc: "a \"shop\"\n" tags: "x" tags: "y" };)");
  CHECK_CONTAINS(printed, "import public \"google/type/money.proto\";");
  CHECK_CONTAINS(printed, "extensions 100 to max;");
  CHECK_CONTAINS(printed, "rpc Watch(stream .shop.v1.Order) returns (stream .shop.v1.Last) {");
}

CAF_TEST(a_map_spelled_as_its_entry_is_the_same_map) {
  auto spelled = protobuf_of(proto3 + R"(message A { repeated .A.MEntry m = 1;
    message MEntry { option map_entry = true; string key = 1; int32 value = 2; } })");
  CAF_CHECK_EQUAL(spelled->identity(), protobuf_of(proto3 + "message A { map<string, int32> m = 1; }")->identity());
}

CAF_TEST(messages_keep_their_positions) {
  auto parsed = protobuf_of(everything);
  CAF_CHECK_EQUAL(nested_names(parsed), "Before map Line Note Card After ");
  CAF_CHECK_EQUAL(nested_names(protobuf_of(parsed->identity())), nested_names(parsed));
  CAF_CHECK_EQUAL(nested_names(protobuf_of(parsed->normalized())), "Before Note Line Card map After ");
  CAF_CHECK_NOT_EQUAL(protobuf_of(proto3 + "message A {} message B {}")->normalized(),
                      protobuf_of(proto3 + "message B {} message A {}")->normalized());
}

CAF_TEST(normalizing_sorts_what_records_do_not_depend_on) {
  auto one = protobuf_of(proto3 + R"(import "google/type/date.proto"; import "confluent/type/decimal.proto";
    message A { oneof o { int32 d = 4; int32 b = 2; } int32 a = 1; reserved 9, 7; enum E { Z = 0; Y = 2; X = 1; } })");
  auto other = protobuf_of(proto3 + R"(import "confluent/type/decimal.proto"; import "google/type/date.proto";
    message A { int32 a = 1; oneof o { int32 b = 2; int32 d = 4; } reserved 7, 9; enum E { Z = 0; X = 1; Y = 2; } })");
  CAF_CHECK_NOT_EQUAL(one->identity(), other->identity());
  CAF_CHECK_EQUAL(one->normalized(), other->identity());
  CHECK_CONTAINS(protobuf_of(proto2 + "enum E { B = 2; C = 3; A = 1; }")->normalized(), "B = 2;\n  A = 1;");
}

CAF_TEST(built_in_imports_need_no_reference) {
  std::string imports;
  for (const auto* name : {"any", "api", "descriptor", "duration", "empty", "field_mask", "source_context", "struct",
                           "timestamp", "type", "wrappers"})
    imports += "import 'google/protobuf/" + std::string{name} + ".proto';";
  for (const auto* name :
       {"calendar_period", "color", "date", "datetime", "dayofweek", "decimal", "expr", "fraction", "interval",
        "latlng", "localized_text", "money", "month", "phone_number", "postal_address", "quaternion", "timeofday"})
    imports += "import 'google/type/" + std::string{name} + ".proto';";
  CAF_CHECK_EQUAL(protobuf_verdict(proto3 + imports + R"(import "confluent/meta.proto";
    import "confluent/types/decimal.proto"; import "confluent/type/variant.proto";
    message A { confluent.type.Decimal price = 1; google.type.DateTime at = 2; })"),
                  "valid");
}

CAF_TEST(references_resolve_transitively_and_once) {
  auto base = protobuf_of(proto3 + "package base; message Id { int64 n = 1; }");
  auto left = protobuf_of(proto3 + "import 'base.proto'; message L { base.Id id = 1; }", {{"base.proto", base}});
  auto right =
      protobuf_of(proto3 + "import public 'base.proto'; message R { base.Id id = 1; }", {{"base.proto", base}});
  auto top = protobuf_of(proto3 + "import 'l'; import 'r'; message T { L l = 1; R r = 2; base.Id id = 3; }",
                         {{"l", left}, {"r", right}});
  const std::string json = R"({"l":{"id":{"n":1}},"r":{"id":{"n":2}},"id":{"n":3}})";
  CAF_CHECK_EQUAL(shown(top->decode(top->encode(json).value())), json);
  CAF_CHECK_EQUAL(
      protobuf_verdict(proto3 + "\nimport 'l';"),
      R"(malformed: line 3, column 1: the import "l" is not built in, and the schema has no reference of that name)");
  CHECK_CONTAINS(protobuf_verdict(proto3 + "import 'base.proto';", {{"base.proto", left}}), "imports itself");
}

CAF_TEST(errors_name_the_place_and_nothing_is_logged) {
  auto* earlier = pb::SetLogHandler([](pb::LogLevel, const char*, int, const std::string&) { ++logged_lines; });
  CAF_CHECK_EQUAL(protobuf_verdict(proto3 + "message A {\n  int32 a = 1\n}"),
                  R"(malformed: line 4, column 1: Expected ";".)");
  CAF_CHECK_EQUAL(protobuf_verdict(proto3 + "message A {\n  Nope a = 1; }"),
                  R"(malformed: line 3, column 3: A.a: "Nope" is not defined.)");
  CHECK_CONTAINS(protobuf_verdict(proto3 + "message A { int32 a = 1; int32 b = 1; }"),
                 "line 2, column 36: A.b: Field number 1");
  CHECK_CONTAINS(protobuf_verdict("// note\nedition = \"2023\";"),
                 "line 2, column 1: Protobuf editions are not supported");
  CHECK_CONTAINS(protobuf_verdict(base64_of_descriptor("syntax: 'editions'")), "editions are not supported");
  CHECK_CONTAINS(protobuf_verdict(" \n"), "the schema is empty");
  CHECK_CONTAINS(protobuf_verdict("nonsense"), "neither .proto text nor a base64");
  CHECK_CONTAINS(protobuf_verdict(R"({"type":"string"})"), "line 1, column 1: Expected top-level statement");
  CAF_CHECK_EQUAL(protobuf_verdict("message NoSyntax {}"), "valid");
  CAF_CHECK_EQUAL(protobuf_verdict(proto3 + "import 'google/type/date.proto'; option java_package = '\\xff';"),
                  "valid");
  CAF_CHECK(!protobuf_of(proto3 + "option java_package = '\\xff';")->identity().empty());
  pb::SetLogHandler(earlier);
  CAF_CHECK_EQUAL(logged_lines, 0);
}

CAF_TEST(options_need_no_declaration) {
  auto with_scale = [](const std::string& scale) {
    return protobuf_of(proto3 + "message A { bytes a = 1 [(confluent.field_meta) = { params: [{ key: 'scale', value: '"
                       + scale + "' }] }]; }");
  };
  CAF_CHECK_NOT_EQUAL(with_scale("2")->identity(), with_scale("3")->identity());
  const auto plain = protobuf_of(proto3 + "message A { int32 a = 1; }")->identity();
  CAF_CHECK_EQUAL(protobuf_of(proto3 + "message A { int32 a = 1 [(acme.indexed) = true]; }")->identity(), plain);
  const auto importing = proto3 + "import 'acme.proto'; message A { int32 a = 1 [(acme.rules).least = 0]; ";
  CAF_CHECK_EQUAL(protobuf_of(importing + "}")->identity(), plain);
  CHECK_CONTAINS(protobuf_verdict(importing + "acme.B b = 2; }"), "the schema has no reference of that name");
}

CAF_TEST(fields_may_differ_only_in_underscores) {
  auto parsed =
      protobuf_of(proto3 + "message A { int32 id = 1; B _id = 2; message B { int32 a_b = 1; int32 ab = 2; } }");
  const std::string record = R"({"id":1,"_id":{"a_b":2,"ab":3}})";
  CAF_CHECK_EQUAL(shown(parsed->decode(parsed->encode(record).value())), record);
  CHECK_CONTAINS(protobuf_verdict(proto3 + "message A { int32 a_b = 1; int32 aB = 2; }"), "conflicts");
  CHECK_CONTAINS(protobuf_verdict(proto3 + "message A { int32 id = 1; int32 _id = 2; required int32 c = 3; }"),
                 "Required fields are not allowed");
}

CAF_TEST(options_of_newer_releases_are_ignored) {
  CAF_CHECK_EQUAL(
      protobuf_of(proto3 + "message A { string a = 1 [debug_redact = true, deprecated = true]; }")->identity(),
      protobuf_of(proto3 + "message A { string a = 1 [deprecated = true]; }")->identity());
  CHECK_CONTAINS(protobuf_verdict(proto3 + "message A { string a = 1 [depracated = true]; }"),
                 "\"depracated\" unknown");
}

CAF_TEST(limits_end_the_parse_early) {
  CHECK_CONTAINS(protobuf_verdict(proto3 + repeated("message A {", 100'000)),
                 "too_large: line 2, column 341: nested more");
  CHECK_CONTAINS(protobuf_verdict(proto3 + "option (a) = {" + repeated("b <", 100'000)), "nested more than 30 levels");
  CHECK_CONTAINS(protobuf_verdict(proto3 + "option " + repeated("(a).", 100'000)), "nested more than 30 levels");
  CHECK_CONTAINS(protobuf_verdict(proto3 + "message " + repeated("A", 2'000) + " {}"), "a name is longer than 1024");
  CHECK_CONTAINS(protobuf_verdict(proto3 + "message A { reserved " + numbered("@", 1'001) + "; }"),
                 "A has more than 1000 ranges");
  CHECK_CONTAINS(protobuf_verdict(proto3 + "enum E {" + repeated("A=0;", 100'001) + "}"),
                 "more than 100000 declarations");
  CAF_CHECK_EQUAL(protobuf_verdict(proto3 + repeated("message A {", 30) + repeated("}", 30)), "valid");
  CHECK_CONTAINS(protobuf_verdict(base64_of_descriptor("message_type { name: 'A'"
                                                       + repeated(" nested_type { name: 'A'", 40) + repeated("}", 41))),
                 "more than 30 levels of messages");
  CHECK_CONTAINS(protobuf_verdict(base64_of_descriptor(R"(message_type { name: "A"
    field { name: "a" number: 1 label: LABEL_OPTIONAL type: TYPE_GROUP type_name: ".A" } })")),
                 "A.a: a map or group needs a nested type of its own");
}
