#define CAF_SUITE avro_records
#include "caf/test/unit_test.hpp"

#include "tests/unit/runtime/schema_formats/helpers.hpp"
#include "tests/unit/runtime/schema_formats/random_avro.hpp"

using namespace schema_tests;
using namespace std::string_literals;

namespace {

std::string through(std::string_view schema_text, std::string_view json, json_style style = json_style::plain) {
  auto type = avro_of(schema_text);
  return shown(
      type->encode(json).and_then([&](const std::string& data) { return type->decode(data, {.style = style}); }));
}

std::string logical(std::string_view base, std::string_view name, std::string_view rest = "") {
  return R"({"type":")" + std::string{base} + R"(","logicalType":")" + std::string{name} + '"' + std::string{rest}
         + '}';
}

const std::string linked_list = avro_record(R"({"name":"next","type":["null","R"]})");

} // namespace

CAF_TEST(the binary encoding follows the specification) {
  auto type = avro_of(avro_record(R"({"name":"a","type":"long"},{"name":"b","type":["null","string"]},
    {"name":"c","type":{"type":"array","items":"float"}})"));
  CAF_CHECK_EQUAL(shown(type->encode(R"({"c":[1.5],"a":-65,"b":"hi"})")), "\x81\x01\x02\x04hi\x02\0\0\xc0\x3f\0"s);
  CAF_CHECK_EQUAL(shown(type->decode("\x02\0\x01\x08\0\0\xc0\x3f\x02\0\0\0\x40\0"s)),
                  R"({"a":1,"b":null,"c":[1.5,2.0]})");
  CAF_CHECK_EQUAL(through(R"("double")", R"("-Infinity")"), R"("-Infinity")");
  CAF_CHECK_EQUAL(through(R"("long")", "-9223372036854775808"), "-9223372036854775808");
  CAF_CHECK_EQUAL(through(R"("string")", R"("\u001b\u009b\u202e")"), R"("\u001b\u009b\u202e")");
}

CAF_TEST(a string with the logical type uuid takes only a UUID) {
  auto parsed = avro_of(R"({"type":"string","logicalType":"uuid"})");
  CAF_CHECK(parsed->encode(R"("123e4567-e89b-12d3-a456-426614174000")").has_value());
  CHECK_CONTAINS(shown(parsed->encode(R"("order-17")")), "a UUID");
}

CAF_TEST(a type may be defined after its first use and again in the same way) {
  const std::string part = R"({"type":"fixed","name":"P","size":1})";
  auto with_types = [](const std::string& a, const std::string& b) {
    return text_of(avro_of(avro_record(R"({"name":"a","type":)" + a + R"(},{"name":"b","type":)" + b + "}")));
  };
  CAF_CHECK_EQUAL(with_types(part, part), with_types(part, R"("P")"));
  CAF_CHECK_EQUAL(with_types(R"("P")", part), with_types(part, R"("P")"));
  auto chain = numbered(R"({"type":"record","name":"T<","fields":[{"name":"next","type":"T@"}]})", 5'000);
  CHECK_CONTAINS(verdict(format::avro, '[' + chain + R"(,{"type":"fixed","name":"T5000","size":1}])"), "too_large");
}

CAF_TEST(a schema of only bytes has no length) {
  CAF_CHECK_EQUAL(shown(avro_of(R"("bytes")")->encode(R"("aÿ")")), "a\xff");
  CAF_CHECK_EQUAL(shown(avro_of(R"("bytes")")->decode("a\xff")), R"("aÿ")");
}

CAF_TEST(unions take plain and wrapped values) {
  auto scalars = R"(["null","float","int","long","double","bytes","string",{"type":"map","values":"int"}])";
  for (auto [given, exact] : {std::pair{"1", R"({"int":1})"},
                              {"4294967296", R"({"long":4294967296})"},
                              {"1.0", R"({"double":1.0})"},
                              {R"("x")", R"({"string":"x"})"},
                              {R"({"long":1})", R"({"long":1})"},
                              {R"({"map":1})", R"({"map":{"map":1}})"},
                              {"null", "null"}})
    CAF_CHECK_EQUAL(through(scalars, given, json_style::exact), exact);
  CAF_CHECK_EQUAL(through(scalars, R"({"long":1})"), "1");
  auto events = R"([{"type":"record","name":"shop.Paid","fields":[{"name":"id","type":"int"}]},
                    {"type":"record","name":"shop.Lost","fields":[{"name":"id","type":"int"},{"name":"why","type":["null","string"]}]}])";
  CAF_CHECK_EQUAL(through(events, R"({"id":1})"), R"({"shop.Paid":{"id":1}})");
  CAF_CHECK_EQUAL(through(events, R"({"id":1,"why":"x"})"), R"({"shop.Lost":{"id":1,"why":"x"}})");
  CAF_CHECK_EQUAL(through(events, R"({"Lost":{"id":1}})"), R"({"shop.Lost":{"id":1,"why":null}})");
  CAF_CHECK_EQUAL(through(events, R"({"Lost":{"id":"1"}})"), R"(invalid_record: $.id: expected int, found "1")");
}

