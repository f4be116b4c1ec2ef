#define CAF_SUITE json_evolution
#include "caf/test/unit_test.hpp"

#include "runtime/base/random.hpp"
#include "tests/unit/runtime/schema_formats/helpers.hpp"

using namespace schema_tests;

namespace {

std::string reads(std::string_view reader, std::string_view writer) {
  return problems(json_schema_of(reader), json_schema_of(writer));
}

std::string closed(std::string_view properties, std::string_view rest = "") {
  return R"({"type":"object","additionalProperties":false,"properties":{)" + std::string{properties} + '}'
         + std::string{rest} + '}';
}

/// Keywords in which `%` stands for a subschema. There is no `default`, and the alternatives of `oneOf` exclude each
/// other, since those two are where the rules allow more than inclusion.
const std::vector<std::vector<std::string_view>> keyword_forms{
    {R"("type":"object")", R"("type":"integer")", R"("type":["number","string"])",
     R"("type":["array","null","object"])"},
    {R"("enum":[1,"a",null])", R"("enum":[1,2.5,"a",null,{}])"},
    {R"("minimum":1)", R"("minimum":2)", R"("exclusiveMinimum":1)"},
    {R"("multipleOf":2)", R"("multipleOf":0.5)"},
    {R"("maxLength":1)", R"("minLength":1)", R"("pattern":"^a")"},
    {R"("items":%)", R"("prefixItems":[%])", R"("prefixItems":[%],"items":%)", R"("contains":%)",
     R"("contains":%,"maxContains":1)"},
    {R"("maxItems":1)", R"("uniqueItems":true)", R"("unevaluatedItems":%)"},
    {R"("properties":{"a":%})", R"("properties":{"a":%,"b":%})",
     R"("properties":{"b":%},"patternProperties":{"^a":%})"},
    {R"("additionalProperties":false)", R"("additionalProperties":%)", R"("unevaluatedProperties":false)"},
    {R"("required":["a"])", R"("dependentRequired":{"a":["b"]})", R"("dependentSchemas":{"b":%})",
     R"("propertyNames":%)"},
    {R"("allOf":[%,%])", R"("anyOf":[%,%])", R"("oneOf":[{"type":"null"},{"type":"object","allOf":[%]}])"},
    {R"("not":%)", R"("if":%,"then":%)", R"("if":%,"then":%,"else":%)"},
};

/// One seed gives one schema. `changes` replaces a few of its parts.
std::string random_schema(std::uint64_t seed, random_source* changes, int depth) {
  random_source random{seed};
  if (depth == 0)
    return std::array{
        "true", "false", R"({"type":"integer"})",
        R"({"type":["string","integer"]})"}[(changes && changes->one_in(12) ? *changes : random).below(4)];
  std::string members;
  for (const auto& forms : keyword_forms) {
    random_source own{random.next()};
    if (changes && changes->one_in(40))
      own = random_source{changes->next()};
    if (!own.one_in(5))
      continue;
    members += members.empty() ? "" : ",";
    for (auto c : forms[own.below(forms.size())])
      members += c == '%' ? random_schema(own.next(), changes, depth - 1) : std::string(1, c);
  }
  return '{' + members + '}';
}

std::string random_document(random_source& random, int depth) {
  auto shape = depth == 0 ? 0 : random.below(3);
  if (shape == 0)
    return std::array{"null", "true", "0", "1", "2", "2.5", R"("")", R"("a")", R"("bc")"}[random.below(9)];
  std::string items;
  for (const std::string key : {R"("a":)", R"("b":)", R"("ac":)"})
    if (random.one_in(2))
      items += (items.empty() ? "" : ",") + (shape == 1 ? key : "") + random_document(random, depth - 1);
  return shape == 1 ? '{' + items + '}' : '[' + items + ']';
}

} // namespace

CAF_TEST(a reader may loosen but not tighten) {
  struct {
    const char *loose, *tight, *problem;
  } cases[]{
      {R"({"type":"number"})", R"({"type":"integer"})", "TYPE_NARROWED $"},
      {R"({"enum":["a","b"]})", R"({"const":"a"})", "ENUM_NARROWED $"},
      {R"({"type":"string","maxLength":1})", R"({"enum":["a"]})", "ENUM_ADDED $"},
      {R"({"minimum":1})", R"({"exclusiveMinimum":1})", "MINIMUM_INCREASED $"},
      {R"({"multipleOf":0.1})", R"({"multipleOf":0.3})", "MULTIPLE_OF_CHANGED $"},
      {R"({"items":{"maxLength":9}})", R"({"items":{"maxLength":8}})", "MAX_LENGTH_DECREASED $[]"},
      {"{}", R"({"pattern":"a"})", "PATTERN_ADDED $"},
      {"{}", R"({"required":["a"]})", "REQUIRED_PROPERTY_ADDED $.a"},
      {"{}", R"({"additionalProperties":false})", "ADDITIONAL_PROPERTIES_REMOVED $"},
      {"{}", R"({"properties":{"a":{"type":"string"}}})", "PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL $.a"},
      {R"({"not":{"const":1}})", R"({"not":{"enum":[1,2]}})", "ENUM_NARROWED $.(not)"},
      {R"({"oneOf":[{"type":"null"},{"type":"string"}]})", R"({"type":"string"})", "TYPE_NARROWED $"},
      {R"({"type":["string","array"]})", R"({"anyOf":[{"type":"string"}]})", "SUM_TYPE_NARROWED $"},
      {R"({"allOf":[{"minimum":1}]})", R"({"allOf":[{"maximum":5},{"minimum":1}]})", "MAXIMUM_DECREASED $"},
  };
  for (const auto& one : cases) {
    CAF_CHECK_EQUAL(reads(one.loose, one.tight), "");
    CAF_CHECK_EQUAL(reads(one.tight, one.loose), one.problem);
  }
}

