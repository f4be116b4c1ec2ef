#define CAF_SUITE json_documents
#include "caf/test/unit_test.hpp"

#include "tests/unit/runtime/schema_formats/helpers.hpp"

using namespace schema_tests;

namespace {

std::string check(std::string_view text) { return verdict(format::json, text); }

std::string validated(std::string_view schema_text, std::string_view json) {
  auto outcome = json_schema_of(schema_text)->encode(json);
  return outcome ? "valid" : outcome.error().detail;
}

} // namespace

CAF_TEST(the stored text loses only its spaces) {
  auto parsed = json_schema_of("{ \"type\": \"number\",\r\n \"title\": \"Price\", \"maximum\": 1.50 }");
  CAF_CHECK_EQUAL(parsed->text(), R"({"type":"number","title":"Price","maximum":1.50})");
  CAF_CHECK_EQUAL(parsed->normalized(), R"({"maximum":1.50,"title":"Price","type":"number"})");
  CAF_CHECK_EQUAL(parsed->identity(),
                  json_schema_of(R"({"title":"Price","maximum":15e-1,"type":"number"})")->identity());
  CAF_CHECK_EQUAL(parsed->record_name(), "Price");
  CAF_CHECK_EQUAL(shown(parsed->decode(" 1.10 ")), "1.10");
}

