#define CAF_SUITE journal_erasure
#include "caf/test/unit_test.hpp"

#include "tests/unit/runtime/storage/journal/journal_workshop.hpp"

using namespace troupe;
using namespace troupe::storage;

namespace {

struct erased_journal {
  explicit erased_journal(std::uint64_t seed) : random(seed), options(test::small_journal(100, 2 + seed % 3)) {
    open();
  }

  /// What is not flushed must come back.
  void open() {
    std::vector<test::appended> replayed;
    auto opened = journal::open(files, options, test::collect_into(replayed)).value();
    CAF_REQUIRE(opened.report.damage.empty());
    for (const auto& one : unflushed)
      CAF_REQUIRE_EQUAL(std::ranges::count(replayed, one), 1);
    log = std::move(opened.log);
  }

  void write(const std::string& word) {
    unflushed.push_back({0, end, end + 1, word + std::string(random.below(60'000), '-') + word});
    test::append(*log, unflushed.back());
    CAF_REQUIRE(log->commit());
    ++end;
  }

  void flush() {
    unflushed.clear();
    log->checkpointed(test::journal_partition(0), offset{end});
    CAF_REQUIRE(log->release());
  }

  bool holds(const std::string& word) const {
    return std::ranges::any_of(files.list(options.directory).value(), [&](const std::string& name) {
      return files.content(options.directory + '/' + name)->find(word) != std::string::npos;
    });
  }

  random_source random;
  test::simulated_file_system files;
  journal_options options;
  std::unique_ptr<journal> log;
  std::vector<test::appended> unflushed;
  std::int64_t end = 0;
};

} // namespace

CAF_TEST(an erasure removes all older batches and no newer one through writes and power cuts) {
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    erased_journal one{seed};
    for (auto count = 1 + one.random.below(30); count > 0; --count) {
      one.write("secret");
      one.flush();
    }
    CAF_REQUIRE(one.holds("secret"));
    one.log->begin_erasure();
    auto cut_at = one.random.below(6);
    for (std::uint64_t step = 0;; ++step) {
      CAF_REQUIRE_LESS(step, 100u);
      if (step == cut_at) {
        one.files.crash_after(one.random.below(5));
        while (one.log->erase_some() && one.files.list("data")) {
        }
        one.files.power_cut(one.random);
        one.files.restart();
        one.open();
        one.log->begin_erasure();
      }
      if (one.log->erase_some().value() == journal::erasure_progress::done)
        break;
      one.flush();
      if (one.random.one_in(2))
        one.write("later");
    }
    CAF_CHECK(!one.holds("secret"));
    one.open();
  }
}
