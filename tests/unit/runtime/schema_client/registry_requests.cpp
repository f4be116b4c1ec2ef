#define CAF_SUITE registry_requests
#include "caf/test/unit_test.hpp"

#include "tests/unit/runtime/schema_client/scripted_registry.hpp"

using namespace client_tests;

CAF_TEST_FIXTURE_SCOPE(requests, scripted_registry)

CAF_TEST(a_failed_server_is_left_for_the_next) {
  serve("/subjects", {"b", "a"});
  states = {{"a", health::refusing}, {"b", health::silent}};
  auto registry = client({"a", "b", "c"});
  CAF_CHECK_EQUAL(registry.subjects().value(), (std::vector<std::string>{"a", "b"}));
  CAF_CHECK_EQUAL(now_ms(), 3'000);
  CAF_CHECK(registry.subjects().has_value());
  CAF_CHECK_EQUAL(servers_asked, "abcc");
}

CAF_TEST(retries_end_at_the_deadline_and_name_every_cause) {
  states["a"] = health::refusing;
  responses["GET /subjects"] = {500, R"({"error_code":50004,"message":"No leader"})"};
  auto failed = client({"a", "b"}).subjects();
  CAF_CHECK_EQUAL(error_of(failed), "io_error: the schema registry is unavailable: a: refused; b: No leader");
  CAF_CHECK(failed.error().is_transient());
  CAF_CHECK_EQUAL(now_ms(), 9'000);
  CAF_CHECK_LESS(requests.size(), 30U);
}

CAF_TEST(a_refusal_is_final_and_keeps_its_code) {
  const std::pair<response, std::string> cases[] = {
      {{409, R"({"error_code":40901,"message":"Bad\u001b"})"}, R"(policy_violation: Bad\x1b)"},
      {{422, R"({"error_code":42201,"message":"Invalid"})"}, "malformed: Invalid"},
      {{422, R"({"error_code":42205,"message":"Read-only"})"}, "invalid_request: Read-only"},
      {{401, ""}, "authentication_failed: the schema registry at a requires a valid login: HTTP 401"},
      {{403, R"({"error_code":40301,"message":"Denied"})"}, "permission_denied: Denied"},
      {{404, "<html>"},
       "invalid_config: the schema registry at a does not respond like one, so check its URL: HTTP 404 <html>"},
      {{404, R"({"error_code":404,"message":"No route"})"},
       "invalid_config: the schema registry at a does not respond like one, so check its URL: No route"},
      {{200, R"({"id":"7"})"},
       R"(invalid_config: the schema registry's response is not a schema id, so check its URL: {"id":"7"})"}};
  for (const auto& [given, expected] : cases) {
    responses["POST /subjects/s/versions"] = given;
    CAF_CHECK_EQUAL(error_of(client({"a", "b"}).register_schema("s", {})), expected);
  }
  CAF_CHECK_EQUAL(servers_asked, "aaaaaaaa");
  CAF_CHECK_EQUAL(client().by_id(1).error().error_code, 40403);
}

CAF_TEST(subjects_are_one_segment_of_the_path) {
  responses["POST /subjects/a%2Fb%20%C3%A9.proto/versions?normalize=true"] = {200, R"({"id":7})"};
  const schema_source source{schema::format::protobuf, "text", {{"n", "s", 2}}};
  CAF_CHECK_EQUAL(client().register_schema("a/b é.proto", source, normalized::yes).value(), 7);
  CAF_CHECK_EQUAL(last_body,
                  R"({"references":[{"name":"n","subject":"s","version":2}],"schema":"text","schemaType":"PROTOBUF"})");
  CAF_CHECK(!client().versions(".."));
  CAF_CHECK_EQUAL(requests.back(), "GET /subjects/%2E%2E/versions");
  CAF_CHECK_EQUAL(error_of(client().look_up("s", {.text = "\xff"})),
                  "malformed: the schema or one of its references is not UTF-8 text");
}

CAF_TEST(the_latest_version_is_deleted_by_its_number) {
  serve("/subjects/s/versions/latest", {{"version", 4}, {"schema", "x"}});
  responses["DELETE /subjects/s/versions/4"] = {200, "4"};
  CAF_CHECK_EQUAL(client().delete_version("s", latest_version).value(), 4);
  states["a"] = health::silent;
  CAF_CHECK_EQUAL(error_of(client({"a", "b"}).delete_subject("s", deletion::permanent)),
                  "not_found: Not found; an earlier attempt failed without a result and may have deleted it");
}

CAF_TEST(other_registries_may_lack_routes) {
  serve("/subjects", {"listed", "unlisted", "deleted"});
  serve("/schemas?latestOnly=true",
        {{{"subject", "listed"}, {"version", 2}, {"schema", "x"}, {"references", nullptr}}});
  serve("/subjects/unlisted/versions/latest", {{"subject", "unlisted"}, {"version", 3}, {"schema", "y"}});
  auto found = client().latest_versions().value();
  CAF_REQUIRE_EQUAL(found.size(), 2U);
  CAF_CHECK_EQUAL(found[0].source.text + found[1].source.text, "xy");
  serve("/config", {{"compatibilityLevel", "FULL"}});
  CAF_CHECK(client().level("s").value() == schema::compatibility::full);
  CAF_CHECK(!client().own_level("s").value());
  responses["POST /compatibility/subjects/s/versions?verbose=true"] = {404, R"({"error_code":40401,"message":"x"})"};
  CAF_CHECK(client().check("s", {}).value().is_compatible);
}

CAF_TEST_FIXTURE_SCOPE_END()
