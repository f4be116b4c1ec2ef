#define CAF_SUITE minimum
#include "caf/test/unit_test.hpp"

#include "tests/simulation/checker_tests/play.hpp"

using namespace troupe;
using namespace troupe::simulation;
using namespace troupe::simulation::cluster;

namespace {

/// Node 1 leads, and two must be in sync.
struct fixture {
  history report{false};
  play_disks disks;
  play_metadata metadata;
  cluster::checker_ptr checks = make_minimum_checker(report, disks);
  const place where = play_metadata::where;

  fixture() { checks->on(metadata.seen()); }

  void hears(metadata_seen what, std::int64_t at_ms, std::int32_t node = 1) {
    what.id = node_id{node};
    what.at_ms = at_ms;
    checks->on(what);
  }
  void says(std::int64_t high_watermark, std::int64_t at_ms, bool leads = true) {
    checks->on(high_watermark_known{node_id{1}, where, high_watermark, leads, leader_epoch{0}, at_ms});
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(minimum_tests, fixture)

CAF_TEST(with enough in sync more is committed) {
  hears(metadata.in_sync({node_id{1}, node_id{2}}), 1'000);
  for (std::int64_t i = 0; i < 10; ++i)
    says(i, 2'000 + 500 * i);
  CAF_CHECK(!report.failed());
}

CAF_TEST(below the minimum it stands still) {
  hears(metadata.in_sync({node_id{1}}, {node_id{2}}), 1'000);
  says(5, 1'010); // it has not heard of it yet
  says(7, 2'000); // all that was committed before
  says(7, 3'000);
  says(9, 4'000, false);
  CAF_CHECK(!report.failed());
  says(8, 5'000);
  CAF_CHECK(!report.failed()); // others may hear of a newer state now
  says(8, 5'500);
  CAF_CHECK(report.failed());
}

CAF_TEST(a late response does not lower what was committed) {
  says(7, 900);
  hears(metadata.in_sync({node_id{1}}, {node_id{2}}), 1'000);
  says(5, 2'000);
  says(7, 3'000);
  says(7, 4'000);
  CAF_CHECK(!report.failed());
  says(8, 5'000);
  says(8, 6'000);
  CAF_CHECK(report.failed());
}

CAF_TEST(a leader may know of a newer state than its node) {
  auto alone = metadata.in_sync({node_id{1}}, {node_id{2}});
  hears(alone, 1'000);
  says(7, 2'000);
  says(8, 3'000);
  hears(metadata.in_sync({node_id{1}, node_id{2}}), 3'001, 2);
  says(9, 4'000);
  says(10, 5'000);
  CAF_CHECK(!report.failed());
}

CAF_TEST_FIXTURE_SCOPE_END()
