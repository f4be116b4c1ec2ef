#define CAF_SUITE line_reading

#include "actors/builtin/builtin_actors.hpp"
#include "actors/builtin/line_parser.hpp"
#include "tests/support/check_contains.hpp"

#include <troupe/test_handler.hpp>

#include "caf/test/unit_test.hpp"

using namespace troupe;
using metadata::actor_configs;

namespace {

/// The object, "skipped", or the error.
std::string parsed(const actor_configs& options, std::string_view line, std::string_view header = {}) {
  builtin::option_reader read{options};
  builtin::line_parser parser{read};
  read.require_valid();
  schema::json::value object;
  const auto is_record = parser.parse(line, object, header);
  if (!is_record)
    return is_record.error().detail;
  return *is_record ? to_text(object) : "skipped";
}

} // namespace

CAF_TEST(the header of a file names its columns) {
  const actor_configs declared{{"format", "csv"}, {"columns", R"(["day","items_sold"])"}};
  for (const auto& [header, row] : {std::pair{"day,items_sold", "1,90"},
                                    {"Items Sold;DAY;;", "90;1;;"},
                                    {"shop\titems_sold\tday", "x\t90\t1"},
                                    {"day,renamed", "1,90"}}) {
    CAF_CHECK_EQUAL(parsed(declared, row, header), R"({"day":"1","items_sold":"90"})");
    CAF_CHECK_EQUAL(parsed(declared, header, header), "skipped");
    CAF_CHECK_EQUAL(parsed(declared, "Report,", std::string{'\n'} + header), "skipped");
  }
  CAF_CHECK_EQUAL(parsed(declared, "monday,many", "monday,many"), R"({"day":"monday","items_sold":"many"})");
  CHECK_CONTAINS(parsed(declared, "2,1", "returned,day"), "lacks the column 'items_sold'");
  CHECK_CONTAINS(parsed(declared, "1,2,3", "day,day,items_sold"), "'day' twice");
  CHECK_CONTAINS(parsed(declared, "1,2", "shop,day,items_sold"), "but the header of its file has 3");
  CHECK_CONTAINS(parsed(declared, "day,items_sold", "items_sold,day"), "another order");
}

CAF_TEST(a header is enough to read CSV) {
  const actor_configs plain{{"format", "csv"}};
  CAF_CHECK_EQUAL(parsed(plain, "1,2,",
                         ",Gr\xF6\xDF"
                         "e,b"),
                  R"({"column1":"1","Größe":"2","b":null})");
  CHECK_CONTAINS(parsed(plain, "1,2"), "set options.columns");
  CHECK_CONTAINS(parsed(plain, "1,2", "a,a"), "'a' twice");
}

CAF_TEST(the start of a syslog message is no program) {
  const actor_configs syslog{{"format", "syslog"}};
  for (const std::string message : {R"({"user": "ada"})", "the job failed at items[3] of the order",
                                    "job failed at items[3]: no stock", "user=ada: denied"}) {
    std::string expected = R"("host":"h","program":null,"pid":null,"message":)";
    schema::json::print_string(expected, message);
    CHECK_CONTAINS(parsed(syslog, "Jan 31 12:00:59 h " + message), expected);
  }
  for (const std::string program : {"postfix/smtpd", "Google Chrome Helper", "sshd(pam_unix)"})
    CHECK_CONTAINS(parsed(syslog, "Jan 31 12:00:59 h " + program + "[7]: m"), program + R"(","pid":"7","message":"m")");
}

CAF_TEST(logfmt has the escapes of Go and JSON) {
  const actor_configs logfmt{{"format", "logfmt"}};
  CAF_CHECK_EQUAL(parsed(logfmt, R"(m="\x41\101\"\n\xc3\xa4\xe9\U0001F600\ud83d\ude00\ud83d")"),
                  "{\"m\":\"AA\\\"\\näé😀😀\uFFFD\"}");
  CAF_CHECK_EQUAL(parsed(logfmt, R"(m="C:\new\dir")"), R"({"m":"C:\\new\\dir"})");
}

CAF_TEST(JSON in a container line is read or fails) {
  const actor_configs cri{{"format", "cri"}};
  CHECK_CONTAINS(parsed(cri, R"(t stdout F {"a":NaN,"b":[-Infinity],"c":"NaN \\ud83d \ud83d"})"),
                 "\"a\":\"NaN\",\"b\":[\"-Infinity\"],\"c\":\"NaN \\\\ud83d \uFFFD\"}");
  for (const auto* line : {R"(t stdout F {"level":"error",})", R"(t stdout P { "level":"err)"})
    CHECK_CONTAINS(parsed(cri, line), "it is not a JSON object: invalid JSON");
  CHECK_CONTAINS(parsed(cri, "t stdout F {'a': 1}"), R"("message":"{'a': 1}")");
}

CAF_TEST(a blank line is skipped wherever a field is needed) {
  application program;
  add_builtin_actors(program, {});
  for (const auto& [type, option, text] : std::vector<std::array<std::string, 3>>{{"copy", "where", "a!=1"},
                                                                                  {"copy", "key", "a"},
                                                                                  {"copy", "drop", "a"},
                                                                                  {"copy", "numbers", "a"},
                                                                                  {"copy", "parse", "(?P<a>x)"},
                                                                                  {"aggregate", "where", "a=1"},
                                                                                  {"aggregate", "by", "a"},
                                                                                  {"aggregate", "sum", "value"}}) {
    metadata::actor_definition definition{"a", type, {"in"}, {"out"}};
    definition.options[option] = text;
    testing::test_handler actor{program.types().at(type), definition};
    for (const auto* line : {"", " \t", "\r"})
      actor.handle("in", {"k", line});
    CAF_CHECK(actor.sent("out").empty());
  }
}
