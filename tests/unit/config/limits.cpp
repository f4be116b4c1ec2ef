#define CAF_SUITE config_limits

#include "config/topology.hpp"

#include "caf/test/unit_test.hpp"

using namespace troupe;

namespace {

/// Each # becomes the number of the repetition.
std::string repeated(const std::string& text, int count) {
  std::string all;
  for (int i = 0; i < count; ++i)
    for (auto c : text)
      all += c == '#' ? std::to_string(i) : std::string{c};
  return all;
}

config::mistakes errors_in(const std::string& text, const std::string& source = "c.toml",
                           const config::topology_request& request = {}) {
  auto parsed = config::parse_topology(text, source, request);
  return parsed ? config::mistakes{} : parsed.error();
}

std::string first_error(const std::string& text, const std::string& source = "c.toml",
                        const config::topology_request& request = {}) {
  auto all = errors_in(text, source, request);
  return all.empty() ? "none" : all.front().what + " at " + std::to_string(all.front().where.line);
}

} // namespace

CAF_TEST(every form of nesting is limited) {
  for (const auto& text :
       {"a" + repeated(".a", 100'000) + " = 1", "a" + repeated(" . \"a,=\"", 100'000) + " = 1",
        "[a" + repeated(".'#'", 100'000) + "]", "[[a" + repeated(".a", 100'000) + "]]", "a = " + repeated("[", 100'000),
        "a = " + repeated("{a=", 100'000), "a = " + repeated("{a.a.a=", 30) + "1" + repeated("}", 30),
        R"(a = {b = """x"""", c)" + repeated(".c", 100'000) + " = 1}",
        R"(a = {b = '\', c)" + repeated(".c", 100'000) + " = 1}"})
    CAF_CHECK_EQUAL(first_error("\n" + text + "\n"), "nesting too deep at 2");
  const auto just_too_deep = errors_in("a" + repeated(".a", 64) + " = 1");
  CAF_CHECK_EQUAL(just_too_deep.at(0).hint, "the limit is 64 levels");
  CAF_CHECK(first_error("a" + repeated(".a", 63) + " = 1").starts_with("unknown key"));
}

CAF_TEST(a deep key behind an invalid string is not parsed) {
  CAF_CHECK_EQUAL(first_error("a = \"\"\"\\q\na" + repeated(".a", 100'000) + " = 1\n"), "invalid TOML at 1");
}

CAF_TEST(strings and comments do not nest) {
  auto noise = repeated(".[{", 100);
  CAF_CHECK_EQUAL(first_error("# " + noise + "\nrack = '" + noise + "'\nsasl_oauthbearer_sub_claim_name = \"\"\"\n"
                              + noise + "\\\"\"\"\n" + noise + "\"\"\"\n"),
                  "none");
}

CAF_TEST(an overlay has the same limits) {
  config::topology_request request;
  request.overlays = {{"o.toml", "a" + repeated(".a", 100'000) + " = 1"}};
  CAF_CHECK_EQUAL(first_error("", "c.toml", request), "nesting too deep at 1");
}

CAF_TEST(sizes and counts are limited) {
  CAF_CHECK_EQUAL(first_error(std::string(500'001, '\n')), "too many lines at 0");
  CAF_CHECK_EQUAL(first_error(repeated("[t#]\nk=1\n", 100'001)), "too many keys at 200001");
  CAF_CHECK(first_error(repeated("k# = 1\n", 1'001)).starts_with("too many keys in one table"));
  CAF_CHECK_EQUAL(first_error(repeated("k#=1\n", 1'001), "s.properties"), "too many keys at 0");
  for (const auto* source : {"c.toml", "s.properties"})
    CAF_CHECK_EQUAL(first_error(std::string(1'001, 'k') + " = 1", source), "key too long at 1");
  CAF_CHECK_EQUAL(first_error(repeated("[[listeners]]\nport = 1#\n", 101)), "too many listeners at 201");
  CAF_CHECK_EQUAL(first_error("listeners=" + repeated("L#://:1,", 10'000), "s.properties"),
                  "'listeners' is too long at 1");
  const std::string actor = "[[actor]]\nname = 'a#'\ntype = 't'\n";
  CAF_CHECK_EQUAL(first_error(repeated(actor, 1'000)), "none");
  CAF_CHECK_EQUAL(first_error(repeated(actor, 1'001)), "too many actors, 1001 at 3001");
  CAF_CHECK_EQUAL(first_error("[[acl]]\nprincipal = [" + repeated("'User:#',", 400) + "]\ntopic = ["
                              + repeated("'t#',", 400) + "]\noperations = 'read'\n"),
                  "invalid [[acl]] at 1");
}

CAF_TEST(variables cannot grow a file without bound) {
  config::topology_request request;
  request.variables = [](const std::string&) { return std::string(100'000, 'x'); };
  CAF_CHECK_EQUAL(first_error("rack = \"" + repeated("${A}", 10'000) + '"', "c.toml", request),
                  "the variables make the file too large at 1");
}

CAF_TEST(reading stops after many errors) {
  auto all = errors_in(repeated("[[topic]]\n", 5'000));
  CAF_CHECK_EQUAL(all.size(), config::errors_max + 1);
  CAF_CHECK_EQUAL(all.back().what, "more messages are not shown");
}

CAF_TEST(a binary file is named as such) {
  CAF_CHECK_EQUAL(first_error(std::string{"r\0a\0c\0k\0", 8}), "the file is not text at 0");
}
