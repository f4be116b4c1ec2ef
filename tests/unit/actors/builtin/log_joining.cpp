#define CAF_SUITE log_joining

#include "actors/builtin/file_tail.hpp"
#include "runtime/base/strings.hpp"
#include "tests/unit/actors/builtin/log_folder.hpp"

#include "caf/test/unit_test.hpp"

#include <random>

using namespace troupe;
using namespace troupe::builtin;
using namespace std::string_literals;

namespace {

/// `rest` is STREAM TAG TEXT.
std::string cri(const std::string& rest, int second = 0) {
  return "2026-01-31T12:00:" + strings::zero_padded(std::to_string(second), 2) + ".000000001Z " + rest;
}

std::string docker(const std::string& stream, const std::string& text) {
  return R"({"log":")" + text + R"(","stream":")" + stream + R"(","time":"2026-01-31T12:00:00Z"})";
}

std::string lines(const std::vector<std::string>& all) { return strings::join(all, "\n") + '\n'; }

/// As log_folder::run() returns them.
std::string joined(const std::vector<std::vector<std::string>>& records) {
  return strings::join(records, "", [](const auto& one) { return strings::join(one, "\n") + '|'; });
}

bool is_unindented(std::string_view line) { return !line.starts_with(' '); }

} // namespace

CAF_TEST(a header is a row of names before other rows) {
  for (const auto* start : {"a,b\n", "\xEF\xBB\xBF\"a\",\"b\"\r\n1,2\r\n", "Sales,\n\nshop,2025,2026-01\nx,1,2\n"})
    CAF_CHECK_EQUAL(find_csv_header(start).value_or(csv_header{.line = "", .separator = '?'}).separator, ',');
  CAF_CHECK_EQUAL(find_csv_header("Price, net;Shop;Day\n").value().separator, ';');
  for (const auto* start : {"a,b", "1,2\na,b\n", "ada,7\n", "2026-01-31,shop\n", "Starting, please wait\nStarted\n",
                            "Jan 31 12:00:59 h p: a, b\n", "{\"a\":1,\"b\":2}\n", "a=1, b=2\n"})
    CAF_CHECK(!find_csv_header(start));
}

CAF_TEST(a line with fewer cells than the rows below it is a title) {
  for (const std::string title : {"Sales, January\n", "Exported,2026-01-31\n\n", "At: 12:00, by ada\n", "a,b\nc,d\n"}) {
    const auto is_title = !title.starts_with("a,b");
    CAF_CHECK_EQUAL(find_csv_header(title + "day,sold,note\n1,2,\n").value().line, is_title ? "day,sold,note" : "a,b");
  }
  CAF_CHECK_EQUAL(find_csv_header("Sales, January\nday;sold;note\n1;2,5;x\n").value().line, "day;sold;note");
  for (const auto* start :
       {"name,city\nSmith, John,Paris\nada,London\n", "a;b\n1,5;2,5\n3,5;4,5\n", "a,b\nc,d,\ne,f,\n"})
    CAF_CHECK_EQUAL(find_csv_header(start).value().offset, 0);
}

CAF_TEST_FIXTURE_SCOPE(log_joining, log_folder)

