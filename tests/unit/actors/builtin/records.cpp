#define CAF_SUITE records

#include "actors/builtin/builtin_actors.hpp"
#include "actors/builtin/http_endpoint.hpp"
#include "actors/builtin/json_reader.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/schema/framing.hpp"

#include <troupe/test_cluster.hpp>
#include <troupe/test_handler.hpp>

#include "caf/test/unit_test.hpp"

using namespace troupe;
using namespace std::chrono_literals;

namespace {

/// The options start at line 7.
std::string file_with(const std::string& type, const std::string& options) {
  return "[[actor]]\nname = 'a'\ntype = '" + type + "'\ninputs = ['in']\noutputs = ['out', 'late']\n[actor.options]\n"
         + options + "\n[[topic]]\nname = 'in'\n[[topic]]\nname = 'out'\n[[topic]]\nname = 'late'\n";
}

std::string lines_of(const std::vector<message>& records) {
  return strings::join(records, "\n", [](const message& one) {
    return std::string{one.key()}.append(" ").append(one.has_value() ? one.value() : "tombstone");
  });
}

testing::test_handler started(const std::string& type, const std::string& options) {
  auto file = config::parse_topology(file_with(type, options), "f").value();
  CAF_REQUIRE(prepare_builtin_actors(file, {}).empty());
  application program;
  add_builtin_actors(program, {});
  return testing::test_handler{program.types().at(type), file.actors.front().definition};
}

using value_list = std::vector<std::optional<std::string_view>>;

/// What the last value has sent, or its error.
std::string outcome(const std::string& type, const std::string& options, const value_list& values) {
  auto actor = started(type, options);
  try {
    for (const auto& value : values) {
      actor.sent("out");
      actor.handle("in", {"k", value});
    }
  } catch (const decode_error& thrown) {
    return thrown.what();
  }
  return lines_of(actor.sent("out"));
}

std::string copied(const std::string& options, std::optional<std::string_view> value) {
  return outcome("copy", options, {value});
}

void check_has(const std::string& text, const std::string& part) {
  CAF_CHECK_EQUAL(text.find(part) == text.npos ? text : part, part);
}

} // namespace

CAF_TEST(a wrong option is reported with its line) {
  for (const auto& [type, options, message] : std::vector<std::array<std::string, 3>>{
           {"copy", "exlude = 'a'", "did you mean 'exclude'?"},
           {"copy", "exclude = ['(', ')']", "not a valid regular expression"},
           {"copy", "format = 'nginx'", "takes access, syslog"},
           {"copy", "format = ['cri', 'csv']", "needs options.columns"},
           {"copy", "where = 'a=1 or c=1'\nformat = 'csv'\ncolumns = ['a', 'b']", "not in options.columns"},
           {"aggregate", "median = 'a'", "did you mean 'p50'?"},
           {"aggregate", "p100 = 'a'", "is unknown"},
           {"aggregate", "time_zone = 'Berlin'\nwindow = '1d'", "such as Europe/Berlin"},
           {"aggregate", "time_zone = 'localtime'\nwindow = '1d'", "such as Europe/Berlin"},
           {"aggregate", "time_format = '%F %q'\ntime = 't'\nwindow = '1d'", "format of strptime"},
           {"copy", "fields = []", "empty list"},
           {"copy", "parse = '(a)'", "named group"},
           {"copy", "drop = 'b'\nparse = '(?P<a>.)'", "not a group"},
           {"copy", "drop = 'key'", "value.key"},
           {"copy", "drop = 'value'", "value.value"},
           {"copy", "where = ['a=1', 'b']", "'b' is not a condition"},
           {"aggregate", "window = 60", "with a unit"},
           {"aggregate", "window = ['1s', '2s']", "not a list"},
           {"aggregate", "grace = '1s'", "needs options.window"},
           {"aggregate", "advance = '2s'\nwindow = '1s'", "must fit"},
           {"aggregate", "late = 'other'\nwindow = '1s'", "one of the actor's outputs"},
           {"http", "url = 'service.test/a'", "must start with"},
           {"http", "url = 'http://ada:secret@service.test'", "password"},
           {"http", "token_file = 't'\nurl = 'http://service.test'", "https://"},
           {"http", "content_type = \"a/b\\nc: d\"\nurl = 'http://service.test'", "media type"},
           {"http", "concurrency = 0\nurl = 'http://service.test'", "from 1 to"}}) {
    auto file = config::parse_topology(file_with(type, options), "f").value();
    const auto found = strings::join(prepare_builtin_actors(file, {}), "\n", &config::mistake::message);
    check_has(found, "at line 7,");
    check_has(found, message);
  }
}

