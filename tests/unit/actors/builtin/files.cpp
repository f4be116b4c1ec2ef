#define CAF_SUITE files

#include "actors/builtin/file_tail.hpp"
#include "actors/builtin/line_writer.hpp"

#include "caf/test/unit_test.hpp"

#include <fstream>

using namespace troupe::builtin;
namespace fs = std::filesystem;

namespace {

struct fixture {
  fs::path root;
  fs::path allowed;

  fixture() {
    std::string pattern = fs::temp_directory_path() / "troupe-files-XXXXXX";
    root = ::mkdtemp(pattern.data());
    fs::create_directory(allowed = root / "logs");
  }
  ~fixture() { fs::remove_all(root); }

  file_location at(const std::string& path = "log") const { return {{allowed.string()}, path}; }
  void append(const std::string& name, const std::string& text) const {
    std::ofstream{allowed / name, std::ios::app} << text;
  }
  void rename(const std::string& from, const std::string& to) const { fs::rename(allowed / from, allowed / to); }
  std::string content(const std::string& name = "log") const { return at().open(name, 0).value().read(0, 1000); }

  static std::string drain(file_tail& tail) {
    std::string all;
    for (auto lines = tail.read(); !lines.empty(); lines = tail.read())
      for (auto& line : lines)
        all += line + '|';
    return all;
  }