CAF_TEST(mistakes name their place) {
  CHECK_CONTAINS(check(R"({"properties":{"a":{"type":"text"}}})"),
                 "malformed: #/properties/a/type: expected object, array");
  CHECK_CONTAINS(check(R"({"items":[{},3]})"), "#/items/1: expected a schema, found 3");
  CHECK_CONTAINS(check(R"({"required":true})"), "#/required: expected an array of property names");
  CHECK_CONTAINS(check(R"({"minLength":-1})"), "#/minLength: expected an integer that is not negative");
  CHECK_CONTAINS(check(R"({"multipleOf":0})"), "#/multipleOf: expected a positive number");
  CHECK_CONTAINS(check(R"({"not":{"pattern":"(a"}})"), R"(#/not: the pattern "(a" is invalid)");
  CHECK_CONTAINS(check(R"({"$ref":"#/$defs/gone"})"), R"(#/$ref: "#/$defs/gone" points to nothing)");
  CHECK_CONTAINS(check(R"({"items":{"$ref":"https://example.invalid/a.json"}})"),
                 R"(#/items/$ref: no reference is named "https://example.invalid/a.json"; schemas are never fetched)");
  CHECK_CONTAINS(verdict(format::json, "{}", {{"a", avro_of(R"("int")")}}),
                 R"(the reference "a" is of type AVRO, not JSON)");
  CAF_CHECK_EQUAL(problems(json_schema_of("{}"), avro_of(R"("int")")), "SCHEMA_TYPE_CHANGED ");
}

CAF_TEST(references resolve by name and id and pointer and anchor) {
  auto units = json_schema_of(R"({"$id":"urn:units","$defs":{"a/b":{"$anchor":"count","type":"integer"}}})");
  auto line = json_schema_of(R"({"components":{"n":{"$ref":"units.json#/$defs/a~1b"}}})", {{"units.json", units}});
  auto order = json_schema_of(R"({"$id":"https://example.invalid/shop/order.json","properties":{
    "a":{"$ref":"../line.json#/components/n"},"b":{"$ref":"urn:units#count"},"next":{"$ref":"order.json"}}})",
                              {{"https://example.invalid/line.json", line}});
  units = line = nullptr;
  CAF_CHECK_EQUAL(shown(order->encode(R"({"a":1,"b":2.0})")), R"({"a":1,"b":2.0})");
  CAF_CHECK_EQUAL(shown(order->encode(R"({"next":{"a":"1"}})")),
                  R"(invalid_record: $.next.a: expected integer, found "1")");
  CAF_CHECK_EQUAL(shown(order->encode(R"({"b":0.5})")), "invalid_record: $.b: expected integer, found 0.5");
}

CAF_TEST(each keyword accepts and refuses) {
  struct {
    const char *schema, *good, *bad, *message;
  } cases[]{
      {R"({"type":["string","null"]})", "null", "1", "$: expected string or null, found 1"},
      {R"({"enum":[1,{"a":1,"b":2}]})", R"({"b":2.0,"a":1})", "true", "expected one of 1, {"},
      {R"({"maximum":9007199254740992})", "9007199254740992", "9007199254740993", "expected at most"},
      {R"({"minimum":1,"exclusiveMinimum":true})", "1.01", "1", "expected more than 1"},
      {R"({"exclusiveMaximum":-1})", "-1.5", "-1", "expected less than -1"},
      {R"({"multipleOf":0.01})", "19.99", "19.999", "expected a multiple of 0.01"},
      {R"({"maxLength":1})", R"("🎭")", R"("ab")", "expected at most 1 characters, found 2"},
      {R"({"pattern":"^\\u00e9\\s(?<n>\\d)\\d"})", R"("é 12")", R"("e 1")", "expected a match of"},
      {R"({"prefixItems":[{}],"items":false})", "[1]", "[1,2]", "$[1]: the schema does not allow this item"},
      {R"({"items":[{}],"additionalItems":{"type":"null"}})", "[1,null]", "[1,2]", "$[1]: expected null"},
      {R"({"uniqueItems":true})", R"([1,"1"])", "[1,1.0]", "$[1]: the item is not unique"},
      {R"({"contains":{"const":1},"maxContains":1})", "[1,2]", "[1,1]", "expected at most 1 items that match"},
      {R"({"required":["a"]})", R"({"a":null})", "{}", "$.a: the required property is missing"},
      {R"({"patternProperties":{"^x":{}},"additionalProperties":false})", R"({"x1":1})", R"({"y":1})",
       "$.y: the schema does not allow"},
      {R"({"propertyNames":{"minLength":2}})", R"({"ab":1})", R"({"a":1})", "$.a: expected at least 2"},
      {R"({"dependencies":{"a":["b"],"b":{"maxProperties":2}}})", R"({"a":1,"b":1})", R"({"a":1})",
       R"($.b: the property is missing, and "a")"},
      {R"({"anyOf":[{"type":"null"},{"items":{"type":"null"}}]})", "null", "[1]", "$[0]: expected null"},
      {R"({"oneOf":[{"minimum":1},{"maximum":2}]})", "3", "1", "more than one alternative"},
      {R"({"oneOf":[{"required":["x"]},{"properties":{"k":{"const":1},"v":false}}]})", "{}", R"({"k":1,"v":1})",
       "the closest fails at @.v"},
      {R"({"not":{"type":"null"}})", "1", "null", "matches the schema under"},
      {R"({"if":{"minimum":0},"then":{"multipleOf":2},"else":false})", "2", "3", "a multiple of 2"},
      {R"({"allOf":[{"properties":{"a":{}}}],"unevaluatedProperties":false})", R"({"a":1})", R"({"b":1})",
       "$.b: the schema does not allow"},
      {R"({"$id":"a","$dynamicAnchor":"n","$ref":"b","maxItems":1,"$defs":{"b":{"$id":"b","$dynamicAnchor":"n","items":{"$dynamicRef":"#n"}}}})",
       "[[1]]", "[[1,2]]", "$[0]: expected at most 1 items"},
      {R"({"$schema":"http://json-schema.org/draft-07/schema#","$ref":"#/definitions/a","minimum":5,"definitions":{"a":{"minimum":1}}})",
       "1", "0", "expected at least 1"},
  };
  for (const auto& one : cases) {
    CAF_CHECK_EQUAL(validated(one.schema, one.good), "valid");
    CHECK_CONTAINS(validated(one.schema, one.bad), one.message);
  }
}

CAF_TEST(a pattern with lookahead is allowed and not checked) {
  auto text = R"({"pattern":"^(?!x).*"})";
  CAF_CHECK_EQUAL(check(text), "valid");
  CAF_CHECK_EQUAL(validated(text, R"("x")"), "valid");
}

CAF_TEST(a reader adds its defaults) {
  auto writer = json_schema_of("{}");
  auto reader = json_schema_of(
      R"({"required":["tier"],"properties":{"tier":{"default":"free"},"odd":{"type":"string","default":null},
    "lines":{"oneOf":[{"type":"null"},{"items":{"required":["n"],"properties":{"n":{"$ref":"#/$defs/n"}}},"type":"array"}]}},
    "$defs":{"n":{"type":"integer","default":1}}})");
  CAF_CHECK_EQUAL(shown(writer->decode(R"({"lines":[{},{"n":2}]})", {.reader = reader.get()})),
                  R"({"lines":[{"n":1},{"n":2}],"tier":"free"})");
  CHECK_CONTAINS(shown(writer->decode(R"({"odd":1})", {.reader = reader.get()})), "$.odd: expected string");
}

CAF_TEST(limits stop cyclic deep and expanding schemas) {
  CHECK_CONTAINS(check(R"({"$ref":"#"})"), "#: the references form a cycle");
  CHECK_CONTAINS(check(R"({"$defs":{"a":{"not":{"$ref":"#/$defs/b"}},"b":{"anyOf":[{"$ref":"#/$defs/a"}]}}})"),
                 "#/$defs/b/anyOf/0: the references form a cycle");
  CHECK_CONTAINS(check(repeated(R"({"not":)", 100'000)), "too_large: $.not.not");
  CHECK_CONTAINS(check(R"({"allOf":[)" + numbered(R"({"pattern":"@"})", 1001) + "]}"),
                 "too_large: #/allOf/1000/pattern");
  auto chained = [](std::string_view link, std::size_t count) {
    return R"({"$ref":"#/$defs/)" + std::to_string(count) + R"(","$defs":{"0":{"type":"null"},)" + numbered(link, count)
           + "}}";
  };
  auto doubling = chained(R"("@":{"allOf":[{"$ref":"#/$defs/<"},{"$ref":"#/$defs/<"}]})", 60);
  CHECK_CONTAINS(validated(doubling, "null"), "too many steps");
  CAF_CHECK_EQUAL(problems(json_schema_of(doubling), json_schema_of(R"({"const":null})")), "TOO_COMPLEX $");
  auto long_chain = chained(R"("@":{"$ref":"#/$defs/<"})", 5000);
  CHECK_CONTAINS(validated(long_chain, "null"), "more than 1000 nested subschemas");
  CAF_CHECK_EQUAL(problems(json_schema_of(long_chain), json_schema_of(R"({"type":"null"})")), "");
  CAF_CHECK_EQUAL(validated(R"({"items":{"$ref":"#"}})", repeated("[", 200) + repeated("]", 200)), "valid");
}

CAF_TEST(the last of a repeated key counts in a schema but not in a record) {
  CAF_CHECK_EQUAL(text_of(json_schema_of(R"({"type":"string","type":"object"})")), R"({"type":"object"})");
  CHECK_CONTAINS(validated("{}", R"({"a":1,"a":2})"), R"(the key "a" appears twice)");
}

CAF_TEST(a keyword that is not checked is neither true nor false) {
  for (const std::string unknown :
       {R"({"format":"uri"})", R"x({"pattern":"(?=a)"})x", R"({"contentEncoding":"base64"})",
        R"({"$ref":"http://json-schema.org/draft-07/schema#"})"}) {
    auto outcome = [&](std::string schema_text, std::string_view json = R"("x")") {
      for (auto at = schema_text.find('@'); at != schema_text.npos; at = schema_text.find('@'))
        schema_text.replace(at, 1, unknown);
      return validated(schema_text, json);
    };
    for (const auto* schema_text :
         {R"({"oneOf":[@,{"const":"x"}]})", R"({"oneOf":[@,@]})", R"({"not":@})", R"({"not":{"not":@}})",
          R"({"not":{"anyOf":[@,false]}})", R"({"not":{"oneOf":[@,true]}})", R"({"if":@,"then":false})",
          R"({"if":@,"else":false})", R"({"not":{"if":@,"then":false}})"})
      CAF_CHECK_EQUAL(outcome(schema_text), "valid");
    for (const auto* schema_text :
         {R"({"oneOf":[@,true,true]})", R"({"not":{"anyOf":[@,true]}})", R"({"allOf":[@,false]})",
          R"({"if":@,"then":false,"else":false})", R"({"not":{"if":@}})"})
      CAF_CHECK_NOT_EQUAL(outcome(schema_text), "valid");
    CAF_CHECK_EQUAL(outcome(R"({"contains":@,"maxContains":1})", R"(["x","y"])"), "valid");
    CAF_CHECK_NOT_EQUAL(outcome(R"({"contains":@,"minContains":3})", R"(["x","y"])"), "valid");
  }
  CAF_CHECK_NOT_EQUAL(validated(R"({"not":{"format":"uri"}})", "1"), "valid");
}