CAF_TEST(logical types read and write as text) {
  auto money = logical("bytes", "decimal", R"(,"precision":30,"scale":2)");
  auto fixed_money = logical("fixed", "decimal", R"(,"name":"M","size":3,"precision":6,"scale":2)");
  for (const auto& [type, text] :
       {std::pair{logical("int", "date"), R"("1969-12-31")"},
        {logical("int", "time-millis"), R"("23:59:59.999")"},
        {logical("long", "timestamp-micros"), R"("1969-12-31T23:59:59.000001Z")"},
        {logical("long", "local-timestamp-nanos"), R"("2024-02-29T01:02:03.000000004")"},
        {logical("long", "timestamp-millis"), "9223372036854775807"},
        {money, R"("-1234567890123456789012345678.90")"},
        {fixed_money, R"("-1.28")"},
        {fixed_money, R"("0.00")"},
        {logical("bytes", "big-decimal"), R"("1.500")"},
        {logical("fixed", "uuid", R"(,"name":"U","size":16)"), R"("00112233-4455-6677-8899-aabbccddeeff")"},
        {logical("fixed", "duration", R"(,"name":"D","size":12)"),
         R"({"months":1,"days":2,"milliseconds":4294967295})"},
        {logical("int", "unheard-of"), "5"}})
    CAF_CHECK_EQUAL(through(type, text), text);
  auto instant = logical("long", "timestamp-millis");
  CAF_CHECK_EQUAL(through(instant, R"("1970-01-01T02:00:01.5+02:00")", json_style::numeric), "1500");
  CAF_CHECK_EQUAL(shown(avro_of(fixed_money)->encode("-1.28")), "\xff\xff\x80");
  for (const auto* wrong : {R"("2023-02-29T00:00:00Z")", R"("2024-01-01T00:00:00")", R"("2024-01-01T00:00:00.0001Z")"})
    CHECK_CONTAINS(through(instant, wrong), "expected a timestamp such as");
  for (const auto* wrong : {"1.234", "10000", R"("1,5")", "1e300", "true"})
    CHECK_CONTAINS(through(fixed_money, wrong),
                   "expected a decimal with at most 4 digits before the point and 2 after it");
}