CAF_TEST(a type of the program keeps its name and its lists) {
  auto file = config::parse_topology(file_with("aggregate", "sum = ['a', 'b']\nown = 1"), "f").value();
  CAF_CHECK(prepare_builtin_actors(file, application{}.add("aggregate", [](const message&) {})).empty());
  CAF_CHECK_EQUAL(file.actors.front().definition.options.at("sum"), "a,b");
}

CAF_TEST(each item of a list counts and may contain commas) {
  for (const auto* value : {"PASSWORD=1", "token=2", "xx"})
    CAF_CHECK_EQUAL(copied("exclude = ['(?i)password', 'token', 'x{2,3}']", value), "");
  CAF_CHECK_EQUAL(copied("exclude = ['(?i)password', 'token']", "TOKEN"), "k TOKEN");
  CAF_CHECK_EQUAL(copied("filter = ['a', 'b']\nkey_filter = ['j', 'k']", "b"), "k b");
  CAF_CHECK_EQUAL(copied("where = ['value=a,b', 'key=k']", "a,b"), "k a,b");
  CAF_CHECK_EQUAL(copied("where = ['value=a,b', 'key=j']", "a,b"), "");
}

CAF_TEST(copy parses and selects and sets the key) {
  const std::string options = "parse = ['^(?P<path>/\\w*) (?P<n>\\S+)$', '^HEAD (?P<path>.*)']\nnumbers = 'n'\n"
                              "where = 'path!=/health'\nkey = 'path'\nfields = 'n'";
  for (const auto* line : {"/a 7", "/a +007\r", "\xEF\xBB\xBF/a 7"})
    CAF_CHECK_EQUAL(copied(options, line), R"(/a {"n":7})");
  CAF_CHECK_EQUAL(copied(options, "HEAD /b"), R"(/b {"n":null})");
  CAF_CHECK_EQUAL(copied(options, "/health 1"), "");
  check_has(copied(options, "other"), "does not match");
  for (const auto* line : {"/a -", "/a 1,5", "/a nan", "/a 1e999"})
    check_has(copied(options, line), "is not a number");
}

CAF_TEST(copy chooses fields and keeps the rest as it is) {
  constexpr auto order = R"({"z":123456789012345678901.10,"a.b":1,"a":{"b":2},"items":[{"p":1,"q":2},{"p":3}]})";
  CAF_CHECK_EQUAL(copied("drop = ['a.b', 'items.p', 'none']", order),
                  R"(k {"z":123456789012345678901.10,"a":{},"items":[{"q":2},{}]})");
  CAF_CHECK_EQUAL(copied("fields = 'items.1.p'\nkey = ['key', 'items.0.q']", order), R"(["k",2] {"items":[{"p":3}]})");
  CAF_CHECK_EQUAL(copied("drop = 'p'", R"({"p":1,"p":2})"), "k {}");
  CAF_CHECK_EQUAL(copied("drop = 'p'", std::nullopt), "k tombstone");
  for (const auto* options : {"drop = 'p'", "fields = 'p'", "where = 'p=1'", "key = 'p'"})
    check_has(copied(options, R"({"p":1)"), "invalid JSON");
  check_has(copied("key = 'none'", order), "the field is missing");
}

