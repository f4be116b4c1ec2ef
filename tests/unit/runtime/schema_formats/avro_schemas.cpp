#define CAF_SUITE avro_schemas
#include "caf/test/unit_test.hpp"

#include "runtime/schema/limits.hpp"
#include "tests/unit/runtime/schema_formats/helpers.hpp"

using namespace schema_tests;

namespace {

std::string check(std::string_view text) { return verdict(format::avro, text); }

std::string reads(std::string_view reader, std::string_view writer) {
  return problems(avro_of(reader), avro_of(writer));
}

} // namespace

CAF_TEST(the stored text has one spelling) {
  CAF_CHECK_EQUAL(text_of(avro_of(R"({"type": "string"})")), R"("string")");
  CAF_CHECK_EQUAL(text_of(avro_of("\xEF\xBB\xBF/* note */\r\n\"int\"\r\n")), R"("int")");
  auto parsed =
      avro_of(R"({"z": 1, "fields": [{"default": 0.10, "type": {"type": "double"}, "name": "x", "order": "ascending"},
    {"name": "next", "type": ["null", "shop.R"]}], "a": 123456789012345678901234567890, "name": "shop.R", "type": "record"})");
  CAF_CHECK_EQUAL(
      parsed->text(),
      R"({"type":"record","name":"R","namespace":"shop","fields":[{"name":"x","type":"double","default":0.10},)"
      R"({"name":"next","type":["null","R"]}],"z":1,"a":123456789012345678901234567890})");
  CAF_CHECK_EQUAL(parsed->normalized(),
                  R"({"type":"record","name":"shop.R","fields":[{"name":"x","type":"double","default":0.10},)"
                  R"({"name":"next","type":["null","shop.R"]}],"a":123456789012345678901234567890,"z":1})");
  CAF_CHECK_EQUAL(parsed->record_name(), "shop.R");
}

CAF_TEST(identity ignores spelling but not defaults docs or properties) {
  auto identity = [](std::string_view rest) {
    return avro_of(avro_record(R"({"name":"x","type":"double")" + std::string{rest} + "}"))->identity();
  };
  CAF_CHECK_EQUAL(identity(R"(,"default":1e3,"a":1,"b":{"x":1,"y":2})"),
                  identity(R"(,"b":{"y":2,"x":1},"a":1,"default":1000.0)"));
  for (const auto* other :
       {R"(,"default":1)", R"(,"doc":"x")", R"(,"a":1)", R"(,"aliases":["y"])", R"(,"order":"ignore")"})
    CAF_CHECK_NOT_EQUAL(identity(other), identity(""));
}

CAF_TEST(references are transitive and stay names) {
  auto currency = avro_of(R"({"type":"enum","name":"money.Currency","symbols":["EUR","USD"]})");
  auto price = avro_of(R"({"type":"record","name":"money.Price","fields":[{"name":"in","type":"Currency"}]})",
                       {{"c", currency}});
  auto text = avro_record(R"({"name":"price","type":"money.Price"},{"name":"paid","type":"money.Currency"})");
  auto order = avro_of(text, {{"money.Price", price}});
  currency = price = nullptr;
  CAF_CHECK_EQUAL(order->text(), text);
  CAF_CHECK_EQUAL(shown(order->decode("\x02\x02")), R"({"price":{"in":"USD"},"paid":"USD"})");
  CAF_CHECK_EQUAL(check(text), R"(malformed: R.price: unknown type "money.Price"; define it, or add a reference)");
  auto events = avro_of(R"(["null","R"])", {{"R", order}});
  CAF_CHECK_EQUAL(events->record_name(), "");
  CAF_CHECK_EQUAL(events->record_name("\x02\x02\x02"), "R");
}

