#define CAF_SUITE log_rotation

#include "actors/builtin/file_tail.hpp"
#include "actors/builtin/log_names.hpp"
#include "tests/unit/actors/builtin/log_folder.hpp"

#include "caf/test/unit_test.hpp"

#include <random>

using namespace troupe::builtin;
namespace fs = std::filesystem;

CAF_TEST(patterns match as in a shell) {
  for (const auto* path : {"a.log", "x/a.log", "x/y/a.log", "x/"})
    CAF_CHECK(matches_pattern("**/*.log", path));
  for (const auto* path : {"a.log", "x/.a.log", "x/y/a.log", "x/y/", "x/a.log.1"})
    CAF_CHECK(!matches_pattern("*/*.log", path));
  CAF_CHECK(matches_pattern("a[1].log", "a[1].log") && matches_pattern("a[1].log", "a1.log"));
}

CAF_TEST_FIXTURE_SCOPE(log_rotation, log_folder)

CAF_TEST(a pattern follows logs as they come and go) {
  pattern = "*/*.log";
  run();
  for (auto i = 0; i < 100; ++i)
    append("pod/w-" + std::to_string(i) + ".log", "started\n");
  run();
  CAF_CHECK_EQUAL(std::ranges::count_if(records, [](const auto& one) { return one.second == "started|"; }), 100);
  CAF_CHECK(has_one_warning("no file matches"));
  append("pod/w-0.log", "again\n");
  append("other/a.log", "a\n");
  run();
  CAF_CHECK_EQUAL(records["pod/w-0.log"], "started|again|");
  fs::remove_all(root / "pod");
  run();
  CAF_CHECK_EQUAL(positions.size(), 1U);
  CAF_CHECK(has_one_warning("no file matches"));
}

CAF_TEST(a pattern follows no link out of the allowed directories and reads the other logs) {
  log_folder outside;
  outside.append("secret.log", "secret\n");
  fs::create_symlink(outside.root / "secret.log", root / "link.log");
  fs::create_directory_symlink(outside.root, root / "folder");
  pattern = "**/*.log";
  append("app.log", "1\n");
  CAF_CHECK_EQUAL(run(), "1|");
  CAF_CHECK(records.empty() && follower->problems(now_ms).size() == 2);
  fs::remove(root / "folder");
  run();
  CAF_CHECK(has_one_problem("link.log is a symbolic link") && has_one_problem("file_directories"));
}

CAF_TEST(a file is read once however many links lead to it) {
  append("logs/app.log", "1\n");
  append("data/shop/web.log", "2\n");
  link("logs/a.log", "app.log");
  link("logs/loop", ".");
  link("logs/self.log", "self.log");
  link("logs/shop", root / "data/shop/");
  link("logs/store", "shop");
  follow("logs/", "**/*.log");
  CAF_CHECK_EQUAL(run(), "1|");
  CAF_CHECK(records.size() == 1 && records["shop/web.log"] == "2|");
  CAF_CHECK(has_one_problem("self.log"));
}

CAF_TEST(a link may be pointed at the next file and back) {
  append("blue", "1\n");
  link("app.log", "blue");
  CAF_CHECK_EQUAL(run(), "1|");
  follower.reset();
  append("blue", "2\n");
  append("green", "3\n");
  link("app.log", "green");
  CAF_CHECK_EQUAL(run(), "2|3|");
  link("app.log", "blue");
  append("blue", "4\n");
  CAF_CHECK_EQUAL(run() + warnings, "4|");
}

CAF_TEST(no change of the pattern repeats or loses a line) {
  const std::vector<std::pair<std::string, std::string>> patterns{
      {"shop/", "app.log"}, {"shop/", "app*"}, {"", "*/app.log"}, {"", "**/*.log"}, {"links/", "*.log"}};
  for (const auto& first : patterns)
    for (const auto& second : patterns)
      for (const auto rotates : {false, true}) {
        log_folder logs;
        logs.append("app.log", "other\n");
        logs.append("shop/app.log", "1\n");
        logs.link("links/web.log", "../shop/app.log");
        std::string found;
        auto read_with = [&](const auto& chosen) {
          logs.follow(chosen.first, chosen.second);
          for (auto steps = 0; steps < 5; ++steps)
            logs.step();
          for (const auto& [name, lines] : std::exchange(logs.records, {}))
            found += lines == "other|" ? "" : lines;
        };
        read_with(first);
        logs.append("shop/app.log", "2\n");
        if (rotates)
          logs.rename("shop/app.log", "shop/app.log.1");
        logs.append("shop/app.log", "3\n");
        read_with(second);
        logs.append("shop/app.log", "4\n");
        read_with(first);
        const auto change =
            first.first + first.second + " to " + second.first + second.second + (rotates ? " rotated " : " ");
        CAF_CHECK_EQUAL(change + found, change + "1|2|3|4|");
      }
}

