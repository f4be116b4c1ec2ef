#define CAF_SUITE io_threads

#include "runtime/base/io_threads.hpp"

#include "caf/test/unit_test.hpp"

#include <latch>

using namespace troupe;

CAF_TEST(tasks run concurrently and once each even if one throws) {
  io_threads threads;
  std::latch all_running{4};
  threads.run_all(4, [&](std::size_t) { all_running.arrive_and_wait(); });
  std::vector<int> runs(100);
  std::string thrown;
  try {
    threads.run_all(runs.size(), [&](std::size_t i) {
      ++runs[i];
      if (i == 7)
        throw std::runtime_error{"task 7"};
    });
  } catch (const std::runtime_error& error) {
    thrown = error.what();
  }
  CAF_CHECK_EQUAL(thrown, "task 7");
  threads.run_all(runs.size(), [&](std::size_t i) { ++runs[i]; });
  CAF_CHECK(runs == std::vector<int>(100, 2));
}

CAF_TEST(helpers that are late for short tasks take no thread from the next call) {
  for (const std::size_t limit : {1U, 2U, 4U}) {
    io_threads threads{"test-io", limit};
    std::vector<int> runs(20);
    for (int round = 0; round < 200; ++round) {
      threads.run_all(runs.size(), [&](std::size_t i) { ++runs[i]; });
      std::latch all_running{static_cast<std::ptrdiff_t>(limit)};
      threads.run_all(limit, [&](std::size_t) { all_running.arrive_and_wait(); });
    }
    CAF_CHECK(runs == std::vector<int>(20, 200));
  }
}

// A bypass write makes such calls during a background flush, with no task if its segment could not be opened.
CAF_TEST(a call with at most one task leaves a running call alone) {
  for (const std::size_t count : {0U, 1U}) {
    io_threads threads{"test-io", 1};
    std::vector<int> runs(5);
    std::size_t other_runs = 0;
    threads.run_all(runs.size(), [&](std::size_t i) {
      ++runs[i];
      threads.run_all(count, [&](std::size_t) { ++other_runs; });
    });
    CAF_CHECK(runs == std::vector<int>(5, 1));
    CAF_CHECK_EQUAL(other_runs, 5 * count);
  }
}
