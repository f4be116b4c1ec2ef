#define CAF_SUITE window_checker
#include "caf/test/unit_test.hpp"

#include "tests/simulation/write_caching/window_checker.hpp"

using namespace troupe::simulation;
using namespace troupe::simulation::cluster;

namespace {

/// What is wrong if a failure at `failed_ms` takes records of these sizes, which were written at these times.
std::string verdict(const std::vector<std::pair<std::int64_t, std::size_t>>& writes, std::int64_t failed_ms,
                    bool is_timely = false) {
  history report{false};
  window_checker checks{report, {100, 1'000, is_timely, "synced"}};
  for (std::int64_t at = 0; auto [at_ms, size_bytes] : writes)
    checks.acknowledged({"t", 0}, {at++, std::string(size_bytes, 'v'), at_ms, at_ms});
  checks.node_failed(failed_ms);
  checks.drained({"t", 0}, {});
  return report.why();
}

} // namespace

CAF_TEST(a failure may take one window and no more) {
  CAF_CHECK_EQUAL(verdict({{0, 500}, {99, 500}}, 5'000), "");
  CAF_CHECK(verdict({{0, 1}, {150, 1}}, 5'000).ends_with("2 bytes of 150 ms, from offset 0 on"));
  CAF_CHECK(verdict({{0, 500}, {1, 501}}, 5'000).ends_with("1001 bytes of 1 ms, from offset 0 on"));
}

CAF_TEST(a loss needs a failure soon after the write) {
  CAF_CHECK(verdict({{10, 1}}, 5).ends_with("no machine has failed since"));
  CAF_CHECK(verdict({{0, 1}}, 5'000, true).ends_with("5000 ms before the next failure"));
}

CAF_TEST(an offset gets another record only in another epoch) {
  history report{false};
  window_checker checks{report, {}};
  checks.read({"t", 0}, 7, 1, "a");
  checks.read({"t", 0}, 7, 2, "b");
  CAF_CHECK(!report.failed());
  checks.read({"t", 0}, 7, 2, "c");
  CAF_CHECK(report.failed());
}
