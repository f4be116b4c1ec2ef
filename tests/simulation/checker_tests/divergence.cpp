#define CAF_SUITE divergence
#include "caf/test/unit_test.hpp"

#include "tests/simulation/checker_tests/play.hpp"

using namespace troupe;
using namespace troupe::simulation;
using namespace troupe::simulation::cluster;

namespace {

struct fixture {
  history report{false};
  play_disks disks;
  play_metadata metadata;
  cluster::checker_ptr checks = make_divergence_checker(report, disks);
  const place where = play_metadata::where;

  fixture() {
    checks->on(metadata.seen());
    disks.put(1, where, {0, 2, 0, 10});
    disks.put(2, where, {0, 2, 0, 10});
    disks.put(1, where, {2, 4, 0, 11});
    disks.put(2, where, {2, 4, 0, 99});
  }
  void knows(std::int32_t node, std::int64_t high_watermark, std::int32_t epoch = 0) {
    checks->on(high_watermark_known{node_id{node}, where, high_watermark, false, leader_epoch{epoch}});
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(divergence_tests, fixture)

CAF_TEST(two replicas may differ above what one of them knows to be committed) {
  knows(1, 4);
  knows(2, 3);
  CAF_CHECK(!report.failed());
  knows(2, 4);
  CAF_CHECK(report.failed());
}

CAF_TEST(what is known to be committed is not cut off) {
  knows(1, 2);
  checks->on(log_cut{node_id{1}, where, 2});
  CAF_CHECK(!report.failed());
  checks->on(log_cut{node_id{1}, where, 0});
  checks->on(metadata.registered(4, 4));
  CAF_CHECK(!report.failed()); // it may know of a newer state
  checks->on(metadata.in_sync({node_id{2}, node_id{3}}));
  CAF_CHECK(report.failed());
}

CAF_TEST(what is known to be committed is not cut off before all is at rest either) {
  disks.logs.clear();
  knows(1, 2);
  checks->on(log_cut{node_id{1}, where, 0});
  CAF_CHECK(!report.failed());
  checks->on(cluster_at_rest{});
  CAF_CHECK(report.failed());
}

CAF_TEST(who is no replica any more may give up everything) {
  knows(1, 2);
  checks->on(log_cut{node_id{1}, where, 0});
  checks->on(metadata.replicas({node_id{2}, node_id{3}}));
  checks->on(log_cut{node_id{1}, where, 0});
  checks->on(metadata.replicas({node_id{2}, node_id{3}, node_id{1}}));
  // It has not heard of that yet.
  knows(1, 2, 0);
  checks->on(log_cut{node_id{1}, where, 0});
  checks->on(metadata.in_sync({node_id{2}, node_id{3}}));
  CAF_CHECK(!report.failed());
  // Now it has.
  knows(1, 2, 2);
  checks->on(log_cut{node_id{1}, where, 0});
  checks->on(metadata.in_sync({node_id{2}}));
  CAF_CHECK(report.failed());
}

CAF_TEST(only a compacted replica that cannot be elected may restart its whole copy) {
  auto is_refused = [](const std::string& policy, std::vector<node_id> isr, std::vector<node_id> elr, std::int64_t at) {
    fixture one;
    one.checks->on(one.metadata.cleanup_policy(policy));
    one.checks->on(one.metadata.in_sync(std::move(isr), std::move(elr)));
    one.knows(1, 4);
    one.checks->on(log_cut{node_id{1}, one.where, at});
    one.checks->on(one.metadata.in_sync({node_id{3}}));
    return one.report.failed();
  };
  CAF_CHECK(!is_refused("compact", {node_id{2}}, {}, 0));
  CAF_CHECK(is_refused("delete", {node_id{2}}, {}, 0));
  CAF_CHECK(is_refused("compact", {node_id{2}, node_id{1}}, {}, 0));
  CAF_CHECK(is_refused("compact", {node_id{2}}, {node_id{1}}, 0));
  CAF_CHECK(is_refused("compact", {node_id{2}}, {}, 2));
}

CAF_TEST(a new disk has a new log) {
  knows(1, 2);
  checks->on(node_wiped{node_id{1}});
  checks->on(log_cut{node_id{1}, where, 0});
  checks->on(metadata.in_sync({node_id{2}, node_id{3}}));
  CAF_CHECK(!report.failed());
}

CAF_TEST(at rest the logs are the same to their ends) {
  checks->on(cluster_at_rest{});
  CAF_CHECK(report.failed());
}

CAF_TEST_FIXTURE_SCOPE_END()
