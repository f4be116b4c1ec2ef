#define CAF_SUITE admin_cluster_stats

#include "caf/test/unit_test.hpp"

#include "actors/admin/console/cluster_stats.hpp"

using namespace troupe;
using namespace troupe::admin;

namespace {

/// Of a node that leads the partition with its number.
std::pair<const node_id, result<std::string>> page(int node, int time_ms, int records) {
  return {node_id{node}, R"({"version":"1","size_bytes":0,"connections":0,"restarts":0,"time_ms":)"
                             + std::to_string(time_ms) + R"(,"traffic":{"t":[)" + std::to_string(records)
                             + R"(,0,0]},"led":{"t":[[)" + std::to_string(node) + ",5,20,100]]}}"};
}

double records_per_second(const cluster_stats& stats) { return stats.topics.at("t").per_second.value().front(); }

} // namespace

CAF_TEST(rates add up over nodes and need a recent sample) {
  auto first = merge_stats({page(1, 0, 100), page(2, 7'000, 0)}, {});
  CAF_CHECK(!first.per_second);
  CAF_CHECK_EQUAL(records_per_second(merge_stats({page(1, 2'000, 120), page(2, 8'000, 5)}, first)), 15.0);
  CAF_CHECK(!merge_stats({page(1, 31'000, 120)}, first).per_second);
}

CAF_TEST(a node that returns or restarts causes no spike) {
  auto without = merge_stats({page(1, 0, 0), {node_id{2}, "{"}}, {});
  CAF_CHECK(without.nodes.at(node_id{2}).problem.starts_with("its statistics are malformed"));
  CAF_CHECK(without.find("t", 2) == nullptr);
  auto returned = merge_stats({page(1, 1'000, 10), page(2, 1'000, 900'000)}, without);
  CAF_CHECK_EQUAL(records_per_second(returned), 10.0);
  CAF_CHECK_EQUAL(records_per_second(merge_stats({page(1, 2'000, 20), page(2, 2'000, 0)}, returned)), 10.0);
}

CAF_TEST(lag counts only records that the log has) {
  auto log = *merge_stats({page(1, 0, 0)}, {}).find("t", 1);
  CAF_CHECK_EQUAL(log.lag_of(offset{0}), 15);
  CAF_CHECK_EQUAL(log.lag_of(offset{18}), 2);
  CAF_CHECK_EQUAL(log.lag_of(offset{21}), 0);
}
