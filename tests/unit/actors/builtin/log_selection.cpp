#define CAF_SUITE log_selection

#include "actors/builtin/line_writer.hpp"
#include "actors/builtin/log_names.hpp"
#include "tests/unit/actors/builtin/log_folder.hpp"

#include "caf/test/unit_test.hpp"

using namespace troupe::builtin;
using namespace std::string_literals;
namespace fs = std::filesystem;

CAF_TEST(an exclusion matches the end of a path and the files rotated from it) {
  for (const auto* pattern : {"debug.log", "*.log", "shop/*", "log/**", "/var/log/*/debug.log", "**/d*.log"})
    for (const auto* path : {"/var/log/shop/debug.log", "/var/log/shop/debug.log.2.gz"})
      CAF_CHECK(matches_exclusion(pattern, path));
  for (const auto* pattern : {"bug.log", "debug", "shop", "/shop/*", "*.gz", "log/*.log"})
    CAF_CHECK(!matches_exclusion(pattern, "/var/log/shop/debug.log"));
}

CAF_TEST(a position keeps the paths behind a link) {
  const log_position position{{{.next = {1, 0}, .linked_path = "/a b\n"}, {.next = {2, 5}, .linked_path = "/c"}}, 7};
  const auto read = log_position::parse(position.to_string());
  CAF_CHECK_EQUAL(read.files.at(0).linked_path + read.files.at(1).linked_path, "/a b\n/c");
  const std::string of_earlier_release = "2 5 9 8 3 4 0 1 7 1\n1 6 9 8 3 4 1 0";
  CAF_CHECK_EQUAL(log_position::parse(of_earlier_release).to_string(), of_earlier_release);
}

CAF_TEST_FIXTURE_SCOPE(log_selection, log_folder)

