// Runs the scripts in scenarios/, which has a file for each section of docs/event-time.md and a scenario for each rule.
//
// A scenario begins with "== " and its rule, and gets a new cluster. scenario_cluster.hpp lists the commands.
// TROUPE_SCENARIO runs only those whose rule contains that text.
#define CAF_SUITE scenarios
#include "caf/test/unit_test.hpp"

#include "tests/integration/event_time/scenario_cluster.hpp"
#include "tests/support/paths.hpp"

#include <fstream>
#include <iterator>
#include <sstream>

using namespace troupe;
using namespace troupe::test;

namespace {

struct script_line {
  int number = 0;
  std::vector<std::string> words;
};

struct script {
  std::string rule;
  std::string settings{};
  std::vector<script_line> lines{};
};

std::vector<script> read_scripts(const std::string& file) {
  std::ifstream text{source_path("tests/integration/event_time/scenarios/" + file)};
  std::vector<script> scripts;
  int number = 0;
  for (std::string line; std::getline(text, line);) {
    ++number;
    std::istringstream rest{line};
    std::vector<std::string> words{std::istream_iterator<std::string>{rest}, {}};
    if (words.empty() || words.front() == "#")
      continue;
    const auto argument = strings::join(std::span{words}.subspan(1), " ");
    if (words.front() == "==") {
      scripts.push_back({argument});
      continue;
    }
    CAF_REQUIRE(!scripts.empty());
    if (words.front() == "cluster")
      scripts.back().settings += argument + "\n";
    else
      scripts.back().lines.push_back({number, std::move(words)});
  }
  return scripts;
}

/// Empty if all its lines succeed.
std::string first_failure(const script& scenario) {
  scenario_cluster cluster{scenario.settings};
  for (const auto& [number, words] : scenario.lines) {
    try {
      cluster.run(words);
    } catch (const std::runtime_error& thrown) {
      return std::to_string(number) + ": [" + scenario.rule + "] " + strings::join(words, " ") + ": " + thrown.what();
    }
  }
  return {};
}

void run_file(const std::string& file) {
  const auto* wanted = std::getenv("TROUPE_SCENARIO");
  const auto scripts = read_scripts(file);
  CAF_REQUIRE(!scripts.empty());
  for (const auto& scenario : scripts) {
    if (wanted != nullptr && scenario.rule.find(wanted) == std::string::npos)
      continue;
    const auto failure = first_failure(scenario);
    if (!failure.empty())
      CAF_TEST_PRINT_ERROR(file << ":" << failure);
    CAF_CHECK(failure.empty());
  }
}

} // namespace

CAF_TEST(the order of records) { run_file("order.txt"); }

CAF_TEST(the watermark) { run_file("watermark.txt"); }

CAF_TEST(why a window is still open) { run_file("open_windows.txt"); }

CAF_TEST(closing windows) { run_file("closing.txt"); }

CAF_TEST(waiting for results) { run_file("waiting.txt"); }

CAF_TEST(limits) { run_file("limits.txt"); }