CAF_TEST(an empty list of expressions lets every record pass with a warning) {
  for (const std::string option : {"filter", "key_filter", "exclude"}) {
    CAF_CHECK_EQUAL(copied(option + " = []", "a"), "k a");
    auto file = config::parse_topology(file_with("copy", option + " = []"), "f").value();
    prepare_builtin_actors(file, {});
    check_has(strings::join(file.warnings, "\n", &config::mistake::message), option + " is an empty list");
  }
}

CAF_TEST(the first expression that matches parses the line) {
  const std::string options = "parse = ['id=(?P<id>\\d+)', '^(?P<rest>.*)']";
  CAF_CHECK_EQUAL(copied(options, "a id=12 id=3"), R"(k {"id":"12","rest":null})");
  CAF_CHECK_EQUAL(copied(options, "a"), R"(k {"id":null,"rest":"a"})");
}

CAF_TEST(bytes of Latin 1 are characters) {
  CAF_CHECK_EQUAL(copied("parse = '(?P<a>.*)'", "Ren\xE9 é \x80!"), R"(k {"a":"René é €!"})");
  CAF_CHECK_EQUAL(copied("exclude = 'R.*secret'", "Ren\xE9 secret"), "");
  CAF_CHECK_EQUAL(copied("filter = 'René'", "Ren\xE9"), "k Ren\xE9");
}

CAF_TEST(no field ends inside a character) {
  check_has(copied("parse = '(?P<a>\\C)'", "é"), "is not UTF-8");
  CAF_CHECK_EQUAL(copied("format = 'access'\nfields = 'time'", R"(c - - [31/Jan/202é12:00:00 +0000] "-" 400 0)"),
                  R"(k {"time":"31/Jan/202é12:00:00 +0000"})");
}

CAF_TEST(named formats become JSON) {
  const std::string csv = "'csv'\ncolumns = ['a', 'b']";
  for (const auto& [format, line, fields] : std::vector<std::array<std::string, 3>>{
           {"'access'\ncolumns = 's'",
            R"(::1 - ada l [31/Oct/2025:12:00:59 -0330] "GET /a b?c=1 HTTP/2.0" 304 - "-" "x \"y\\" 0.010 u="a b" z)",
            R"("client":"::1","user":"ada l","time":"2025-10-31T12:00:59-03:30","method":"GET","path":"/a b",)"
            R"("query":"c=1","protocol":"HTTP/2.0","status":304,"bytes":null,"referrer":null,)"
            R"("agent":"x \\\"y\\\\","s":0.010,"u":"a b","extra2":"z")"},
           {"'Access'\nfields = ['host', 'client', 'path', 'bytes']", R"(h:80 c - - [t] "\x16\x03 x" 400 7)",
            R"("host":"h:80","client":"c","path":null,"bytes":7)"},
           {"'syslog'", "Jan  1 12:00:59 h su(pam)[8]: a: b\n c",
            R"j("time":"Jan  1 12:00:59","host":"h","program":"su(pam)","pid":"8","message":"a: b\n c")j"},
           {"'syslog'\ndrop = 'time'", "2026-01-31T12:00:00Z h -- MARK --",
            R"("host":"h","program":null,"pid":null,"message":"-- MARK --")"},
           {"'syslog'", R"(<165>1 - h p - 7 [a b="\]"][c] m)",
            R"("facility":"local4","severity":"notice","time":null,"host":"h","program":"p","pid":null,"id":"7",)"
            R"("data":"[a b=\"\\]\"][c]","message":"m")"},
           {"'logfmt'", R"(a=0 a=x=1  b="c \"d\"\n" e= f g="")",
            R"("a":"x=1","b":"c \"d\"\n","e":null,"f":true,"g":"")"},
           {csv, "\"x,\"\"y\"\"\nz\",", R"("a":"x,\"y\"\nz","b":null)"},
           {csv + "\nseparator = ';'\nnumbers = 'b'\nnulls = 'NA'", "1,5 ; \"NA\" ;;", R"("a":"1,5","b":null)"},
           {"'docker'", R"({"log":"{\"n\":1.0,\"time\":2}\n","stream":"s","time":"t"})",
            R"("stream":"s","n":1.0,"time":2)"},
           {"'cri'", "t stdout P {n}", R"("stream":"stdout","time":"t","partial":true,"message":"{n}")"},
           {"'cri'", "t stdout P {\"n\"\nu stdout F :1}", R"("stream":"stdout","time":"t","n":1)"},
           {"['cri', 'logfmt']\nparse = '(?P<n>\\d)'", "t stderr F message=a1",
            R"("stream":"stderr","time":"t","n":"1")"}}) {
    for (const auto& written : {line, "\xEF\xBB\xBF" + line + '\r'})
      CAF_CHECK_EQUAL(copied("format = " + format, written), "k {" + fields + '}');
    CAF_CHECK_EQUAL(copied("format = " + format, " "), "");
    check_has(copied("format = " + format, "some text"), "cannot decode");
  }
  check_has(copied("format = 'logfmt'", "a=1\ra=2"), "lone CR");
  CAF_CHECK_EQUAL(copied("format = " + csv, "A,\"b\""), "");
  for (const auto& [line, error] : {std::pair{"b,a", "another order"}, {"1,2,3", "3 cells"}, {"1,\"2", "not closed"}})
    check_has(copied("format = " + csv, line), error);
}