CAF_TEST(mistakes name their place) {
  CHECK_CONTAINS(check("{\n\"type\" \"int\"}"), "malformed: invalid JSON at line 2, column 12");
  CHECK_CONTAINS(check(""), "invalid JSON at line 1");
  CHECK_CONTAINS(check(std::string{"\"int\"\0x", 7}), "a zero byte");
  CHECK_CONTAINS(check(avro_record(R"({"name":"a","type":["null","strng"]})")),
                 R"(R.a[1]: unknown type "strng"; did you mean "string"?)");
  CHECK_CONTAINS(check(avro_record(R"({"name":"a","type":"array","items":"int"})")),
                 R"(R.a: the type "array" needs an object)");
  CHECK_CONTAINS(check(avro_record(R"({"name":"a"})")), R"(R.a: the field needs a "type")");
  CHECK_CONTAINS(check(avro_record(R"({"type":"int"})")), R"(R: field 1 needs a "name")");
  CHECK_CONTAINS(check(avro_record(R"({"name":"a","type":"int"},{"name":"a","type":"int"})")),
                 R"(the field "a" is defined twice)");
  CHECK_CONTAINS(check(avro_record(R"({"name":"a","type":)" + avro_record("") + "}")),
                 R"(R.a: the type "R" is defined twice)");
  CHECK_CONTAINS(check(R"(["int",{"type":"int","logicalType":"date"}])"), "the union contains int twice");
  CHECK_CONTAINS(check(R"([["int"]])"), "cannot directly contain another union");
  CHECK_CONTAINS(check(R"({"type":"enum","name":"E","symbols":["A"],"default":"B"})"),
                 R"(the default "B" is not a symbol)");
  CHECK_CONTAINS(check(R"({"type":"fixed","name":"F","size":-1})"), R"(needs a "size")");
  CHECK_CONTAINS(check(R"("\u001b[2J")"), R"(unknown type "\x1b[2J")");
}

CAF_TEST(invalid names and defaults parse but cannot be registered) {
  auto text = avro_record(R"({"name":"a","type":"string","default":null})");
  CAF_CHECK_EQUAL(shown(avro_of(text)->decode("\x02x")), R"({"a":"x"})");
  CAF_CHECK_EQUAL(check(text), "malformed: R.a: invalid default: expected string, found null");
  CHECK_CONTAINS(check(avro_of(avro_record(R"({"name":"a-b","type":"int"})"))->text()),
                 R"(R: the name "a-b" must start)");
  CAF_CHECK_EQUAL(
      check(avro_record(
          R"({"name":"größe","type":["null","int"],"default":3},{"name":"f","type":"float","default":"NaN"})")),
      "valid");
}

CAF_TEST(limits stop huge deep and expanding schemas) {
  CHECK_CONTAINS(check(std::string(limits::schema_bytes + 1, ' ')), "too_large: the schema has 8388609 bytes");
  CHECK_CONTAINS(check(repeated(R"({"type":"array","items":)", 100'000)), "too_large: $.items.items");
  CHECK_CONTAINS(check(avro_record(R"({"name":"self","type":"R","default":{}})")),
                 "too_large: R.self: invalid default.self.self");
  auto doubling =
      R"([{"type":"record","name":"T0","fields":[]},)"
      + numbered(
          R"({"type":"record","name":"T@","fields":[{"name":"a","type":"T<","default":{}},{"name":"b","type":"T<","default":{}}]})",
          60)
      + "]";
  CHECK_CONTAINS(check(doubling), "too many steps");
  CAF_CHECK_EQUAL(reads(doubling, doubling), "");
  CHECK_CONTAINS(check(R"({"type":"fixed","size":1,"name":")" + std::string(1000, 'n') + R"(.F","aliases":[)"
                       + numbered(R"("a@")", 9000) + "]}"),
                 "the full names in the schema have more than");
  auto chain = avro_of(R"("int")");
  for (std::size_t i = 0; i < limits::references; ++i)
    chain = avro_of(R"("int")", {{"next", chain}});
  CHECK_CONTAINS(verdict(format::avro, R"("int")", {{"next", chain}}), "refers to more than 1000 schemas");
}

CAF_TEST(incompatibilities name the field) {
  auto order = [](std::string_view fields) {
    return R"({"type":"record","name":"Order","fields":[{"name":"lines","type":["null",{"type":"array","items":)"
           + avro_record(fields) + "}]}]}";
  };
  auto old = order(R"({"name":"n","type":"long"})");
  CAF_CHECK_EQUAL(reads(order(R"({"name":"n","type":"int"},{"name":"m","type":"int"})"), old),
                  "READER_FIELD_MISSING_DEFAULT_VALUE Order.lines[].m; TYPE_MISMATCH Order.lines[].n");
  CAF_CHECK_EQUAL(
      reads(order(R"({"name":"count","aliases":["n"],"type":"double"},{"name":"m","type":"int","default":0})"), old),
      "");
  CAF_CHECK_EQUAL(reads(order(""), old), "");
  CAF_CHECK_EQUAL(reads(R"(["null","int"])", R"(["int","string"])"), "MISSING_UNION_BRANCH $");
  CAF_CHECK_EQUAL(reads(R"({"type":"fixed","name":"F","size":1})", R"({"type":"fixed","name":"F","size":2})"),
                  "FIXED_SIZE_MISMATCH F");
  CAF_CHECK_EQUAL(reads(R"({"type":"fixed","name":"G","size":1})", R"({"type":"fixed","name":"F","size":1})"),
                  "NAME_MISMATCH G");
  auto symbols = R"({"type":"enum","name":"E","symbols":["A","B"]})";
  CAF_CHECK_EQUAL(reads(R"({"type":"enum","name":"E","symbols":["A"]})", symbols), "MISSING_ENUM_SYMBOLS E");
  CAF_CHECK_EQUAL(reads(R"({"type":"enum","name":"x.E","symbols":["A"],"default":"A"})", symbols), "");
}

CAF_TEST(long chains and wide records compare without recursion) {
  auto chain = [](std::string_view leaf) {
    return R"({"type":"record","name":"R","fields":[{"name":"d","type":{"type":"record","name":"T0","fields":[{"name":"leaf","type":")"
           + std::string{leaf} + R"("}]}},)"
           + numbered(R"({"name":"d@","type":{"type":"record","name":"T@","fields":[{"name":"a","type":"T<"}]}})", 3000)
           + "]}";
  };
  auto reader = avro_of(R"("T3000")", {{"R", avro_of(chain("int"))}});
  auto writer = avro_of(R"("T3000")", {{"R", avro_of(chain("long"))}});
  CAF_CHECK_EQUAL(problems(writer, reader), "");
  CAF_CHECK_EQUAL(problems(reader, writer),
                  "TYPE_MISMATCH T3000" + repeated(".a", 10) + ".(...)" + repeated(".a", 9) + ".leaf");
  auto wide = avro_of(avro_record(numbered(R"({"name":"f@","type":"int"})", 3000)));
  CAF_CHECK_EQUAL(can_read(*wide, *avro_of(avro_record(""))).size(), limits::incompatibilities);
}

CAF_TEST(the last of a repeated key counts) {
  CAF_CHECK_EQUAL(text_of(avro_of(avro_record(R"({"name":"a","type":"int","name":"b"})"))),
                  avro_record(R"({"name":"b","type":"int"})"));
}
