#define CAF_SUITE levels
#include "caf/test/unit_test.hpp"

#include "runtime/schema/compatibility.hpp"
#include "runtime/schema/framing.hpp"
#include "tests/unit/runtime/schema_formats/helpers.hpp"

using namespace schema_tests;
using namespace std::string_literals;

CAF_TEST(each level checks its direction and its versions) {
  auto allowed = [](std::string_view first, std::string_view latest, std::string_view candidate) {
    std::vector<schema_version> earlier{{1, avro_of(first)}, {4, avro_of(latest)}};
    std::string levels;
    for (const auto* level :
         {"none", "backward", "backward_transitive", "forward", "forward_transitive", "full", "full_transitive"})
      if (check_compatibility(parse_compatibility(level).value(), *avro_of(candidate), earlier).empty())
        levels += level + " "s;
    return levels;
  };
  CAF_CHECK_EQUAL(allowed(R"("int")", R"("int")", R"("long")"), "none backward backward_transitive ");
  CAF_CHECK_EQUAL(allowed(R"("long")", R"("long")", R"("int")"), "none forward forward_transitive ");
  CAF_CHECK_EQUAL(allowed(R"("int")", R"("long")", R"("long")"), "none backward backward_transitive forward full ");
  CAF_CHECK_EQUAL(allowed(R"("null")", R"("int")", R"("int")"), "none backward forward full ");
  CAF_CHECK(!parse_compatibility("sideways"));
  CAF_CHECK(check_compatibility(compatibility::full, *avro_of(R"("int")"), {}).empty());
}

CAF_TEST(a message names the version and the field) {
  std::vector<schema_version> earlier{{3, avro_of(avro_record(""))}};
  auto messages =
      check_compatibility(compatibility::full, *avro_of(avro_record(R"({"name":"a","type":"int"})")), earlier);
  CAF_REQUIRE_EQUAL(messages.size(), 1u);
  CAF_CHECK_EQUAL(messages[0],
                  "the new schema cannot read data of version 3: R.a: the reader's field has no default, and the "
                  "writer lacks it (READER_FIELD_MISSING_DEFAULT_VALUE)");
}

CAF_TEST(ids and guids are framed as by Confluent) {
  auto data = frame(258, "x");
  CAF_CHECK_EQUAL(data, "\0\0\0\x01\x02x"s);
  CAF_CHECK(unframe(data).value().id == 258);
  CAF_CHECK(unframe(data).value().payload == "x");
  CAF_CHECK(!unframe("\0\0\0\0"s) && !unframe("\x01\0\0\0\0"s));
  auto header = "\x01" + parse_guid("00112233-4455-6677-8899-AABBCCDDEEFF").value() + "r";
  CAF_CHECK_EQUAL(guid_text(unframe_guid(header).value().guid), "00112233-4455-6677-8899-aabbccddeeff");
  CAF_CHECK(unframe_guid(header).value().rest == "r");
  CAF_CHECK(!unframe_guid(header.substr(0, 16)) && !parse_guid("00112233x4455-6677-8899-aabbccddeeff"));
}
