#define CAF_SUITE protobuf_records
#include "caf/test/unit_test.hpp"

#include "runtime/base/random.hpp"
#include "runtime/schema/json/value.hpp"
#include "runtime/schema/protobuf/protobuf_schema.hpp"
#include "runtime/schema/protobuf/scalars.hpp"
#include "tests/support/seeds.hpp"
#include "tests/unit/runtime/schema_protobuf/protobuf_helpers.hpp"

#include <google/protobuf/dynamic_message.h>
#include <google/protobuf/util/json_util.h>
#include <google/protobuf/util/message_differencer.h>

using namespace schema_tests;
using namespace std::string_literals;
namespace pb = google::protobuf;

namespace {

const decode_options exactly{.style = json_style::exact};

struct fixture {
  std::string round_trip(const std::string& json) const {
    return shown(all->encode(json).and_then([&](const std::string& payload) { return all->decode(payload, exactly); }));
  }

  std::string decoded(const std::string& data) const { return shown(all->decode('\0' + data, exactly)); }

  schema_ptr all = protobuf_of(all_types);
};

/// Members of All and their values. `#` stands for a number, and `@` for another All.
const std::vector<std::pair<std::string, std::vector<std::string>>> member_choices{
    {"i32", {"0", "-#", "2147483647", "\"-2147483648\""}},
    {"i64", {"\"-9223372036854775808\"", "#"}},
    {"u32", {"4294967295", "#"}},
    {"u64", {"\"18446744073709551615\"", "0"}},
    {"s32", {"-2147483648", "#"}},
    {"s64", {"\"9223372036854775807\"", "-#"}},
    {"f32", {"4294967295", "0"}},
    {"f64", {"\"18446744073709551615\""}},
    {"sf32", {"-#"}},
    {"sf64", {"-#"}},
    {"real", {"#.25", "\"-Infinity\"", "1e-10", "0"}},
    {"wideReal", {"#.1", "1e300", "\"Infinity\""}},
    {"flag", {"true", "false"}},
    {"text", {"\"\"", R"("é\n\u0000\ud83d\ude00")"}},
    {"data", {"\"\"", "\"/+8=\"", "\"_-8\""}},
    {"color", {"\"RED\"", "\"NEGATIVE\"", "0", "77"}},
    {"maybe", {"0", "#", "null"}},
    {"next", {"@"}},
    {"packed", {"[]", "[0,-#,#]"}},
    {"unpacked", {"[0,#]"}},
    {"texts", {R"(["","#"])"}},
    {"children", {"[@,{},@]"}},
    {"by_name", {R"({"":@,"#":{}})"}},
    {"byNumber", {R"({"-#":"RED","0":"NONE"})"}},
    {"byFlag", {R"({"true":"","false":"AA=="})"}},
    {"right", {"@"}},
    {"at", {R"("0001-01-01T00:00:00Z")", R"("2024-02-29T23:59:59.#+02:00")"}},
    {"took", {R"("-0.#s")", R"("315576000000s")", R"("#.000000001s")"}},
    {"boxed", {"0", "\"#\""}},
    {"any",
     {R"({"@type":"type.googleapis.com/all.All","i32":#})", "{}",
      R"({"@type":"type.googleapis.com/google.protobuf.Duration","value":"#s"})"}},
    {"value", {"null", "#.5", R"([true,null,{"a":"b"},[]])"}},
    {"object", {"{}", R"({"a":{"b":[#]},"c":null})"}},
    {"mask", {R"("i32,next.wideReal")"}},
};

std::string random_json(random_source& random, int depth, bool has_maps = true) {
  std::string json;
  for (const auto& [key, values] : member_choices) {
    if (!random.one_in(3 + 8 * static_cast<std::uint64_t>(depth * depth))
        || (!has_maps && (key.starts_with("by") || key == "object" || key == "value")))
      continue;
    json += (json.empty() ? "\"" : ",\"") + key + "\":";
    const auto& pattern = values[random.below(values.size())];
    for (std::size_t i = 0; i < pattern.size(); ++i)
      json += pattern[i] == '#'                            ? std::to_string(1 + random.below(1'000'000))
              : pattern[i] == '@' && pattern[i + 1] != 't' ? random_json(random, depth + 1, has_maps)
                                                           : std::string(1, pattern[i]);
  }
  return "{" + json + "}";
}

} // namespace

CAF_TEST_FIXTURE_SCOPE(records, fixture)

CAF_TEST(both_directions_agree_with_libprotobuf) {
  pb::DynamicMessageFactory factory;
  const auto& prototype = *factory.GetPrototype(protobuf::file_of(*all).message_type(0));
  auto from_json = [&](const std::string& json) {
    std::unique_ptr<pb::Message> message{prototype.New()};
    CAF_REQUIRE_EQUAL(pb::util::JsonStringToMessage(json, message.get()).ToString(), "OK");
    return message;
  };
  for (std::uint64_t seed = 1; seed <= test::seeds_wanted(100); ++seed) {
    random_source random{seed};
    const auto json = random_json(random, 0);
    const auto expected = from_json(json);
    std::unique_ptr<pb::Message> ours{prototype.New()};
    CAF_REQUIRE(ours->ParseFromString(all->encode(json).value().substr(1)));
    CAF_CHECK_EQUAL(pb::util::MessageDifferencer::Equals(*ours, *expected) ? json : ours->DebugString(), json);
    // Two messages in a row are one merged message. A DynamicMessage would keep both entries of a map's key.
    const auto data = expected->SerializeAsString() + from_json(random_json(random, 0, false))->SerializeAsString();
    CAF_REQUIRE(expected->ParseFromString(data));
    const auto exact = decoded(data);
    CAF_CHECK_EQUAL(from_json(exact)->DebugString() == expected->DebugString() ? exact : expected->DebugString(),
                    exact);
    CAF_CHECK_EQUAL(round_trip(all->decode('\0' + data).value()), exact);
  }
}

CAF_TEST(plain_json_has_declared_names_zeros_and_numbers) {
  auto parsed = protobuf_of(proto3 + R"(message A { int64 order_id = 1; string note = 2; optional bool gift = 3;
    repeated int32 sizes = 4; A next = 5; map<int32, string> tags = 6; })");
  auto payload = parsed->encode(R"({"orderId":"9007199254740993"})").value();
  CAF_CHECK_EQUAL(shown(parsed->decode(payload)), R"({"order_id":9007199254740993,"note":"","sizes":[],"tags":{}})");
  CAF_CHECK_EQUAL(shown(parsed->decode(payload, exactly)), R"({"orderId":"9007199254740993"})");
}

CAF_TEST(message_indexes) {
  auto parsed = protobuf_of(proto3 + R"(package p; message A { int32 a = 1; }
    message B { map<int32, int32> m = 1; message C { int32 c = 1; } })");
  CAF_CHECK_EQUAL(shown(parsed->encode(R"({"a":1})")), "\0\x08\x01"s);
  CAF_CHECK_EQUAL(shown(parsed->encode("{}", "p.B")), "\x02\x02");
  CAF_CHECK_EQUAL(shown(parsed->encode(R"({"c":1})", "B.C")), "\x04\x02\x00\x08\x01"s);
  CAF_CHECK_EQUAL(shown(parsed->decode("\x04\x02\x02\x08\x01")), R"({"c":1})");
  CAF_CHECK_EQUAL(parsed->record_name("\x02\x00"s), "p.A");
  CAF_CHECK_EQUAL(parsed->record_name("\x04\x02\x00"s), "p.B.C"); // from a writer that does not count map entries
  CAF_CHECK_EQUAL(shown(parsed->decode("\x02\x04")), "invalid_record: the schema has no message with index 2");
  CAF_CHECK_EQUAL(shown(parsed->decode("\x04\x02\x01")), "invalid_record: p.B has no message with index -1");
  for (const auto* broken : {"", "\x01", "\x04\x02"})
    CHECK_CONTAINS(shown(parsed->decode(broken)), "the message indexes after the schema id are truncated");
  CAF_CHECK_EQUAL(shown(parsed->encode("{}", "X")),
                  R"(invalid_record: the schema has no message "X"; it has p.A, p.B)");
}

CAF_TEST(a_message_behind_a_map_is_not_taken_for_its_neighbour) {
  auto text = protobuf_of(proto3 + R"(message E { map<int32, int32> m = 1;
    message A { int32 a = 1; int32 x = 2; } message B { int32 b = 1; string y = 2; } })");
  const auto second = "\x04\x00\x02"s;
  CAF_CHECK_EQUAL(shown(text->decode(second + "\x10\x07")), R"({"a":0,"x":7})");
  CAF_CHECK_EQUAL(shown(text->decode(second + "\x12\x01z")), R"({"b":0,"y":"z"})");
  CHECK_CONTAINS(shown(text->decode(second + "\x08\x07")), "can mean E.A or E.B");
  CHECK_CONTAINS(shown(text->encode(R"({"b":7})", "E.B")), "declare nested messages before map fields");
  for (const auto& counted : {text->serialized(), text->identity()}) // 0.3.0 stored the first as the second
    CAF_CHECK_EQUAL(shown(protobuf_of(counted)->decode(second + "\x08\x07")), R"({"a":7,"x":0})");
  auto normalized = protobuf_of(text->normalized());
  CAF_CHECK_EQUAL(shown(normalized->decode(second + "\x08\x07")), R"({"b":7,"y":""})");
  CAF_CHECK_EQUAL(normalized->normalized(), normalized->text());
}

CAF_TEST(a_decimal_column_of_kafka_connect) {
  auto parsed = protobuf_of(proto3 + R"(package shop.public.orders; import "confluent/type/decimal.proto";
    message Envelope { Value after = 2; string op = 4; message Value { confluent.type.Decimal price = 1
      [(confluent.field_meta) = { params: [{ value: "10", key: "precision" }, { value: "2", key: "scale" }] }]; } })");
  const std::string json = R"({"after":{"price":{"value":"AJY=","precision":3,"scale":2}},"op":"c"})";
  CAF_CHECK_EQUAL(shown(protobuf_of(parsed->normalized())->decode(parsed->encode(json).value())), json);
}

CAF_TEST(a_reader_gives_its_names) {
  auto writer = protobuf_of(proto3 + "message A { int32 old = 1; int32 dropped = 2; }");
  auto reader = protobuf_of(proto3 + "message First {} message A { int64 renamed = 1; string added = 3; }");
  auto payload = writer->encode(R"({"old":-5,"dropped":6})").value();
  CAF_CHECK_EQUAL(shown(writer->decode(payload, {reader.get()})), R"({"renamed":-5,"added":""})");
  CHECK_CONTAINS(shown(writer->decode(payload, {all.get()})), "the reader lacks the message A");
}

CAF_TEST(proto2_groups_extensions_and_required_fields) {
  auto parsed =
      protobuf_of(proto2 + R"(message A { required int32 id = 1; repeated group Item = 2 { optional int32 n = 1; }
    extensions 9; } extend A { optional string note = 9; })");
  const std::string json = R"({"id":0,"item":[{"n":7},{}],"[note]":"x"})";
  CAF_CHECK_EQUAL(shown(parsed->encode(json)), "\0\x08\0\x13\x08\x07\x14\x13\x14\x4a\x01x"s);
  CAF_CHECK_EQUAL(shown(parsed->decode(parsed->encode(json).value())), json);
  CAF_CHECK_EQUAL(shown(parsed->encode("{}")), "invalid_record: A.id: the required field is missing");
  CAF_CHECK_EQUAL(shown(parsed->decode("\0"s)), "invalid_record: A.id: the required field is missing");
}

CAF_TEST(values_without_a_canonical_form_survive) {
  for (const auto* json :
       {R"({"any":{"@type":"x/not.Imported","@bytes":"CAE="}})", R"({"at":{"seconds":"-99999999999"}})",
        R"({"real":"NaN"})", R"({"mask":{"paths":["Upper"]}})"})
    CAF_CHECK_EQUAL(round_trip(json), json);
  CAF_CHECK_EQUAL(decoded("\xd2\x01\x01x\xda\x01\x02\x08\x01\xd2\x01\x01y"), R"({"left":"y"})");
  CAF_CHECK_EQUAL(decoded("\xc2\x01\x02\x10\x01\xc2\x01\x00"s), R"({"byNumber":{"0":"NONE"}})");
  CAF_CHECK_EQUAL(decoded("\xf8\x7f\x01\x0a\x01x"), "{}"); // an unknown field, and one of another wire type
}

CAF_TEST(errors_name_the_field) {
  const std::pair<const char*, const char*> cases[] = {
      {R"({"children":[{},{"i32":2147483648}]})", "all.All.children[1].i32: expected int32, found 2147483648"},
      {R"({"u64":-1})", "all.All.u64: expected uint64, found -1"},
      {R"({"i64":1.5})", "all.All.i64: expected int64, found 1.5"},
      {R"({"real":1e39})", "all.All.real: expected float, found 1e39"},
      {R"({"text":1})", "all.All.text: expected string, found 1"},
      {R"({"data":"!"})", R"(all.All.data: expected bytes in base64, found "!")"},
      {R"({"color":"BLUE"})", R"(all.All.color: expected one of NONE, RED, NEGATIVE, found "BLUE")"},
      {R"({"next":{"childern":[]}})", R"(all.All.next: all.All has no field "childern"; did you mean "children"?)"},
      {R"({"left":"","right":{}})", "all.All: only one of left and right can be set"},
      {R"({"wide_real":1,"wideReal":1})", "all.All: the field wide_real is given under both of its names"},
      {R"({"byNumber":{"x":0}})", R"(all.All.byNumber.x: expected sint32, found "x")"},
      {R"({"texts":[null]})", "all.All.texts[0]: expected string, found null"},
      {R"({"took":"1e99s"})", R"(all.All.took: expected a duration such as "1.5s", found "1e99s")"},
      {"[]", "all.All: expected an object, found an array"}};
  for (auto [json, message] : cases)
    CAF_CHECK_EQUAL(round_trip(json), "invalid_record: "s + message);
  CAF_CHECK_EQUAL(decoded("\x92\x01\x03\x72\x01\xff"), "invalid_record: all.All.next.text: the string is not UTF-8");
  CAF_CHECK_EQUAL(decoded("\x08\x01\x72\x05x"),
                  "invalid_record: all.All.text: the data is truncated or malformed at byte 2 of its message");
}

CAF_TEST(deep_and_huge_records_are_refused) {
  std::string data;
  for (int depth = 0; depth < 2'000; ++depth) {
    std::string head = "\x92\x01";
    protobuf::append_varint(head, data.size());
    data.insert(0, head);
  }
  CHECK_CONTAINS(decoded(data), "next: the record is nested more than 200 levels deep");
  CHECK_CONTAINS(decoded(repeated("\xfb\x7f", 100'000)), "truncated or malformed"); // groups in groups
  CHECK_CONTAINS(round_trip(repeated(R"({"next":)", 2'000)), "too_large");
  auto wordy = protobuf_of(proto3 + "message A { repeated A a = 1; bool " + repeated("x", 1'000) + " = 2; }");
  CHECK_CONTAINS(shown(wordy->decode('\0' + repeated("\x0a\x00"s, 70'000))), "more than 67108864 bytes as JSON");
}

CAF_TEST_FIXTURE_SCOPE_END()