CAF_TEST(a moved link is followed after the old file has been finished) {
  auto release = 0;
  for (const auto restarts : {false, true}) {
    const auto old_one = "v" + std::to_string(++release);
    const auto new_one = "v" + std::to_string(++release);
    positions.clear();
    append(old_one + "/app.log", "1\n");
    link("current", old_one);
    follow("current/", "app.log");
    CAF_CHECK_EQUAL(run(), "1|");
    for (const auto& [from, to] : {std::pair{old_one, new_one}, {new_one, old_one}, {old_one, new_one}}) {
      append(from + "/app.log", "last\n");
      append(to + "/app.log", "first\n");
      link("current", to);
      if (restarts)
        follower.reset();
      const auto lines = run(1'000);
      CAF_CHECK_EQUAL(lines, "last|first|");
    }
  }
  CAF_CHECK_EQUAL(warnings, "");
}

CAF_TEST(a directory may be replaced and be missing meanwhile) {
  append("logs/app.log", "1\n");
  follow("logs/", "*.log");
  CAF_CHECK_EQUAL(run(), "1|");
  rename("logs", "old");
  append("old/app.log", "2\n");
  CAF_CHECK_EQUAL(run(), "2|");
  CAF_CHECK(has_one_problem("can no longer be followed"));
  append("old/app.log", "3\n");
  append("logs/app.log", "4\n");
  CAF_CHECK_EQUAL(run(), "3|4|");
  CAF_CHECK(follower->problems(now_ms).empty());
}

CAF_TEST(a directory that is moved back continues where it was) {
  append("logs/app.log", "1\n");
  follow("logs/", "app.log");
  CAF_CHECK_EQUAL(run(), "1|");
  rename("logs", "old");
  append("logs/app.log", "2\n");
  CAF_CHECK_EQUAL(run(), "2|");
  follower.reset();
  CAF_CHECK_EQUAL(run(), "");
  append("logs/app.log", "3\n");
  rename("logs", "bad");
  rename("old", "logs");
  append("logs/app.log", "4\n");
  CAF_CHECK_EQUAL(run(), "3|4|");
  follower.reset();
  append("logs/app.log", "5\n");
  CAF_CHECK_EQUAL(run(), "5|");
  CAF_CHECK_EQUAL(warnings, "");
}

CAF_TEST(an excluded directory is not entered) {
  log_folder outside;
  pattern = "**/*.log";
  exclusions = {"other/**", "archive/**"};
  link("other", outside.root);
  link("archive/further", outside.root);
  append("app.log", "1\n");
  CAF_CHECK_EQUAL(run(), "1|");
  append("app.log", "2\n");
  rename("app.log", "archive/app.log.1");
  follower.reset();
  CAF_CHECK_EQUAL(run(), "2|");
  CAF_CHECK_EQUAL(warnings, "");
}

CAF_TEST(a link that is moved out of the allowed directories is not followed) {
  log_folder outside;
  outside.append("app.log", "secret\n");
  append("v1/app.log", "1\n");
  link("current", "v1");
  follow("current/", "app.log");
  line_writer writer{file_location{{root}, "current/out"}};
  CAF_CHECK_EQUAL(run(), "1|");
  link("current", outside.root);
  CAF_CHECK_EQUAL(run(), "");
  CAF_CHECK(has_one_problem("outside this node's file_directories"));
  auto is_refused = false;
  try {
    writer.add("2");
  } catch (const std::runtime_error&) {
    is_refused = true;
  }
  CAF_CHECK(is_refused && !fs::exists(outside.root / "out"));
}

CAF_TEST(a writer follows a moved link between its batches) {
  for (const std::string name : {"shared", "claimed"}) {
    fs::create_directory(root / "v1");
    fs::create_directory(root / "v2");
    link("current", "v1");
    line_writer writer{file_location{{root}, "current/" + name}};
    if (name == "claimed")
      writer.claim({"a", [](std::uint64_t) { return std::nullopt; }});
    writer.add("1");
    link("current", "v2");
    writer.add("2");
    writer.sync();
    writer.add("3");
    writer.sync();
    CAF_CHECK_EQUAL(content("v1/" + name) + '|' + content("v2/" + name), "1\n2\n|3\n");
  }
}

CAF_TEST(an excluded file is not read and continues when it is included again) {
  pattern = "*";
  for (const auto* name : {"app.log", "debug.log"})
    append(name, "1\n");
  CAF_CHECK_EQUAL(run(), "1|");
  CAF_CHECK_EQUAL(records["debug.log"], "1|");
  records.clear();
  exclusions = {"debug.log"};
  follower.reset();
  for (const auto* name : {"app.log", "debug.log"})
    append(name, "2\n");
  rename("debug.log", "debug.log.1");
  CAF_CHECK_EQUAL(run(), "2|");
  CAF_CHECK(records.empty());
  exclusions.clear();
  follower.reset();
  run();
  CAF_CHECK_EQUAL(records["debug.log"], "2|");
}

CAF_TEST(only the existing files start at their end) {
  pattern = "*.log*";
  append("app.log.2", "0\n");
  compress("app.log.2");
  fs::remove(root / "app.log.2");
  append("app.log.1", "1\n");
  append("app.log", "2\nhal");
  skip_before_ns = std::numeric_limits<std::int64_t>::max();
  CAF_CHECK_EQUAL(run(), "");
  append("app.log", "f\n");
  append("new.log", "3\n");
  CAF_CHECK_EQUAL(run(), "half|");
  follower.reset();
  rename("app.log", "app.log.0");
  append("app.log", "4\n");
  CAF_CHECK_EQUAL(run(), "4|");
  CAF_CHECK(records == (std::map<std::string, std::string>{{"new.log", "3|"}}));
  CAF_CHECK_EQUAL(warnings, "");
}

CAF_TEST(an old file starts at its end and keeps its header) {
  pattern = "*.log";
  append("app.log", "day,sold\n1,2\n");
  append("new.log", "1\n");
  skip_before_ns = open("new.log").modified_ns();
  CAF_CHECK_EQUAL(run(), "");
  CAF_CHECK_EQUAL(records["new.log"], "1|");
  append("app.log", "3,4\n");
  CAF_CHECK_EQUAL(run(), "3,4|");
  CAF_CHECK_EQUAL(csv_header, "day,sold");
}

CAF_TEST(a binary file is left out with a warning) {
  pattern = "*log";
  append("app.log", "1\n");
  append("lastlog", "time\npts/0"s + std::string(27, '\0') + "192.0.2.1");
  fs::resize_file(root / "lastlog", std::int64_t{1} << 30);
  append("lastlog", "time");
  CAF_CHECK_EQUAL(run(), "1|");
  CAF_CHECK(records.empty());
  CAF_CHECK(has_one_problem("its format is binary") && has_one_warning("options.exclude_files"));
  CAF_CHECK_EQUAL(unreadable_format_of("a\0b\0c\0\n\0d\0"s), "binary"); // UTF-16 without its mark
  for (const auto& text : {"a\0\nb\0\nc\0\n"s, "torn\0\0\0\0\0next\n"s, "8=FIX\0019=5\00135=0\001\n"s})
    CAF_CHECK_EQUAL(unreadable_format_of(text), "");
}

CAF_TEST_FIXTURE_SCOPE_END()
