#define CAF_SUITE journal_wiped
#include "caf/test/unit_test.hpp"

#include "tests/unit/runtime/storage/journal/journal_workshop.hpp"

using namespace troupe;
using namespace troupe::storage;
using test::appended;
using test::collect_into;
using test::simulated_file_system;

namespace {

/// Large files with groups of 1 MiB, of which long stretches turn into something else.
struct fixture {
  simulated_file_system fs;
  journal_options options = test::small_journal(8192);
  std::vector<appended> written;
  std::vector<appended> replayed;
  journal_report report;
  std::unique_ptr<journal> log;

  fixture() { open(); }

  void open() {
    log.reset();
    replayed.clear();
    auto opened = journal::open(fs, options, collect_into(replayed));
    CAF_REQUIRE(opened);
    log = std::move(opened->log);
    report = std::move(opened->report);
  }

  void commit(int times) {
    for (int i = 0; i < times; ++i) {
      auto next = static_cast<std::int64_t>(written.size());
      written.push_back(
          {0, next, next + 1, std::string(limits::mib - block_size_bytes, static_cast<char>('a' + next))});
      test::append(*log, written.back());
      CAF_REQUIRE(log->commit());
    }
  }

  std::string path(std::uint64_t n) { return options.directory + "/" + journal_file_name(journal_file_number{n}); }

  /// Where group `i` of the first file begins.
  static std::uint64_t place(std::uint64_t i) { return 2 * block_size_bytes + i * limits::mib; }

  void wipe(std::uint64_t file, std::uint64_t from, std::uint64_t to, std::string_view with) {
    auto content = *fs.content(path(file));
    for (auto at = from; at < to; at += with.size())
      content.replace(at, with.size(), with);
    fs.plant_file(path(file), content);
  }

  std::vector<appended> all_but(std::size_t from, std::size_t to) {
    auto left = written;
    left.erase(left.begin() + static_cast<std::ptrdiff_t>(from), left.begin() + static_cast<std::ptrdiff_t>(to));
    return left;
  }
};

const std::string zeros(block_size_bytes, '\0');

} // namespace

CAF_TEST_FIXTURE_SCOPE(journal_wiped_tests, fixture)

CAF_TEST(a long stretch that was wiped hides nothing behind it) {
  commit(16);
  log.reset();
  auto before = *fs.content(path(1));
  for (auto& with : {zeros, before.substr(place(0), block_size_bytes)}) {
    fs.plant_file(path(1), before);
    wipe(1, place(2), place(14), with);
    open();
    CAF_CHECK(replayed == all_but(2, 14));
    CAF_REQUIRE_EQUAL(report.damage.size(), 1u);
    CAF_CHECK_EQUAL(report.damage[0].file, path(1));
    CAF_CHECK_EQUAL(report.damage[0].position, place(2));
  }
}

CAF_TEST(a stretch that was wiped across two files hides nothing behind it) {
  commit(12);
  CAF_REQUIRE(log->begin_next_file());
  commit(12);
  log.reset();
  wipe(1, place(2), options.file_size_bytes, zeros);
  wipe(2, block_size_bytes, block_size_bytes + 10 * limits::mib, zeros);
  open();
  CAF_CHECK(replayed == all_but(2, 22));
  CAF_REQUIRE_EQUAL(report.damage.size(), 1u);
}

CAF_TEST(an end that was wiped is missed and stays so until the journal goes on) {
  commit(16);
  log.reset();
  wipe(1, place(2), options.file_size_bytes, zeros);
  for (int times = 0; times < 2; ++times) {
    open();
    CAF_CHECK(replayed == all_but(2, 16));
    CAF_REQUIRE_EQUAL(report.damage.size(), 1u);
    CAF_CHECK_EQUAL(report.damage[0].file, path(1));
    CAF_CHECK_EQUAL(report.damage[0].position, place(2));
    CAF_CHECK(!report.cut);
  }
  written = replayed;
  commit(1);
  open();
  CAF_CHECK(replayed == written);
  CAF_CHECK(report.damage.empty());
}

CAF_TEST(a newest file that is gone is missed) {
  commit(2);
  CAF_REQUIRE(log->begin_next_file());
  commit(20);
  log.reset();
  fs.lose_file(path(2));
  open();
  CAF_CHECK(replayed == all_but(2, 22));
  CAF_REQUIRE_EQUAL(report.damage.size(), 1u);
  CAF_CHECK_EQUAL(report.damage[0].file, path(2));
}

CAF_TEST(without the mark everything is searched) {
  commit(16);
  log.reset();
  wipe(1, place(2), place(14), zeros);
  auto mark = journal_mark_path(options.directory);
  auto before = *fs.content(path(1));
  for (auto is_there : {true, false}) {
    if (is_there)
      fs.flip_bit(mark, 20, 3);
    else
      fs.lose_file(mark);
    fs.plant_file(path(1), before);
    open();
    CAF_CHECK(replayed == all_but(2, 14));
    CAF_CHECK_EQUAL(report.damage.size(), 1u);
    log.reset();
  }
}

CAF_TEST(the mark of a small file costs a write for each eighth of it) {
  int marks = 0;
  fs.on_operation = [&](std::string_view kind, const std::string& path) {
    marks += kind == "write" && path == journal_mark_path(options.directory);
  };
  commit(28);
  fs.on_operation = nullptr;
  CAF_CHECK_LESS(marks, 8);
  CAF_CHECK_GREATER(marks, 4);
}

CAF_TEST_FIXTURE_SCOPE_END()