CAF_TEST(a list of values in an access log is one column) {
  for (const auto& [tail, expected] : std::vector<std::pair<std::string, std::string>>{
           {"30.000, 0.004 30.004", R"({"a":"30.000, 0.004","b":30.004})"},
           {"-, 0.1 : 0.2, 0.3 0.6", R"({"a":"-, 0.1 : 0.2, 0.3","b":0.6})"},
           {"urt=1, 2 3 4", R"({"a":3,"b":4})"},
           {R"("1," 2,)", R"({"a":"1,","b":"2,"})"},
           {R"(1, rt=2, "3")", R"({"a":"1,","b":3})"}})
    CAF_CHECK_EQUAL(copied("format = 'access'\ncolumns = ['a', 'b']\nfields = ['a', 'b']",
                           R"(c - - [t] "GET / HTTP/1.1" 200 1 "-" "curl" )" + tail),
                    "k " + expected);
}

CAF_TEST(choosing fields of an access log gives the same as a second actor would) {
  const std::string line = R"(c - u [31/Oct/2025:12:00:59 -0330] "GET /a?b HTTP/2.0" 0200 00 "r" "a")";
  const auto whole = copied("format = 'access'", line).substr(2);
  check_has(whole, R"("status":200,"bytes":0,)");
  for (const auto& field : schema_client::document_of(whole).items)
    for (const auto& options : {"fields = '" + field.key + "'", "fields = 'none'\nkey = '" + field.key + "'",
                                "fields = 'path'\nwhere = 'none=1 or " + field.key + "=" + field.text + "'"})
      CAF_CHECK_EQUAL(copied("format = 'access'\n" + options, line), copied(options, whole));
  CAF_CHECK_EQUAL(copied("format = 'access'\nfields = 'none'", line), "k {}");
  check_has(copied("format = 'access'\nfields = 'path'\nnumbers = 'user'", line), "is not a number");
}

