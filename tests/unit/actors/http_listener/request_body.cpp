#define CAF_SUITE request_body

#include "caf/test/unit_test.hpp"

#include "actors/http_listener/passed_headers.hpp"
#include "actors/http_listener/request_body.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/record/compression.hpp"

using namespace troupe;
using namespace troupe::http_listener;

namespace {

/// The elements between bars, or the error.
std::string split(std::string_view body, std::size_t max = 10) {
  const auto elements = array_elements(body, max);
  return elements ? strings::join(*elements, "|") : elements.error().detail;
}

std::string gzipped(const std::string& text) {
  std::vector<char> out;
  record::compress(record::compression::gzip, text, out);
  return {out.begin(), out.end()};
}

} // namespace

CAF_TEST(lines lose their ends and blank ones do not count) {
  using lines = std::vector<std::string_view>;
  CAF_CHECK(record_lines("\xef\xbb\xbf{}\r\n\r\n \n a \nlast", 10) == lines{"{}", " a ", "last"});
  CAF_CHECK(record_lines("", 10).empty());
  CAF_CHECK_EQUAL(record_lines("a\nb\nc\nd\n", 2).size(), 3u);
}

CAF_TEST(elements keep their bytes) {
  CAF_CHECK_EQUAL(split("\xef\xbb\xbf [ {\"a\": [1.50, \"]\\\"\"]} ,\r\n\"x,\\\\\",null,-1e999,[]]\r\n"),
                  "{\"a\": [1.50, \"]\\\"\"]}|\"x,\\\\\"|null|-1e999|[]");
  CAF_CHECK_EQUAL(split("[{\"cut\":\"\\ud83d \xe9\"}]"), "{\"cut\":\"\\ud83d \xe9\"}");
  CAF_CHECK(array_elements("[ ]", 10).value().empty());
  CAF_CHECK_EQUAL(split("[1,2,3,4]", 2), "1|2|3");
}

CAF_TEST(an error in an array names its place) {
  CAF_CHECK_EQUAL(split(""), "expected '[' at its end");
  CAF_CHECK_EQUAL(split(" {}"), "expected '[' at byte 1");
  CAF_CHECK_EQUAL(split("[1 2]"), "expected ',' or ']' at byte 3");
  CAF_CHECK_EQUAL(split("[1,]"), "expected a complete value at byte 3");
  CAF_CHECK_EQUAL(split("[{\"a\":\"}]"), "expected a complete value at byte 6");
  CAF_CHECK_EQUAL(split("[{}"), "expected ',' or ']' at its end");
  CAF_CHECK_EQUAL(split("[][]"), "expected nothing more at byte 2");
}

CAF_TEST(every element must be JSON) {
  CAF_CHECK_EQUAL(split("[nope,{]]"), "expected a complete value at byte 1");
  CAF_CHECK_EQUAL(split("[1,{]]"), "expected a member's name and ':' at byte 4");
  CAF_CHECK_EQUAL(split(R"([{"a":[1}])"), "expected ',' or ']' at byte 8");
  for (const std::string wrong : {"tru",
                                  "NaN",
                                  "01",
                                  "1.",
                                  "-",
                                  "1e",
                                  "1e+",
                                  "1x",
                                  "+1",
                                  "[1,]",
                                  "[,]",
                                  "[1 2]",
                                  "{1:2}",
                                  R"({"a"})",
                                  R"({"a":})",
                                  R"({"a":1,})",
                                  R"({"a":1 "b":2})",
                                  R"("\q")",
                                  R"("\u12")",
                                  R"("\u-123")",
                                  "\"a\nb\"",
                                  "\"\\"})
    CAF_CHECK_EQUAL(split('[' + wrong + ']').substr(0, 9) + wrong, "expected " + wrong);
  const std::string huge(400, '9');
  const auto deep = std::string(500'000, '[') + std::string(500'000, ']');
  for (const std::string right : {"true", "-0", "0.5E+10", "{ }", R"({"a" : [ {}, [ ], null ] , "" : {"b":false}})",
                                  R"("\"\\\/\b\f\n\r\t\u00E9")", deep.c_str(), huge.c_str()})
    CAF_CHECK(split('[' + right + " ]") == right);
}

CAF_TEST(half of a surrogate pair is the replacement character) {
  const std::string replacement = "\xef\xbf\xbd";
  CAF_CHECK(string_content(R"("cut \ud83d")") == "cut " + replacement);
  CAF_CHECK(string_content(R"("\ude00\ud83d\ud83d\ude00")") == replacement + replacement + "\xf0\x9f\x98\x80");
  CAF_CHECK(string_content(R"("\\ud83d")") == R"(\ud83d)");
  CAF_CHECK(key_in(R"({"id":"ada","message":"cut \ud83d"})", schema_client::field_path::parse("id").value()) == "ada");
}

CAF_TEST(a string element is its text) {
  CAF_CHECK(string_content(R"("a\n\u00e9")") == "a\n\xc3\xa9");
  CAF_CHECK(!string_content("17"));
}

CAF_TEST(a key is spelled as a script would spell it) {
  const auto field = schema_client::field_path::parse("user.id").value();
  CAF_CHECK(key_in(R"({"user":{"id":"ada"}})", field) == "ada");
  CAF_CHECK(key_in(R"({"user.id":17.0})", field) == "17");
  for (const auto* value : {R"({"user":{"id":null}})", R"({"user":1})", "text", ""})
    CAF_CHECK(!key_in(value, field));
}

CAF_TEST(gzip expands up to the limit and no further) {
  const auto body = gzipped(std::string(100'000, 'x'));
  CAF_CHECK_EQUAL(gunzip(body, 100'000).value().size(), 100'000u);
  CAF_CHECK(gunzip(body, 99'999).error() == errc::too_large);
  CAF_CHECK(gunzip(body.substr(0, body.size() - 1), 200'000).error() == errc::malformed);
  CAF_CHECK(gunzip("plain", 100).error() == errc::malformed);
}

CAF_TEST(only the named headers are passed and never those that give power) {
  const http::http_request request{
      .query = {{"headers", "X-Event, x-event,X-Missing,traceparent"}},
      .headers = {{"x-event", "push"}, {"x-other", "1"}, {"x-event", "again"}, {"traceparent", "invalid"}}};
  CAF_CHECK_EQUAL(header_list_problem(request.text("headers")), "");
  CAF_CHECK(passed_headers(request) == http::header_fields{{"X-Event", "push"}, {"X-Event", "again"}});
  for (const auto* names :
       {"a, AUTHORIZATION", "Cookie", "Proxy-Authorization", "Reply-To", "Troupe.ask", "", "a,", "a b"})
    CAF_CHECK_NOT_EQUAL(header_list_problem(names), "");
}
