#define CAF_SUITE waiting_partitions
#include "caf/test/unit_test.hpp"

#include "actors/operations/waiting_partitions.hpp"

using namespace troupe;

namespace {

/// Broker 1 has the only complete replica, and is down.
struct leaderless {
  leaderless() {
    partition.replica_nodes = {1, 2};
    partition.isr_nodes = partition.offline_replicas = {1};
    cluster.brokers.resize(2);
    cluster.brokers[0].id = 2;
    cluster.brokers[1].id = 1;
    cluster.brokers[1].is_fenced = true;
    quorum->voters = {{1, 0, 0, 1'000}, {2, 0, 0, 9'000}};
  }

  bool says(const char* words) const {
    return operations::why_waiting(partition, "t", cluster, quorum).find(words) != std::string::npos;
  }

  wire::describe_topic_partitions_response::partition partition;
  admin_client::cluster_info cluster;
  result<admin_client::quorum_info> quorum;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(advice, leaderless)

CAF_TEST(an unclean election is the last resort and needs a replica to elect) {
  CAF_CHECK(says("start broker 1; only if") && says("--unclean"));
  partition.offline_replicas = {1, 2};
  CAF_CHECK(says("start broker 1") && !says("--unclean"));
}

CAF_TEST(an unlisted broker lacks the listener only if it runs) {
  cluster.brokers.pop_back();
  CAF_CHECK(says("--unclean"));
  quorum->voters[0].caught_up_at_ms = 9'000;
  CAF_CHECK(says("listener") && !says("--unclean"));
}

CAF_TEST(a running broker needs time or a disk) {
  cluster.brokers[1].is_fenced = false;
  CAF_CHECK(says("repair the data directory of broker 1"));
  partition.offline_replicas.clear();
  CAF_CHECK(says("is running") && !says("--unclean"));
}

CAF_TEST(no election is advised without a controller) {
  quorum = fail(errc::timed_out);
  CAF_CHECK(says("controller") && !says("--unclean"));
}

CAF_TEST_FIXTURE_SCOPE_END()