CAF_TEST(the fast JSON reader agrees with the general one on damaged text) {
  const std::string whole = R"({"a":-10.50e+3,"b":[true,{"a":null},[]],"c":"\u00e9\ud83d\ude00\n","d":{"e":0} })";
  builtin::json_reader reader;
  schema::json::value document;
  for (std::size_t at = 0; at <= whole.size(); ++at)
    for (const auto* other :
         {"", "a", "0", "-", ".", ",", ":", "\"", "\\", "{", "}", "[", "]", "{}", " ", "\t", "\xE9"})
      for (const std::size_t replaced : {0, 1, 2}) {
        const auto text = std::string{whole}.replace(at, replaced, other);
        reader.read(text, document);
        CAF_REQUIRE_EQUAL(to_text(document), to_text(schema_client::document_of(text)));
      }
}

CAF_TEST(a null counts as a record but not as a value) {
  const std::string options = "mean = 'n'\nmin = 'n'\np50 = 'n'\ndistinct = 'n'\noptional = 'n'\nnulls = ['-', '']";
  for (const auto* null : {R"({"n":null})", R"({"n":"-"})", R"({"n":""})", "{}"}) {
    CAF_CHECK_EQUAL(outcome("aggregate", options, {null, R"({"n":4})", R"({"n":1})", R"({"n":4.0})", null}),
                    R"(k {"count":5,"sum":{"n":9},"min":{"n":1},"mean":{"n":3},"p50":{"n":4},"distinct":{"n":2},)"
                    R"("nulls":{"n":2}})");
    CAF_CHECK_EQUAL(outcome("aggregate", options, {null}),
                    R"(k {"count":1,"distinct":{"n":0},"sum":{"n":null},"min":{"n":null},"mean":{"n":null},)"
                    R"("p50":{"n":null},"nulls":{"n":1}})");
  }
  CAF_CHECK_EQUAL(outcome("aggregate", "by = 'g'\nlast = 'n'\noptional = ['g', 'n']", {R"({"n":1})", "{}"}),
                  R"(null {"count":2,"last":{"n":1}})");
}

CAF_TEST(a tombstone is skipped where a field is needed) {
  for (const auto* options : {"sum = 'n'", "sum = 'value'", "last = 'n'", "by = 'n'", "time = 'n'\nwindow = '1s'"})
    CAF_CHECK_EQUAL(outcome("aggregate", options, {std::nullopt}), "");
  CAF_CHECK_EQUAL(copied("key = 'n'", std::nullopt), "");
}

CAF_TEST(the user chooses what a copy does with a tombstone whose row may have passed) {
  for (const std::string test :
       {"where = 'country=DE'", "where = ['country=DE', 'key=k']", "filter = 'DE'", "where = 'country!=FR'",
        "exclude = 'FR'", "where = 'header.region=EU'", "where = 'key=other or total>5 and key=k'"}) {
    check_has(copied(test + "\ntombstones = 'fail'", std::nullopt), "set that option to keep or drop");
    CAF_CHECK_EQUAL(copied(test + "\ntombstones = 'keep'", std::nullopt), "k tombstone");
    CAF_CHECK_EQUAL(copied(test + "\ntombstones = 'drop'", std::nullopt), "");
  }
  for (const std::string test :
       {"where = 'country=DE and key=other'", "where = 'value!=null'", "key_filter = 'x'\nfilter = 'DE'"})
    CAF_CHECK_EQUAL(copied(test + "\ntombstones = 'fail'", std::nullopt), "");
  CAF_CHECK_EQUAL(copied("where = 'key=k'\ntombstones = 'fail'", std::nullopt), "k tombstone");
  CAF_CHECK_EQUAL(copied("where = 'country=DE'", std::nullopt), ""); // as an earlier release has stored it
}

CAF_TEST(the day on which the clocks go back has 25 hours) {
  CAF_CHECK_EQUAL(outcome("aggregate", "window = '1d'\ntime = 't'\ntime_zone = 'Europe/Berlin'\np5 = 'n'\np999 = 'n'",
                          {R"({"t":"2025-10-25T22:00:00Z","n":10})", R"({"t":"2025-10-26 23:59:59","n":2})",
                           R"({"t":"2025-10-26T23:01:00Z","n":3})"}),
                  R"(k {"start":1761429600000,"end":1761519600000,"count":2,"p5":{"n":2},"p999":{"n":10}})");
}

