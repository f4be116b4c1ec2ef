#define CAF_SUITE random_rotation

#include "tests/unit/actors/builtin/log_folder.hpp"

#include "caf/test/unit_test.hpp"

#include <deque>
#include <random>

using namespace troupe::builtin;
namespace fs = std::filesystem;

namespace {

/// A writer and a rotation, as steps between which anything may happen.
struct rotation_run {
  enum class move { rename, copy_truncate, rename_copy };

  unsigned seed;
  std::mt19937 random{seed};
  const std::size_t scheme = random() % 5;
  const move how = static_cast<move>(random() % 3);
  const bool compresses = random() % 2 == 0;
  const std::size_t pace = 2 + random() % 12;
  log_folder logs{};
  std::deque<std::function<void()>> steps{};
  std::string expected{};

  std::string rotated(int number) const {
    const auto n = std::to_string(number);
    return std::array{"app.log." + n, "app.log-202701" + n, "app.2027-01-" + n + ".0.log", "app-" + n + ".log",
                      "old/app.log." + n}[scheme];
  }

  void plan_write(const std::string& name) {
    const auto line = "line " + std::to_string(expected.size()) + std::string(random() % 700, '.');
    expected += line + '|';
    steps.emplace_back([=, this] { logs.append(name, line + '\n'); });
  }

  void plan_copy(const std::string& from, const std::string& to, std::size_t first_bytes_min = 0) {
    steps.emplace_back([=, this] {
      const auto text = logs.content(from);
      logs.append(to, text.substr(0, std::max(random() % text.size(), first_bytes_min)));
    });
    steps.emplace_back([=, this] { logs.append(to, logs.content(from).substr(fs::file_size(logs.root / to))); });
  }

  void plan_rotation(const std::string& name) {
    if (how == move::copy_truncate) {
      plan_copy("app.log", name);
      steps.emplace_back([this] { logs.truncate("app.log"); });
    } else if (how == move::rename_copy) {
      steps.emplace_back([this] { logs.rename("app.log", "app.log.tmp"); });
      plan_copy("app.log.tmp", name, 10); // a file that is first seen as this copy is known by what it has then
      steps.emplace_back([this] { fs::remove(logs.root / "app.log.tmp"); });
    } else {
      steps.emplace_back([=, this] { logs.rename("app.log", name); });
      steps.emplace_back([this] { logs.append("app.log", ""); });
      plan_write(name);
    }
    const auto compresses_first = random() % 2 == 0;
    if (compresses_first)
      plan_compression(name);
    for (auto lines = 1 + random() % 3; lines > 0; --lines)
      plan_write("app.log");
    if (!compresses_first)
      plan_compression(name);
  }

  void plan_compression(const std::string& name) {
    if (!compresses)
      return;
    steps.emplace_back([=, this] { logs.append(name + ".gz", ""); });
    steps.emplace_back([=, this] { logs.compress(name); });
    steps.emplace_back([=, this] { fs::remove(logs.root / name); });
  }

  void take_steps(std::size_t count) {
    for (; count > 0 && !steps.empty(); --count, steps.pop_front())
      steps.front()();
  }

  /// The rotation also goes on while the follower works. In a busy directory, no listing is ever current.
  void overlap(bool is_busy) {
    logs.on_progress = [=, this] {
      if (random() % (8 * pace) == 0)
        take_steps(1 + random() % 5);
      if (is_busy)
        logs.touch("");
    };
  }

  void check(bool is_linked, bool overlaps) {
    logs.pattern = std::array{"app.log", "*.log", "app*"}[random() % 3];
    fs::create_directory(logs.root / "old");
    if (is_linked) {
      logs.link("links/app.log", "../app.log");
      logs.base = "links/";
    }
    plan_write("app.log");
    take_steps(1);
    logs.step();
    for (auto number = 10; number < 23; ++number)
      plan_rotation(rotated(number));
    const auto is_busy = overlaps && random() % 2 == 0;
    if (overlaps)
      overlap(is_busy);
    for (; !steps.empty(); take_steps(1)) {
      if (random() % 8 == 0)
        logs.follower.reset();
      for (auto turns = random() % pace == 0 ? 1 + random() % (is_busy ? 30 : 4) : 0; turns > 0; --turns)
        logs.step();
    }
    logs.on_progress = [] {};
    auto found = logs.run();
    const auto is_right = found == expected && logs.records.empty() && logs.warnings.empty();
    CAF_CHECK(is_right);
    if (is_right)
      return;
    std::erase(found, '.');
    std::erase(expected, '.');
    CAF_ERROR("seed " << seed << ", " << logs.base << logs.pattern << " to " << rotated(10) << ", move "
                      << static_cast<int>(how) << ", compresses " << compresses << ", busy " << is_busy
                      << ", other logs " << logs.records.size() << '\n'
                      << logs.warnings << found << '\n'
                      << expected);
  }
};

} // namespace

CAF_TEST(every line is read once and in order under any rotation) {
  for (unsigned seed = 1; seed <= 90; ++seed)
    rotation_run{seed}.check(seed > 60, false);
}

CAF_TEST(that holds while a rotation overlaps a listing or a read) {
  for (unsigned seed = 1; seed <= 120; ++seed)
    rotation_run{seed}.check(seed % 4 == 0, true);
}
