#define CAF_SUITE log_rotation

#include "actors/builtin/file_tail.hpp"
#include "actors/builtin/log_follower.hpp"
#include "actors/builtin/log_names.hpp"

#include "caf/test/unit_test.hpp"

#include <fstream>
#include <random>

#include <zlib.h>

using namespace troupe::builtin;
namespace fs = std::filesystem;

namespace {

/// Real files, whose times and follower use a virtual clock.
struct log_folder {
  fs::path root;
  std::string pattern = "app.log";
  record_start starts_record;
  std::map<std::string, std::string> positions;
  std::map<std::string, std::string> records; ///< by log, each followed by '|'
  std::string warnings;
  std::optional<log_follower> follower; ///< reset() is a restart
  std::int64_t now_ms = 1'000'000;
  fs::file_time_type written_at = fs::file_time_type::clock::now();

  log_folder() {
    std::string name = fs::temp_directory_path() / "troupe-logs-XXXXXX";
    root = ::mkdtemp(name.data());
  }
  ~log_folder() { fs::remove_all(root); }

  void touch(const std::string& name) { fs::last_write_time(root / name, written_at += std::chrono::milliseconds{10}); }
  void append(const std::string& name, const std::string& text) {
    fs::create_directories((root / name).parent_path());
    std::ofstream{root / name, std::ios::app} << text;
    touch(name);
  }
  void rename(const std::string& from, const std::string& to) const { fs::rename(root / from, root / to); }
  void truncate(const std::string& name) {
    fs::resize_file(root / name, 0);
    touch(name);
  }
  user_file open(const std::string& name) const { return file_location{{root}, "x"}.open(name, 0).value(); }
  std::string content(const std::string& name) const { return open(name).read(0, INT32_MAX); }
  /// Keeps the original.
  void compress(const std::string& name) {
    auto* file = ::gzopen((root / (name + ".gz")).c_str(), "w1");
    ::gzputs(file, content(name).c_str());
    ::gzclose(file);
    fs::last_write_time(root / (name + ".gz"), fs::last_write_time(root / name));
  }

  void step() {
    if (!follower)
      follower.emplace(
          log_listing{{{root}, "x"}, pattern, {starts_record, [this](const auto& text) { warnings += text + '\n'; }}},
          positions);
    const auto made = follower->read(now_ms);
    for (const auto& [name, values] : made.records)
      for (const auto& value : values)
        records[name] += value + '|';
    for (const auto& [name, position] : made.positions)
      if (position)
        positions[name] = *position;
      else
        positions.erase(name);
    now_ms += made.wait_ms;
  }
  /// Takes the records of app.log.
  std::string run(std::int64_t time_ms = 40'000) {
    for (auto end_ms = now_ms + time_ms; now_ms < end_ms;)
      step();
    auto taken = records.extract("app.log");
    return taken ? taken.mapped() : "";
  }
  bool has_one_warning(std::string_view text) const {
    return std::ranges::count(warnings, '\n') == 1 && warnings.find(text) != text.npos;
  }
};

/// The follower runs or restarts between any two steps of the writer and of the rotation.
void rotate_at_random(unsigned seed) {
  std::mt19937 random{seed};
  log_folder logs;
  logs.pattern = std::array{"app.log", "*.log", "app*"}[random() % 3];
  const auto scheme = random() % 5;
  const auto copies = random() % 2 == 0;
  const auto compresses = random() % 2 == 0;
  const auto pace = 2 + random() % 12;
  auto rotated = [&](int number) {
    const auto n = std::to_string(number);
    return std::array{"app.log." + n, "app.log-202701" + n, "app.2027-01-" + n + ".0.log", "app-" + n + ".log",
                      "old/app.log." + n}[scheme];
  };
  auto meanwhile = [&] {
    if (random() % 8 == 0)
      logs.follower.reset();
    for (auto steps = random() % pace == 0 ? 1 + random() % 4 : 0; steps > 0; --steps)
      logs.step();
  };
  std::string expected;
  auto write = [&](const std::string& name) {
    const auto line = "line " + std::to_string(expected.size()) + std::string(random() % 700, '.');
    logs.append(name, line + '\n');
    expected += line + '|';
    meanwhile();
  };
  fs::create_directory(logs.root / "old");
  write("app.log");
  logs.step();
  for (auto number = 10; number < 23; ++number) {
    const auto name = rotated(number);
    if (copies) {
      const auto text = logs.content("app.log");
      const auto part = random() % text.size();
      logs.append(name, text.substr(0, part));
      meanwhile();
      logs.append(name, text.substr(part));
      meanwhile();
      logs.truncate("app.log");
    } else {
      logs.rename("app.log", name);
      meanwhile();
      logs.append("app.log", "");
      write(name);
    }
    for (auto lines = 1 + random() % 3; lines > 0; --lines)
      write("app.log");
    if (compresses) {
      logs.append(name + ".gz", "");
      meanwhile();
      logs.compress(name);
      meanwhile();
      fs::remove(logs.root / name);
    }
  }
  auto found = logs.run();
  if (found != expected || !logs.records.empty() || !logs.warnings.empty()) {
    std::erase(found, '.');
    std::erase(expected, '.');
    CAF_ERROR("seed " << seed << ", " << logs.pattern << " to " << rotated(10) << ", copies " << copies
                      << ", compresses " << compresses << ", other logs " << logs.records.size() << '\n'
                      << logs.warnings << found << '\n'
                      << expected);
  }
}

} // namespace

CAF_TEST(every line is read once and in order under any rotation) {
  for (unsigned seed = 1; seed <= 60; ++seed)
    rotate_at_random(seed);
}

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

CAF_TEST(a pattern follows no symbolic link and reads the other logs) {
  log_folder outside;
  outside.append("secret.log", "secret\n");
  fs::create_symlink(outside.root / "secret.log", root / "link.log");
  fs::create_directory_symlink(outside.root, root / "folder");
  pattern = "**/*.log";
  append("app.log", "1\n");
  CAF_CHECK_EQUAL(run(), "1|");
  CAF_CHECK(records.empty() && has_one_warning("link.log is a symbolic link"));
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
