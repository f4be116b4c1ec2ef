#define CAF_SUITE http_urls

#include "actors/builtin/http_url.hpp"
#include "tests/support/check_contains.hpp"

#include "caf/test/unit_test.hpp"

using namespace troupe;
using namespace std::string_view_literals;

namespace {

/// The URL, or the error.
std::string filled(const std::string& path, const outgoing_message& record) {
  const auto url = builtin::http_url::parse("https://a.test" + path).and_then([&](const builtin::http_url& parsed) {
    return parsed.filled_from({{}, {}, {}, record});
  });
  return url ? *url : url.error().detail;
}

} // namespace

CAF_TEST(fields and keys and headers are escaped) {
  const outgoing_message record{"1.10", R"({"id":17.0,"a":{"b":"x/y?z#ä &"},"none":""})", {{"user", "a@b"}}};
  CAF_CHECK_EQUAL(filled("/o/{id}/{a.b}/v{key}?by={header.user}&e={none}", record),
                  "https://a.test/o/17/x%2Fy%3Fz%23%C3%A4%20%26/v1.10?by=a%40b&e=");
  CAF_CHECK_EQUAL(filled("/o/{key.id}", {.key = R"({"id":"t"})"}), "https://a.test/o/t");
  CAF_CHECK_EQUAL(filled("/o/{key}", {"\0\1"sv, "", {{builtin::decoded_key_header, R"("t")"}}}), "https://a.test/o/t");
}

CAF_TEST(a field that would name another resource fails its record) {
  for (const auto* id : {"", ".", "..", "/", "./", " ", ".;"})
    CHECK_CONTAINS(filled("/o/{key}/x", {.key = id}), "is empty, or has only dots");
  for (const auto* id : {"../admin", "a/../../admin", "..;/admin", "%2e%2e", "a\\..", "a\nb"})
    CHECK_CONTAINS(filled("/o/{key}", {.key = id}), "a field does not fit");
  for (const auto* value : {"{}", R"({"id":null})", "text"})
    CHECK_CONTAINS(filled("/o?id={id}", {.value = value}), "'id' is missing or null");
  CHECK_CONTAINS(filled("/o/{key}", {}), "'key' is missing or null");
  CHECK_CONTAINS(filled("/o/{id}", {.value = R"({"id":[1]})"}), "is an array");
  const std::string long_key(8'000, 'a');
  CHECK_CONTAINS(filled("/o/{key}", {.key = long_key}), "more than 8000 bytes");
}

CAF_TEST(only the path and the query have placeholders) {
  for (const auto* rest : {"{id}/x", ".{id}", ":{port}/", "/a#{id}"})
    CHECK_CONTAINS(filled(rest, {}), "only the path and the query");
  for (const auto* rest : {"/{id", "/id}", "/{{id}}"})
    CHECK_CONTAINS(filled(rest, {}), "looks like {id}");
  CHECK_CONTAINS(filled("/{}", {}), "the name of a field");
}

CAF_TEST(the fixed part ends before the segment of the first placeholder) {
  for (const auto& [path, fixed] : std::map<std::string, std::string>{
           {"/hooks{id}", "/"}, {"/hooks/{a}/x/{b}", "/hooks/"}, {"/hooks?to=/a/{id}", "/hooks"}, {"/a?b", "/a?b"}})
    CAF_CHECK_EQUAL(builtin::http_url::parse("https://a.test" + path).value().fixed_part(), "https://a.test" + fixed);
}