CAF_TEST(a reader applies defaults aliases and promotions) {
  auto writer =
      avro_of(avro_record(R"({"name":"gone","type":{"type":"map","values":"string"}},{"name":"n","type":"int"},
    {"name":"e","type":{"type":"enum","name":"E","symbols":["A","B"]}},{"name":"u","type":["null","bytes"]})"));
  auto reader =
      avro_of(avro_record(R"({"name":"count","aliases":["n"],"type":["null","double"]},{"name":"u","type":"string"},
    {"name":"e","type":{"type":"enum","name":"E","symbols":["Z","A"],"default":"Z"}},
    {"name":"added","type":{"type":"bytes","logicalType":"decimal","precision":4,"scale":2},"default":"7"})"));
  auto read = [&](std::string_view json) {
    return shown(writer->decode(writer->encode(json).value(), {.reader = reader.get()}));
  };
  CAF_CHECK_EQUAL(read(R"({"gone":{"k":"v"},"n":3,"e":"B","u":"x"})"),
                  R"({"count":3.0,"e":"Z","u":"x","added":"0.55"})");
  CAF_CHECK_EQUAL(read(R"({"gone":{},"n":3,"e":"A"})"),
                  "invalid_record: R.u: the reader's string cannot read the writer's null");
}

CAF_TEST(a wrong document names the place) {
  auto type =
      avro_record(R"({"name":"amounts","type":["null",{"type":"array","items":"int"}]},{"name":"id","type":"string"})");
  CAF_CHECK_EQUAL(through(type, R"({"id":"a","amounts":[1,2147483648]})"),
                  "invalid_record: R.amounts[1]: expected int, found 2147483648");
  CAF_CHECK_EQUAL(through(type, R"({"id":"a","amounts":1})"),
                  "invalid_record: R.amounts: expected [null, array], found 1");
  CAF_CHECK_EQUAL(through(type, "{}"), "invalid_record: R.id: the field is missing and has no default");
  CHECK_CONTAINS(through(type, R"({"id":"a","amonts":[]})"),
                 R"(R.amonts: the record R has no such field; did you mean "amounts"?)");
  CHECK_CONTAINS(through(type, "{"), "invalid_record: invalid JSON at line 1");
  CHECK_CONTAINS(through(R"("float")", "1e39"), "expected float");
}

CAF_TEST(a wrong payload names the place) {
  auto type = avro_of(avro_record(R"({"name":"a","type":{"type":"array","items":["null","string"]}})"));
  CHECK_CONTAINS(shown(type->decode("\x04\0\x02\x7e"s)), "invalid_record: R.a[1]: the data is truncated");
  CHECK_CONTAINS(shown(type->decode("\x02\x02\x01"s)), "R.a[0]: the data is truncated or malformed");
  CHECK_CONTAINS(shown(type->decode("\x02\x04"s)), "R.a[0]: the index 2 is out of range for [null, string]");
  CHECK_CONTAINS(shown(type->decode("\x02\x02\x02\xff\0"s)), "R.a[0]: the string is not UTF-8");
  CHECK_CONTAINS(shown(type->decode("\0ab"s)), "R: 2 bytes follow the end of the record");
}

CAF_TEST(limits stop deep and expanding records) {
  CHECK_CONTAINS(shown(avro_of(linked_list)->decode(std::string(100'000, '\x02'))), "too_large: R.next.next");
  CHECK_CONTAINS(through(linked_list, repeated(R"({"next":)", 100'000)), "too_large: $.next.next");
  CHECK_CONTAINS(shown(avro_of(avro_record(R"({"name":"self","type":"R"})"))->decode("")),
                 "nested more than 200 levels");
  CHECK_CONTAINS(shown(avro_of(R"({"type":"array","items":"null"})")->decode("\xfe\xff\xff\xff\xff\x7f")),
                 "a block claims more than");
  auto empty = avro_of(R"({"type":"array","items":{"type":"record","name":"E","fields":[]}})");
  CHECK_CONTAINS(shown(empty->decode(repeated("\xfe\xff\x7f", 100))), "more than 4000000 values");
}

CAF_TEST(nested unions of similar records are searched once) {
  auto similar = R"({"type":"record","name":"A","fields":[{"name":"in","type":["null","A",
    {"type":"record","name":"B","fields":[{"name":"in","type":["null","A","B"]},{"name":"x","type":"string"}]}]},{"name":"x","type":"int"}]})";
  auto nested = [](std::string_view core) {
    return repeated(R"({"in":)", 61) + std::string{core} + repeated(R"(,"x":"b"})", 60) + R"(,"x":1})";
  };
  CAF_CHECK(avro_of(similar)->encode(nested("null")));
  CHECK_CONTAINS(through(similar, nested("5")), "too many steps");
}

CAF_TEST(random records round trip and compatible readers read them) {
  std::size_t read = 0;
  for (std::uint64_t seed = 1; seed <= 1500; ++seed) {
    random_source random{seed};
    auto [reader_text, writer_text] = random_avro_pair(random);
    auto reader = parse(format::avro, reader_text);
    auto writer = parse(format::avro, writer_text);
    auto json = reader && writer ? random_avro_record(random, writer_text) : std::nullopt;
    if (!json)
      continue;
    const auto& type = **writer;
    auto data = type.encode(*json);
    auto plain = data.and_then([&](const auto& bytes) { return type.decode(bytes); });
    if (!plain)
      CAF_FAIL("seed " << seed << ": " << shown(plain));
    CAF_REQUIRE_EQUAL(text_of(avro_of(type.text())), type.text());
    CAF_REQUIRE_EQUAL(avro_of(type.normalized())->normalized(), type.normalized());
    CAF_REQUIRE_EQUAL(avro_of(type.normalized())->identity(), type.identity());
    CAF_REQUIRE_EQUAL(shown(type.encode(type.decode(*data, {.style = json_style::exact}).value())), *data);
    CAF_REQUIRE(type.encode(*plain));
    if (!can_read(**reader, type).empty())
      continue;
    auto evolved = type.decode(*data, {reader->get(), json_style::exact}).and_then([&](const auto& text) {
      return (*reader)->encode(text);
    });
    // A reader's string can meet a writer's bytes that are no text.
    if (!evolved && !evolved.error().detail.ends_with("not UTF-8"))
      CAF_FAIL("seed " << seed << ": " << shown(evolved));
    ++read;
  }
  CAF_CHECK_GREATER(read, 400u);
}
