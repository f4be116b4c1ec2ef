#define CAF_SUITE cached_schemas
#include "caf/test/unit_test.hpp"

#include "runtime/schema/framing.hpp"
#include "tests/unit/runtime/schema_client/scripted_registry.hpp"

using namespace client_tests;
using namespace std::string_literals;

namespace {

nlohmann::json stored(std::int32_t id, const std::string& declarations, const std::vector<std::string>& imports = {}) {
  nlohmann::json body{{"id", id}, {"schemaType", "PROTOBUF"}};
  std::string text = "syntax = 'proto3';";
  for (const auto& path : imports) {
    text += "import '" + path + "';";
    body["references"].push_back({{"name", path}, {"subject", path}, {"version", 1}});
  }
  body["schema"] = text + declarations;
  return body;
}

std::string first_version(const std::string& subject) { return "/subjects/" + subject + "/versions/1?deleted=true"; }

const std::string counter = "message A { int32 n = 1; }";

} // namespace

CAF_TEST_FIXTURE_SCOPE(caching, scripted_registry)

CAF_TEST(each_reference_is_fetched_once) {
  serve(first_version("base"), stored(1, counter));
  serve(first_version("left"), stored(2, "message L { A a = 1; }", {"base"}));
  serve("/schemas/ids/3", stored(3, "message T { L l = 1; A a = 2; }", {"left", "base"}));
  const schema_cache schemas{client()};
  const std::string json = R"({"l":{"a":{"n":5}}})";
  auto record = schemas.by_id(3).value()->encode(json).value();
  CAF_CHECK(record.starts_with("\0\0\0\0\3\0"s));
  clock->advance_ms(1'000'000);
  CAF_CHECK_EQUAL(schemas.decode(record).value().json, json);
  CAF_CHECK_EQUAL(requests.size(), 3U);
}

CAF_TEST(a_header_can_name_the_schema) {
  const auto two = stored(1, "message First {}" + counter);
  serve("/schemas/guids/" + schema::guid_text(std::string(16, 'g')), two);
  serve("/schemas/ids/1", two);
  const schema_cache schemas{client()};
  CAF_CHECK_EQUAL(schemas.decode("\x08\x07", "\1" + std::string(16, 'g') + "\2\2").value().json, R"({"n":7})");
  CAF_CHECK_EQUAL(schemas.decode("\x08\x07", schema::frame(1, "\2\2")).value().json, R"({"n":7})");
  CAF_CHECK(error_of(schemas.decode("plain")).starts_with("invalid_record: it does not start with byte 0"));
  CAF_CHECK(error_of(schemas.decode(schema::frame(1, "\2\2\x08"))).starts_with("invalid_record: schema id 1: A.n: "));
}

CAF_TEST(failures_are_remembered_briefly) {
  const schema_cache schemas{client()};
  for (int i = 0; i < 3; ++i)
    CAF_CHECK_EQUAL(error_of(schemas.by_id(1)), "not_found: schema id 1: Not found");
  CAF_CHECK_EQUAL(requests.size(), 1U);
  serve("/schemas/ids/1", stored(1, counter));
  clock->advance_ms(1'000);
  CAF_CHECK(schemas.by_id(1).has_value());
  states["a"] = health::silent;
  for (std::int32_t id = 2; id < 100; ++id)
    CAF_CHECK(schemas.by_id(id).error().is_transient());
  CAF_CHECK_EQUAL(now_ms(), 10'000);
  CAF_CHECK(schemas.by_id(1).has_value());
}

CAF_TEST(the_latest_version_expires_unless_the_registry_is_down) {
  const schema_cache schemas{client()};
  serve("/subjects/s/versions/latest", stored(1, counter));
  CAF_CHECK_EQUAL(schemas.version("s").value()->id, 1);
  serve("/subjects/s/versions/latest", stored(2, counter));
  CAF_CHECK_EQUAL(schemas.version("s").value()->id, 1);
  clock->advance_ms(60'000);
  states["a"] = health::refusing;
  CAF_CHECK_EQUAL(schemas.version("s").value()->id, 1);
  clock->advance_ms(60'000);
  states["a"] = health::up;
  CAF_CHECK_EQUAL(schemas.version("s").value()->id, 2);
}

CAF_TEST(the_least_recently_used_entry_is_dropped) {
  for (std::int32_t id = 1; id <= 3; ++id)
    serve("/schemas/ids/" + std::to_string(id), stored(id, counter));
  const schema_cache schemas{client(), {.max_bytes = 700}};
  for (auto id : {1, 2, 1, 3, 1, 2})
    CAF_CHECK_EQUAL(schemas.by_id(id).value()->id, id);
  CAF_CHECK_EQUAL(requests.size(), 4U);
}

CAF_TEST(endless_references_end) {
  serve(first_version("x"), stored(1, "", {"y"}));
  serve(first_version("y"), stored(2, "", {"x"}));
  CAF_CHECK_EQUAL(error_of(schema_cache{client()}.version("x", 1)),
                  "malformed: the references of subject 'x' version 1 form a cycle");
  for (int i = 0; i < 300; ++i)
    serve(first_version(std::to_string(i)), stored(i, "", {std::to_string(i + 1)}));
  CAF_CHECK_EQUAL(error_of(schema_cache{client()}.version("0", 1)),
                  "too_large: too many or too deeply nested references at subject '200' version 1");
  CAF_CHECK_EQUAL(error_of(schema_cache{client()}.parse({.references = {{"Name", "gone", 1}}})),
                  "not_found: reference 'Name': Not found");
}

CAF_TEST_FIXTURE_SCOPE_END()
