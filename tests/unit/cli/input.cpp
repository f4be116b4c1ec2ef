#define CAF_SUITE command_input

#include "cli/produce/line_input.hpp"

#include "caf/test/unit_test.hpp"
#include "cli/consume/record_format.hpp"
#include "cli/produce/input_format.hpp"

#include <unistd.h>

using namespace troupe;
using namespace troupe::command;

namespace {

/// The two ends of a pipe.
struct pipe_pair {
  pipe_pair() { CAF_REQUIRE_EQUAL(::pipe(ends), 0); }
  ~pipe_pair() {
    ::close(ends[0]);
    close_input();
  }
  void write(std::string_view text) {
    CAF_REQUIRE_EQUAL(::write(ends[1], text.data(), text.size()), static_cast<ssize_t>(text.size()));
  }
  void close_input() {
    if (ends[1] >= 0)
      ::close(ends[1]);
    ends[1] = -1;
  }
  int ends[2];
};

} // namespace

CAF_TEST(only the first line loses a byte order mark) {
  CAF_CHECK(input_format{}.clean("\xef\xbb\xbfx\r", true) == "x");
  CAF_CHECK(input_format{}.clean("\xef\xbb\xbfx\ry", false) == "\xef\xbb\xbfx\ry");
  CAF_CHECK(!input_format{}.clean({"\xff\xfex\0", 4}, true));
  CAF_CHECK(input_format{}.clean("\xff\xfe binary", true).has_value());
}

CAF_TEST(a separator keeps backslashes that are no escapes) {
  CAF_CHECK_EQUAL(unescape("\\t|\\x41"), "\t|A");
  CAF_CHECK_EQUAL(unescape("\\q\\x4\\"), "\\q\\x4\\");
}

CAF_TEST(malformed JSON records name their field) {
  for (auto [line, word] : {std::pair{"[1]", "not a JSON object"},
                            {"{", "not a JSON object"},
                            {R"({"id":1})", "no \"value\""},
                            {R"({"value":"","headers":[{"key":"a","value":1}]})", "\"value\" must"},
                            {R"({"value_base64":"*"})", "base64"},
                            {R"({"value":"","timestamp":1.5})", "timestamp"},
                            {R"({"value":"","partition":4294967296})", "partition"},
                            {R"({"value":"","headers":[3]})", "headers"}}) {
    auto record = input_format{.kind = input_kind::json_lines, .keeps_partitions = true}.parse(line);
    CAF_REQUIRE(!record);
    CAF_CHECK_NOT_EQUAL(record.error().detail.find(word), std::string::npos);
  }
}

CAF_TEST(lines come whole and the last one needs no end) {
  pipe_pair input;
  line_input lines{input.ends[0]};
  CAF_REQUIRE(lines.fill().has_value());
  CAF_CHECK(!lines.next().has_value());
  input.write("one\n\ntw");
  CAF_REQUIRE(lines.fill().has_value());
  CAF_CHECK_EQUAL(std::string{lines.next().value_or("?")}, "one");
  CAF_CHECK_EQUAL(std::string{lines.next().value_or("?")}, "");
  CAF_CHECK(!lines.next().has_value());
  input.write("o\nthree");
  CAF_REQUIRE(lines.fill().has_value());
  CAF_CHECK_EQUAL(std::string{lines.next().value_or("?")}, "two");
  CAF_CHECK(!lines.next().has_value());
  CAF_CHECK(!lines.ended());
  input.close_input();
  CAF_REQUIRE(lines.fill().has_value());
  CAF_CHECK(lines.ended());
  CAF_CHECK_EQUAL(std::string{lines.next().value_or("?")}, "three");
  CAF_CHECK(!lines.next().has_value());
}

CAF_TEST(JSON fields are read in any letter case) {
  std::vector<std::string> warnings;
  auto record = input_format{.kind = input_kind::json_lines}.parse(
      R"({"Key":"anna","VALUE":"order","Timestamp":1790000000000,"Headers":[{"Key":"a","Value":"b"}],"offset":3})",
      &warnings);
  CAF_REQUIRE(record && record->key && record->value && record->headers.size() == 1);
  CAF_CHECK(record->key->view() == "anna" && record->value->view() == "order" && record->headers[0].key == "a");
  CAF_CHECK_EQUAL(record->timestamp.value(), 1790000000000);
  CAF_CHECK(warnings.empty());
}

CAF_TEST(suspicious JSON records are sent with a warning) {
  for (auto [line, words] : {std::pair{R"({"value":"","timestamp":1790000000})", "looks like seconds"},
                             {R"({"value":"","timestamp":1790000000000000})", "looks like microseconds"},
                             {R"({"value":"","kye":"a"})", "\"kye\" is ignored"},
                             {R"({"value":"","key":"a","Key":"b"})", "\"Key\" is ignored"}}) {
    std::vector<std::string> warnings;
    CAF_CHECK(input_format{.kind = input_kind::json_lines}.parse(line, &warnings).has_value());
    CAF_REQUIRE_EQUAL(warnings.size(), 1u);
    CAF_CHECK_NOT_EQUAL(warnings[0].find(words), std::string::npos);
  }
}

CAF_TEST(CR ends the lines only of a text without LF) {
  using texts = std::vector<std::string>;
  auto lines_of = [](std::string_view text, bool detects_cr) {
    pipe_pair input;
    input.write(text);
    input.close_input();
    texts found;
    for (line_input lines{input.ends[0], false, detects_cr}; !lines.ended();) {
      CAF_REQUIRE(lines.fill().has_value());
      while (auto line = lines.next())
        found.emplace_back(*line);
    }
    return found;
  };
  CAF_CHECK_EQUAL(lines_of("a\tb\r\rc\r", true), (texts{"a\tb", "", "c"}));
  CAF_CHECK_EQUAL(lines_of("a\rb", true), (texts{"a", "b"}));
  CAF_CHECK_EQUAL(lines_of("a\rb", false), (texts{"a\rb"}));
  CAF_CHECK_EQUAL(lines_of("a\nb\rc", true), (texts{"a", "b\rc"}));
  CAF_CHECK_EQUAL(lines_of("\x01\rb", true), (texts{"\x01\rb"}));
}