CAF_TEST(the dated files of another logger are never read) {
  for (unsigned seed = 1; seed <= 40; ++seed) {
    std::mt19937 random{seed};
    log_folder logs;
    auto day = 10;
    auto write_neighbour = [&] { logs.append("app-2026-01-" + std::to_string(day) + ".log", "foreign\n"); };
    if (seed % 2 == 0)
      logs.append("app.log", "");
    write_neighbour();
    logs.step();
    std::string expected;
    for (auto turn = 0; turn < 20; ++turn) {
      write_neighbour();
      day += random() % 3 == 0 ? 1 : 0;
      if (random() % 4 == 0) {
        logs.append("app.log", std::to_string(turn) + '\n');
        expected += std::to_string(turn) + '|';
        if (random() % 2 == 0)
          logs.rename("app.log", "app.log." + std::to_string(turn));
      }
      if (random() % 3 == 0)
        logs.follower.reset();
      else
        logs.step();
    }
    CAF_CHECK_EQUAL(logs.run(), expected);
  }
}

CAF_TEST(an empty log may be rotated to dated names during an outage) {
  append("app-2026-01-29.log", "earlier\n");
  append("app.log", "");
  CAF_CHECK_EQUAL(run(), "");
  follower.reset();
  append("app-2026-01-30.log", "1\n");
  append("app-2026-01-31.log", "2\n");
  append("app.log", "3\n");
  CAF_CHECK_EQUAL(run() + warnings, "1|2|3|");
}

CAF_TEST(a skipped file that looks rotated is reported) {
  append("app.log", "1\n");
  CAF_CHECK_EQUAL(run(), "1|");
  follower.reset();
  rename("app.log", "app.log.monday");
  append("app.log.tuesday", "2\n");
  append("app-error.log", "foreign\n");
  append("app.log", "3\n");
  CAF_CHECK_EQUAL(run(), "3|");
  CAF_CHECK(has_one_warning("app.log.tuesday") && has_one_problem("app.log.tuesday"));
}