CAF_TEST(a closed object may gain properties but not lose them) {
  auto both = R"("a":{"type":"string"},"b":{"type":"integer"})";
  auto old = closed(R"("a":{"type":"string"})");
  CAF_CHECK_EQUAL(reads(closed(both), old), "");
  CAF_CHECK_EQUAL(reads(old, closed(both)), "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL $.b");
  CAF_CHECK_EQUAL(reads(closed(both, R"(,"required":["b"])"), old), "REQUIRED_PROPERTY_ADDED $.b");
  CAF_CHECK_EQUAL(reads(closed(R"("a":{},"b":{"default":1})", R"(,"required":["b"])"), old), "");
  CAF_CHECK_EQUAL(reads(R"({"properties":{"a":{"description":"anything"}}})", "{}"), "");
  auto derived = [](std::string_view properties) {
    return R"({"allOf":[{"properties":{"id":{}}}],"unevaluatedProperties":false,"properties":{)"
           + std::string{properties} + "}}";
  };
  CAF_CHECK_EQUAL(reads(derived(both), derived("")), "");
  CHECK_CONTAINS(reads(derived(""), derived(both)), "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL $.a");
}

CAF_TEST(equal meanings in other shapes are compatible) {
  for (auto [one, other] :
       {std::pair{R"({"type":["null","string"]})", R"({"oneOf":[{"type":"string"},{"type":"null"}]})"},
        {R"({"enum":[1,2]})", R"({"oneOf":[{"const":2},{"const":1}]})"},
        {R"({"items":{"type":"string"}})", R"({"items":{"$ref":"#/$defs/s"},"$defs":{"s":{"type":"string"}}})"},
        {R"({"type":"array","items":{"$ref":"#"}})",
         R"({"type":"array","items":{"type":"array","items":{"$ref":"#"}}})"}}) {
    CAF_CHECK_EQUAL(reads(one, other), "");
    CAF_CHECK_EQUAL(reads(other, one), "");
  }
}

CAF_TEST(a change inside one alternative or a reference is named) {
  auto events = [](std::string_view amount) {
    auto paid = json_schema_of(closed(R"("kind":{"const":"paid"},"amount":{"type":")" + std::string{amount} + R"("})"));
    return json_schema_of(R"({"oneOf":[)" + numbered(closed(R"("kind":{"const":@},"amount":{})"), 100)
                              + R"(,{"$ref":"paid.json"}]})",
                          {{"paid.json", paid}});
  };
  CAF_CHECK_EQUAL(problems(events("number"), events("integer")), "");
  CAF_CHECK_EQUAL(problems(events("string"), events("integer")), "TYPE_CHANGED $.amount");
}

CAF_TEST(long lists of constants stay within the step limits) {
  auto codes = [](std::size_t count) {
    return json_schema_of(R"({"items":{"oneOf":[)" + numbered(R"({"const":"c@"})", count) + "]}}");
  };
  CAF_CHECK_EQUAL(problems(codes(1501), codes(1500)), "");
  CAF_CHECK_EQUAL(problems(codes(9), codes(10)), "SUM_TYPE_NARROWED $[]");
  CAF_CHECK_EQUAL(shown(codes(500)->encode('[' + numbered(R"("c@")", 501) + ']')),
                  R"(invalid_record: $[500]: "c501" matches no alternative)");
}

CAF_TEST(a compatible reader accepts what a random writer accepts) {
  constexpr std::uint64_t seeds = 600;
  std::size_t checked = 0;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    random_source random{~seed};
    auto depth = 1 + static_cast<int>(seed % 3);
    auto writer = json_schema_of(random_schema(seed, nullptr, depth));
    auto reader = json_schema_of(random_schema(seed, &random, depth));
    if (auto own = reads(writer->text(), writer->text()); !own.empty())
      CAF_FAIL("seed " << seed << ": " << own << " against itself: " << writer->text());
    for (auto direction = 0; direction < 2 && reader->text() != writer->text();
         ++direction, std::swap(reader, writer)) {
      for (auto documents = can_read(*reader, *writer).empty() ? 60 : 0; documents > 0; --documents) {
        auto json = random_document(random, 2);
        if (!writer->encode(json))
          continue;
        ++checked;
        if (!reader->encode(json))
          CAF_FAIL("seed " << seed << ": " << reader->text() << " refuses " << json << " of " << writer->text());
      }
    }
  }
  CAF_CHECK_GREATER(checked, 5 * seeds);
}

CAF_TEST(a pattern that cannot be checked is compared with itself) {
  auto with = [](const std::string& type) {
    return R"({"properties":{"id":{"type":"integer"}},"patternProperties":{"^(?!id$).+$":{"type":")" + type + "\"}}";
  };
  CAF_CHECK_EQUAL(reads(with("string") + R"(,"description":"edited"})", with("string") + '}'), "");
  CAF_CHECK_NOT_EQUAL(reads(with("string") + '}', with("null") + '}'), "");
}