CAF_TEST(sums are exact) {
  for (const auto& [a, b, sum] :
       std::vector<std::array<std::string, 3>>{{"9007199254740992", "1", "9007199254740993"},
                                               {"9223372036854775807", "13", "9223372036854775820"},
                                               {"0.1", "\"0.2\"", "0.3"},
                                               {"-1.5", "1.5", "0"},
                                               {"-0.75", "0.5", "-0.25"},
                                               {"9000000000.5", "9000000000", "18000000000.5"},
                                               {"1e3", "-0.25", "999.75"},
                                               {"99.5", "0.5", "100"}})
    CAF_CHECK_EQUAL(outcome("aggregate", "sum = 'value'", {a, b}), R"(k {"count":2,"sum":{"value":)" + sum + "}}");
}

CAF_TEST(totals cover the selected records of a group) {
  const std::string options = "by = 'g'\nwhere = ['key=k', 'skip=null']\nmin = 'n'\nmax = 'n'\nmean = 'n'\nlast = 'n'";
  CAF_CHECK_EQUAL(
      outcome("aggregate", options, {R"({"g":1,"n":10})", R"({"skip":1})", R"({"g":2,"n":5})", R"({"g":1,"n":9})"}),
      R"(1 {"count":2,"sum":{"n":19},"min":{"n":9},"max":{"n":10},"mean":{"n":9.5},"last":{"n":9}})");
  for (const auto* value : {R"({"g":1})", R"({"n":1})", R"({"g":1,"n":""})", "text"})
    check_has(outcome("aggregate", options, {value}), "cannot decode");
  CAF_CHECK_EQUAL(outcome("aggregate", "by = 'value'", {"200", "\"200\"", "200.00"}), R"(200 {"count":3})");
  CAF_CHECK_EQUAL(outcome("aggregate", "by = []", {"text", std::nullopt}), R"(all {"count":2})");
  CAF_CHECK_EQUAL(started("aggregate", "").ask("k", "text").value(), R"({"count":1})");
}

CAF_TEST(a window closes on a quiet input whatever the format of its times) {
  for (const auto& [format, time] : std::vector<std::array<std::string, 2>>{
           {"", "61000"},
           {"", "1970-01-01T01:01:01.123456+01:00"},
           {"time_format = '%s'", "61.5"},
           {"time_format = '%d/%b/%Y:%H:%M:%S %z'", "01/JAN/1970:02:01:01 +0200"}}) {
    const auto options = "window = '1min'\ntime = 'value'\nlate = 'late'\nidle = '5s'\n" + format;
    auto actor = started("aggregate", options);
    actor.tell("k", time);
    actor.advance(2min);
    actor.tell("k", time);
    CAF_CHECK_EQUAL(lines_of(actor.sent("out")), R"(k {"start":60000,"end":120000,"count":1})");
    CAF_CHECK_EQUAL(lines_of(actor.sent("late")), "k " + time);
    check_has(outcome("aggregate", options, {"noon"}), "is not a time");
  }
}

CAF_TEST(an excluded record closes windows but needs no time) {
  CAF_CHECK_EQUAL(
      outcome("aggregate", "window = '1s'\ntime = 't'\nwhere = 'n=1'", {R"({"t":5,"n":1})", "{}", R"({"t":9000})"}),
      R"(k {"start":0,"end":1000,"count":1})");
}