CAF_TEST(a last line without a line end is reported or sent after its timeout) {
  append("app.log", "1\n2");
  CAF_CHECK(run(5'000) == "1|" && follower->problems(now_ms).empty());
  CAF_CHECK(run().empty() && has_one_problem("no line end"));
  line_timeout_ms = 5'000;
  follower.reset();
  CAF_CHECK_EQUAL(run(4'000), "");
  CAF_CHECK(run() == "2|" && follower->problems(now_ms).empty());
  append("app.log", "\r\n");
  CAF_CHECK(run().empty() && follower->problems(now_ms).empty());
  append("app.log", "\n3\n");
  CAF_CHECK_EQUAL(run(), "|3|");
}

CAF_TEST(progress keeps up with busy files and passes no unsent record) {
  pattern = "*.log";
  starts_record = [](std::string_view) { return true; };
  std::mt19937 random{1};
  std::map<std::string, std::vector<std::int64_t>> written_ms;
  for (const auto* name : {"0.log", "1.log", "2.log"})
    append(name, "");
  for (auto turn = 0; turn < 200; ++turn) {
    for (const auto& name : {std::string{"app.log"}, std::to_string(random() % 3) + ".log"}) {
      append(name, "line\n");
      written_ms[name].push_back(now_ms);
    }
    step();
    now_ms += 50;
    for (const auto& [name, times] : written_ms)
      CAF_REQUIRE(std::ranges::count(records[name], '|')
                  >= std::ranges::upper_bound(times, follower->reached_ms()) - times.begin());
  }
  CAF_CHECK(now_ms - follower->reached_ms() < 3'000);
  run(3'000);
  CAF_CHECK(now_ms - follower->reached_ms() <= 100);
}

CAF_TEST(neighbours and earlier rotations are not read) {
  append("app.log.1", "earlier\n");
  compress("app.log.1");
  rename("app.log.1.gz", "app.log.2.gz");
  append("app.log", "1\n");
  CAF_CHECK_EQUAL(run(), "1|");
  follower.reset();
  rename("app.log", "app.log.0");
  for (const auto* name : {"app-2.log", "app-error.log", "other/app.log.1", "app.log.lock"})
    append(name, "foreign\n");
  append("app.log", "2\n");
  CAF_CHECK_EQUAL(run() + warnings, "2|");
}

CAF_TEST(a gap is reported once) {
  append("app.log", "1\n");
  CAF_CHECK_EQUAL(run(), "1|");
  follower.reset();
  fs::remove(root / "app.log");
  append("app.log", "3\n");
  CAF_CHECK_EQUAL(run(), "3|");
  follower.reset();
  CAF_CHECK_EQUAL(run(), "");
  CAF_CHECK(has_one_warning("app.log may be missing"));
}

CAF_TEST(an open file is finished after its deletion) {
  append("app.log", "1\n");
  CAF_CHECK_EQUAL(run(), "1|");
  append("app.log", "2");
  fs::remove(root / "app.log");
  append("app.log", "3\n");
  CAF_CHECK_EQUAL(run() + warnings, "2|3|");
}

CAF_TEST(a copy that lacks the last lines is not read again) {
  pattern = "app.log*";
  append("app.log", "1\n2\n");
  append("app.log.1", "1\n");
  CAF_CHECK_EQUAL(run(), "1|2|");
  truncate("app.log");
  append("app.log", "3\n");
  CAF_CHECK_EQUAL(run() + warnings, "3|");
}

CAF_TEST(a compressed file is finished even if the follower restarts before its turn) {
  pattern = "*/app.log";
  for (auto i = 0; i < 100; ++i)
    append(std::to_string(i) + "/app.log", "1\n");
  run();
  follower.reset();
  for (const auto& [name, position] : positions) {
    append(name, "2\n");
    rename(name, name + ".1");
    append(name, "3\n");
    compress(name + ".1");
    fs::remove(root / (name + ".1"));
  }
  step();
  follower.reset();
  run();
  CAF_CHECK_EQUAL(std::ranges::count_if(records, [](const auto& one) { return one.second == "1|2|3|"; }), 100);
  CAF_CHECK_EQUAL(warnings, "");
}

CAF_TEST(a compressed file may reuse the inode and the time of another log) {
  pattern = "*.log";
  append("app.log", "1\n");
  append("other.log", "other\n");
  CAF_CHECK_EQUAL(run(), "1|");
  follower.reset();
  append("app.log", "2\n");
  fs::last_write_time(root / "app.log", fs::last_write_time(root / "other.log"));
  rename("app.log", "app.log.1");
  rename("other.log", "other.log.1");
  compress("other.log.1");
  rename("other.log.1", "app.log.1.gz");
  compress("app.log.1");
  fs::remove(root / "app.log.1");
  CAF_CHECK_EQUAL(run() + warnings, "2|");
}

CAF_TEST(a copy may get an inode that the listing has seen under another log) {
  for (const auto& [first, second] : {std::pair<std::string, std::string>{"a", "b"}, {"b", "a"}})
    for (auto moment = 0; moment < 45; ++moment) {
      log_folder logs;
      logs.pattern = "*/app*";
      logs.append("a/app.log", "a\n");
      logs.append("b/app.log", "b\n");
      logs.run(2'000);
      for (auto i = 0; i < 32; ++i) // so that the two logs are closed
        logs.append("c/app" + std::to_string(i), "c\n");
      logs.run(2'000);
      auto calls = 0;
      logs.on_progress = [&, first = first, second = second] {
        if (calls++ != moment)
          return;
        logs.append(first + "/app.1.log", first + '\n');
        logs.rename(first + "/app.log", second + "/app.1.log");
        logs.truncate(second + "/app.1.log");
        logs.append(second + "/app.1.log", second + '\n');
        fs::remove(logs.root / second / "app.log");
      };
      logs.touch("");
      logs.run(2'000);
      CAF_CHECK_EQUAL(logs.records["a/app.log"] + logs.records["b/app.log"] + logs.warnings, "a|b|");
      CAF_CHECK_EQUAL(logs.records.size(), 34U);
    }
}

CAF_TEST(a large gzip file is resumed and a damaged one reported) {
  pattern = "*.gz";
  std::string text;
  while (text.size() < 4'000'000)
    text += std::to_string(text.size()) + std::string(500, 'x') + '\n';
  for (const auto* name : {"whole", "half"}) {
    append(name, text);
    compress(name);
  }
  fs::resize_file(root / "half.gz", fs::file_size(root / "half.gz") / 2);
  while (records["whole.gz"].size() < 3'000'000)
    step();
  CAF_CHECK(has_one_problem("half.gz"));
  follower.reset();
  run();
  std::ranges::replace(text, '\n', '|');
  CAF_CHECK(records["whole.gz"] == text);
  CAF_CHECK(records["half.gz"].size() > 1'000'000 && text.starts_with(records["half.gz"]));
  CAF_CHECK(has_one_warning("half.gz may be missing"));
}

CAF_TEST(a record of several lines waits for its end) {
  starts_record = [](std::string_view line) { return !line.starts_with(' '); };
  append("app.log", "one\r\nerror\r\n at a\r\n");
  CAF_CHECK_EQUAL(run(500), "one|");
  follower.reset();
  append("app.log", " at b\r\n");
  CAF_CHECK_EQUAL(run(500), "");
  CAF_CHECK_EQUAL(run(1'000), "error\n at a\n at b|");
  const auto half = ' ' + std::string(file_tail::line_max_bytes / 2, 'x');
  append("app.log", "a\n" + half + "\nb\n" + half + '\n' + half + '\n');
  CAF_CHECK(run() == "a\n" + half + "|b\n" + half + '|' + half + '|');
}

CAF_TEST(positions are shared with earlier releases) {
  append("app.log.2", "0\n");
  append("app.log.1", "1\n");
  append("app.log", "2\n");
  positions["app.log"] = open("app.log").mark(2).to_string() + '\n' + open("app.log.1").mark(2).to_string();
  append("app.log.1", "late\n");
  append("app.log", "3\n");
  pattern = "*.log";
  CAF_CHECK_EQUAL(run() + warnings, "late|3|");
  const auto& stored = positions["app.log"];
  CAF_CHECK(file_mark::parse(stored) == open("app.log").mark(4));
  CAF_CHECK(file_mark::parse(stored.substr(stored.find('\n'))) == open("app.log.1").mark(7));
}

CAF_TEST_FIXTURE_SCOPE_END()