CAF_TEST(runs of NUL bytes are skipped anywhere) {
  append("app.log", "1\n2\n3\n4\n");
  CAF_CHECK_EQUAL(run(), "1|2|3|4|");
  for (const auto size : {std::int64_t{600}, 3 * file_tail::line_max_bytes, std::int64_t{1} << 30})
    for (const std::string before : {"whole\n", "torn"}) {
      append("app.log", before);
      std::filesystem::resize_file(root / "app.log", std::filesystem::file_size(root / "app.log") + size);
      const auto early = run(2'000);
      append("app.log", "next\n");
      CAF_CHECK_EQUAL(early + run(2'000), std::string{strings::trim(before)} + "|next|");
    }
  append("app.log", "a\0b\n"s);
  CAF_CHECK(run() == "a\0b|"s);
  CAF_CHECK_EQUAL(warnings, "");
}

CAF_TEST(a writer may fill the end of a file that it has reserved) {
  append("app.log", "1\n2" + std::string(2 * file_tail::line_max_bytes, '\0'));
  CAF_CHECK_EQUAL(run(), "1|");
  std::fstream{root / "app.log"}.seekp(3) << "3\n4\n";
  touch("app.log");
  CAF_CHECK_EQUAL(run(), "23|4|");
  CAF_CHECK(follower->problems(now_ms).empty());
}

CAF_TEST(the parts of a container line are joined by their stream) {
  const auto a = cri("stdout P a"), b = cri("stderr F b"), c = cri("stdout F c");
  append("app.log", lines({b, a, b}));
  CAF_CHECK_EQUAL(run(), joined({{b}}));
  CAF_CHECK(has_one_problem("a container's line does not end"));
  follower.reset();
  append("app.log", lines({c}));
  CAF_CHECK_EQUAL(run(), joined({{a, c}, {b}}));
  const auto d = docker("stdout", R"(d\\n)"), e = docker("stderr", R"(e\n)"), f = docker("stdout", R"(f\n)");
  append("app.log", lines({d, e, f}));
  CAF_CHECK_EQUAL(run(), joined({{d, f}, {e}}));
}

CAF_TEST(a line that never ends does not hold back the other stream for ever) {
  const auto a = cri("stderr P a"), b = cri("stdout F b", 1), c = cri("stdout F c", 11);
  append("app.log", lines({a, b, c}));
  CAF_CHECK_EQUAL(run(1'000), joined({{a}, {b}, {c}}));
  line_timeout_ms = 5'000;
  follower.reset();
  append("app.log", lines({a}));
  CAF_CHECK_EQUAL(run(4'000), "");
  CAF_CHECK_EQUAL(run(2'000), joined({{a}}));
}

CAF_TEST(multiline applies to the message of each stream) {
  starts_record = is_unindented;
  const auto error = cri("stderr F Error"), frame = cri("stderr F   at f"), json = cri(R"(stdout F {"a":1})"),
             plain = cri("stdout F   plain");
  append("app.log", lines({error, json, frame, plain, error}));
  CAF_CHECK_EQUAL(run(), joined({{error, frame}, {json}, {plain}, {error}}));
  const auto first = docker("stderr", R"(Error\n)"), second = docker("stderr", R"(\u0020at f\n)");
  append("app.log", lines({first, second}));
  CAF_CHECK_EQUAL(run(), joined({{first, second}}));
}

CAF_TEST(a quoted cell may span lines) {
  append("app.log", "Report\r\nid;note\r\n1;5\" disk\r\n2;\"a\r\n");
  CAF_CHECK_EQUAL(run(), "Report|id;note|1;5\" disk|");
  follower.reset();
  append("app.log", "\r\n\"\"b\"\";\r\nc\"\r\n3;\r\n");
  CAF_CHECK_EQUAL(run(), "2;\"a\n\n\"\"b\"\";\nc\"|3;|");
  CAF_CHECK_EQUAL(csv_header, "id;note");
}

CAF_TEST(a quote in a sentence holds back no lines) {
  append("app.log", "Starting, please wait\nLoading, almost done\nBad request, \"GET /\nA, \"b,\"\nlast\n");
  CAF_CHECK_EQUAL(run(), "Starting, please wait|Loading, almost done|Bad request, \"GET /|A, \"b,\"|last|");
}

CAF_TEST(the records do not depend on where writes and restarts fall) {
  std::mt19937 random{1};
  std::string text;
  std::vector<std::vector<std::string>> expected;
  std::map<std::string, std::size_t> open_records;
  for (auto number = 0; number < 400 || !open_records.empty(); ++number) {
    const std::string stream = random() % 2 == 0 ? "stdout" : "stderr";
    const auto is_partial = number < 400 && random() % 3 == 0;
    const auto line = cri(stream + (is_partial ? " P " : " F ") + std::to_string(number));
    if (open_records.emplace(stream, expected.size()).second)
      expected.emplace_back();
    expected[open_records.at(stream)].push_back(line);
    if (!is_partial)
      open_records.erase(stream);
    text += line + '\n';
  }
  std::string seen;
  for (std::size_t at = 0, size = 0; at < text.size(); at += size) {
    size = 1 + random() % 300;
    append("app.log", text.substr(at, size));
    if (random() % 3 == 0)
      follower.reset();
    seen += run(300);
  }
  CAF_CHECK(seen == joined(expected));
}

CAF_TEST_FIXTURE_SCOPE_END()