CAF_TEST(a bad record costs no restart and a good one is forwarded in part) {
  auto topology =
      file_with("aggregate", "by = 'g'\nsum = 'a.1'\ndistinct = 'a.1'\nwhere = 'g!=x'") + "[[topic]]\nname = 'failed'";
  testing::test_cluster cluster{
      {.topology = topology.insert(topology.find("inputs"), "dead_letter_topic = 'failed'\n")}};
  cluster.write("in", {{"k", "text"},
                       {"k", R"({"g":1,"a":[1,2]})"},
                       {"k", R"({"g":"x"})"},
                       {"k", R"({"g":1})"},
                       {"k", R"({"g":1,"a":[3,2]})"}});
  CAF_REQUIRE(cluster.run_until([&] { return cluster.records("out").size() == 2; }));
  cluster.advance(1s);
  CAF_CHECK_EQUAL(lines_of({cluster.records("out").back()}), R"(1 {"count":2,"sum":{"a.1":4},"distinct":{"a.1":1}})");
  CAF_CHECK_EQUAL(lines_of(cluster.records("failed")), "k text\nk {\"g\":1}");
  CAF_CHECK_EQUAL(lines_of(cluster.records("a-repartition")), "1 {\"a.1\":2}\n1 {\"a.1\":2}");
  CAF_CHECK_EQUAL(cluster.instances("a").at(0).restarts, 0U);
}

CAF_TEST(records with a schema are summed and a sum that is added later is never partial) {
  testing::test_cluster cluster{{.topology = file_with("aggregate", "by = 'n'")}};
  cluster.call_schema_registry(
      "POST", "/subjects/in-value/versions",
      R"({"schema":"{\"type\":\"record\",\"name\":\"r\",\"fields\":[{\"name\":\"n\",\"type\":\"int\"}]}"})");
  cluster.write("in", {{"k", schema::frame(1, "\x02")}});
  CAF_REQUIRE(cluster.run_until([&] { return cluster.records("out").size() == 1; }));
  auto changed = cluster.definition("a");
  changed.options["sum"] = "n";
  cluster.define(changed);
  cluster.advance(5s);
  cluster.write("in", {{"k", schema::frame(1, "\x02")}, {"k", schema::frame(1, "\x04")}});
  CAF_REQUIRE(cluster.run_until([&] { return cluster.records("out").size() == 3; }));
  CAF_CHECK_EQUAL(lines_of(cluster.records("out")),
                  "1 {\"count\":1}\n1 {\"count\":2}\n2 {\"count\":1,\"sum\":{\"n\":2}}");
}

CAF_TEST(a condition tests a header or else the field of that name) {
  auto actor = started("copy", "where = 'header.db.op=insert or header.n>9'");
  actor.handle("in", {"header", "text", {{"db.op", "update"}, {"db.op", "insert"}}});
  actor.handle("in", {"tombstone", std::nullopt, {{"n", "10"}}});
  actor.handle("in", {"field", R"({"header":{"n":10}})"});
  actor.handle("in", {"overruled", R"({"header":{"n":10}})", {{"n", "2"}}});
  actor.handle("in", {"neither", "text"});
  CAF_CHECK_EQUAL(strings::join(actor.sent("out"), " ", [](const message& one) { return one.key(); }),
                  "header tombstone field");
}

CAF_TEST(a node allows only the URLs below those that it lists) {
  config::node_options options;
  CAF_CHECK(!builtin::node_permissions{options}.allows("https://a.test/hooks"));
  options.allowed_urls = "https://a.test/hooks,http://b.test:80";
  const builtin::node_permissions node{options};
  for (const auto* url : {"https://a.test/hooks", "https://A.test:443/hooks/x%20y?z=1", "http://b.test"})
    CAF_CHECK(node.allows(url));
  for (const auto* url : {"http://a.test/hooks", "https://a.test/hooks2", "https://a.test/?/hooks",
                          "https://a.test/hooks/../x", "https://a.test/hooks/%2e%2E/x", "https://a.test/hooks/..;/x",
                          "http://b.test:8080", "http://b.test.c.test", "http://b.test:80@c.test"})
    CAF_CHECK(!node.allows(url));
  CAF_CHECK(!config::parse_topology("[[node]]\nallowed_urls = ['a.test']", "f"));
}