  template <class Action>
  static bool fails_with(std::string_view text, Action action) {
    try {
      action();
    } catch (const std::exception& thrown) {
      return std::string_view{thrown.what()}.find(text) != text.npos;
    }
    return false;
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(files, fixture)

CAF_TEST(only complete lines are read and long ones are split) {
  append("log.1", "earlier\n");
  file_tail tail{at(), {}};
  CAF_CHECK_EQUAL(drain(tail), "");
  append("log", "\xEF\xBB\xBFone\r\n\ntw");
  CAF_CHECK_EQUAL(drain(tail), "one||");
  std::string longest(file_tail::line_max_bytes, 'x');
  append("log", "o\n" + longest + "y\n");
  CAF_CHECK(drain(tail) == "two|" + longest + "|y|");
}

CAF_TEST(a renamed file is read until its successor has data) {
  append("log", "1\n");
  file_tail tail{at(), {}};
  CAF_CHECK_EQUAL(drain(tail), "1|");
  rename("log", "any-name");
  append("log", "");
  CAF_CHECK_EQUAL(drain(tail), "");
  append("any-name", "2\n3");
  append("log", "4\n");
  CAF_CHECK_EQUAL(drain(tail), "2|3|4|");
}

CAF_TEST(rotations during a restart lose nothing) {
  append("log", "1\n");
  file_tail before{at(), {}};
  CAF_CHECK_EQUAL(drain(before), "1|");
  append("log", "2\n");
  rename("log", "log.2");
  append("log.1", "3\n");
  append("log.3.gz", "compressed\n");
  append("log", "1\n4\n");
  file_tail after{at(), before.position()};
  CAF_CHECK_EQUAL(drain(after), "2|3|1|4|");
}

CAF_TEST(late lines of a rotated file are read once) {
  append("log", "a1\n");
  file_tail tail{at(), {}};
  CAF_CHECK_EQUAL(drain(tail), "a1|");
  rename("log", "log.1");
  append("log", "b1\n");
  CAF_CHECK_EQUAL(drain(tail), "b1|");
  append("log.1", "a2\n");
  CAF_CHECK_EQUAL(drain(tail), "a2|");
  rename("log.1", "log.2");
  rename("log", "log.1");
  append("log", "c1\n");
  append("log.2", "a3\n");
  fs::last_write_time(allowed / "log.2", fs::last_write_time(allowed / "log") + std::chrono::seconds{1});
  file_tail restarted{at(), tail.position()};
  CAF_CHECK_EQUAL(drain(restarted), "a3|c1|");
  CAF_CHECK_EQUAL(drain(tail), "a3|c1|");
}

CAF_TEST(the zeros that a truncation leaves before a writer are skipped) {
  append("log", "1\n");
  file_tail tail{at(), {}};
  CAF_CHECK_EQUAL(drain(tail), "1|");
  fs::resize_file(allowed / "log", 0);
  fs::resize_file(allowed / "log", 3 * file_tail::line_max_bytes + 7);
  CAF_CHECK(drain(tail).empty());
  append("log", "2\n");
  CAF_CHECK(drain(tail) == "2|");
}

CAF_TEST(a truncated file is continued in its copy if there is one) {
  append("log", "1\n");
  file_tail tail{at(), {}};
  CAF_CHECK_EQUAL(drain(tail), "1|");
  append("log", "2\n");
  fs::copy_file(allowed / "log", allowed / "log.1");
  fs::resize_file(allowed / "log", 0);
  append("log", "3\n4\n5\n");
  CAF_CHECK_EQUAL(drain(tail), "2|3|4|5|");
  fs::resize_file(allowed / "log", 0);
  append("log", "6\n");
  CAF_CHECK_EQUAL(drain(tail), "6|");
}

CAF_TEST(paths cannot leave the allowed directories) {
  fs::create_directory(root / "logs-2");
  fs::create_directory_symlink(root, allowed / "up");
  fs::create_symlink(root / "x", allowed / "link");
  ::mkfifo((allowed / "pipe").c_str(), 0600);
  for (auto& path : std::vector<std::string>{"../x", "up/x", "missing/../up/x", "../logs-2/x", root / "x"})
    CAF_CHECK(fails_with("outside", [&] { line_writer{at(path)}; }));
  CAF_CHECK(fails_with("symbolic link", [&] { line_writer{at("link")}; }));
  CAF_CHECK(fails_with("not a regular file", [&] { line_writer{at("pipe")}; }));
  CAF_CHECK(fails_with("is not set", [&] { file_location{{}, allowed / "x"}; }));
  CAF_CHECK(!fs::exists(root / "x"));
}

CAF_TEST(writers share a file and follow its rotation) {
  append("log", "torn");
  line_writer first{at()};
  line_writer second{at()};
  first.add("1");
  second.add("2");
  CAF_CHECK(first.sync() && second.sync() && !first.sync());
  rename("log", "log.1");
  first.add("3");
  first.sync();
  CAF_CHECK_EQUAL(content("log.1") + '|' + content(), "torn\n1\n2\n|3\n");
}

CAF_TEST(a claim removes uncommitted lines and keeps unknown content) {
  append("log", "unknown\n");
  std::optional<file_mark> committed;
  const file_claim lookup{"a", [&](std::uint64_t) { return committed; }};
  {
    line_writer writer{at()};
    writer.claim(lookup);
    writer.add("1");
    committed = writer.sync();
    writer.add("2");
    writer.sync();
    CAF_CHECK(fails_with("in use", [&] { line_writer{at()}.claim(lookup); }));
  }
  line_writer{at()}.claim(lookup);
  CAF_CHECK_EQUAL(content("log.old-1") + '|' + content(), "unknown\n|1\n");
}

CAF_TEST(an owner truncates nothing once its marker is gone) {
  std::optional<file_mark> committed;
  const auto lookup = [&](std::uint64_t) { return committed; };
  {
    line_writer owner{at()};
    owner.claim({"a", lookup});
    owner.add("1");
    committed = owner.sync();
    owner.end_claim("a");
  }
  append("log", "2\n");
  line_writer{at()}.claim({"a", lookup, true});
  CAF_CHECK_EQUAL(content("log.old-1") + '|' + content(), "1\n2\n|");
}

CAF_TEST(a claim stops a writer in the middle of its batch and only its owner can end it) {
  line_writer neighbour{at()};
  neighbour.add("1");
  {
    line_writer owner{at()};
    owner.claim({"a", [](std::uint64_t) { return std::nullopt; }});
    CAF_CHECK(fails_with("belongs to a file_sink", [&] { neighbour.sync(); }));
  }
  neighbour.end_claim("b");
  CAF_CHECK(fails_with("belongs to a file_sink", [&] { neighbour.require_unclaimed(); }));
  CAF_CHECK_EQUAL(content(), "");
  neighbour.end_claim("a");
  neighbour.add("2");
  neighbour.sync();
  CAF_CHECK_EQUAL(content(), "1\n2\n");
}

CAF_TEST_FIXTURE_SCOPE_END()
