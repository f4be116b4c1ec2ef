#define CAF_SUITE spreading
#include "caf/test/unit_test.hpp"

#include "runtime/base/random.hpp"
#include "runtime/metadata/controller/spreading.hpp"

#include <algorithm>
#include <map>
#include <set>

using namespace troupe;
using namespace troupe::metadata;

namespace {

using replica_list = std::vector<node_id>;

std::vector<spread_broker> brokers(int count, int racks = 1) {
  std::vector<spread_broker> all;
  for (int n = 1; n <= count; ++n)
    all.push_back({node_id{n}, racks > 1 ? "r" + std::to_string(n % racks) : ""});
  return all;
}

/// `partitions` of each topic, with their replicas on the first `on` brokers in turn.
std::vector<spread_partition> topics(int count, int partitions, int replicas, int on) {
  std::vector<spread_partition> all;
  for (int t = 0; t < count; ++t)
    for (int p = 0; p < partitions; ++p) {
      auto& one = all.emplace_back(spread_partition{static_cast<std::size_t>(t), {}});
      for (int r = 0; r < replicas; ++r)
        one.replicas.emplace_back((t + p + r) % on + 1);
    }
  return all;
}

int copies(const std::vector<spread_partition>& before, const std::vector<replica_list>& after) {
  int count = 0;
  for (std::size_t i = 0; i < after.size(); ++i)
    for (auto node : after[i])
      count += std::count(before[i].replicas.begin(), before[i].replicas.end(), node) == 0;
  return count;
}

struct counts {
  std::map<node_id, int> holds;
  std::map<node_id, int> leads;
};

counts count(const std::vector<replica_list>& all) {
  counts found;
  for (auto& replicas : all) {
    ++found.leads[replicas.front()];
    for (auto node : replicas)
      ++found.holds[node];
  }
  return found;
}

int unevenness(const std::map<node_id, int>& found, std::size_t of) {
  auto less = [](auto& a, auto& b) { return a.second < b.second; };
  auto least = found.size() < of ? 0 : std::min_element(found.begin(), found.end(), less)->second;
  return std::max_element(found.begin(), found.end(), less)->second - least;
}

} // namespace

CAF_TEST(a broker that has come gets its share and no more is copied) {
  auto before = topics(1, 12, 3, 3);
  auto after = spread(brokers(4), before, 0).value();
  auto found = count(after);
  CAF_CHECK_EQUAL(unevenness(found.holds, 4), 0);
  CAF_CHECK_EQUAL(unevenness(found.leads, 4), 0);
  CAF_CHECK_EQUAL(copies(before, after), 9); // 36 replicas, a quarter of them
}

CAF_TEST(topics of one partition are spread as well) {
  auto before = topics(30, 1, 1, 2);
  auto after = spread(brokers(3), before, 0).value();
  CAF_CHECK_EQUAL(unevenness(count(after).holds, 3), 0);
  CAF_CHECK_EQUAL(copies(before, after), 10);
}

CAF_TEST(a broker that is to leave has nothing afterwards and the others share it) {
  auto before = topics(2, 12, 3, 4);
  auto staying = brokers(3);
  auto after = spread(staying, before, 0).value();
  auto found = count(after);
  CAF_CHECK_EQUAL(found.holds.count(node_id{4}), 0u);
  CAF_CHECK_EQUAL(unevenness(found.holds, 3), 0);
  CAF_CHECK_EQUAL(copies(before, after), 18);
}

CAF_TEST(what is spread evenly stays where it is) {
  auto before = topics(3, 12, 3, 4);
  auto after = spread(brokers(4), before, 0).value();
  for (std::size_t i = 0; i < after.size(); ++i)
    CAF_CHECK(after[i] == before[i].replicas);
}

CAF_TEST(partitions get as many replicas as are wanted) {
  auto more = spread(brokers(5), topics(1, 10, 1, 5), 3).value();
  CAF_CHECK_EQUAL(unevenness(count(more).holds, 5), 0);
  for (auto& replicas : more)
    CAF_CHECK_EQUAL(std::set<node_id>(replicas.begin(), replicas.end()).size(), 3u);
  auto before = topics(1, 10, 3, 5);
  auto fewer = spread(brokers(5), before, 2).value();
  CAF_CHECK_EQUAL(unevenness(count(fewer).holds, 5), 0);
  CAF_CHECK_EQUAL(copies(before, fewer), 0);
  auto none = spread(brokers(2), before, 0);
  CAF_REQUIRE(!none);
  CAF_CHECK(none.error() == errc::invalid_replication_factor);
  CAF_CHECK(none.error().message().find("3 replicas were requested, but there are only 2 eligible brokers")
            != std::string::npos);
}

CAF_TEST(a plan evens out the replicas of each partition over two racks) {
  std::vector<spread_partition> three_to_one(12, {0, {node_id{1}, node_id{3}, node_id{5}, node_id{2}}});
  for (const auto& before : {three_to_one, topics(2, 6, 1, 6), topics(2, 6, 6, 6), topics(2, 6, 4, 8)}) {
    auto after = spread(brokers(6, 2), before, 4).value();
    for (const auto& replicas : after)
      CAF_CHECK_EQUAL(std::ranges::count_if(replicas, [](node_id node) { return node.value() % 2 == 0; }), 2);
    CAF_CHECK_EQUAL(unevenness(count(after).holds, 6), 0);
  }
}

CAF_TEST(whatever there was becomes even and lies in different racks) {
  random_source random{11};
  for (int round = 0; round < 300; ++round) {
    auto broker_count = 3 + static_cast<int>(random.below(6));
    auto racks = random.one_in(2) ? 3 : 1;
    std::vector<spread_partition> before;
    for (std::size_t i = 0; i < 40; ++i) {
      std::set<node_id> on;
      while (on.size() < 3)
        on.insert(node_id{1 + static_cast<int>(random.below(9))});
      before.push_back({i % 5, {on.begin(), on.end()}});
    }
    auto all = brokers(broker_count, racks);
    auto after = spread(all, before, 0).value();
    auto is_even = racks == 1 || broker_count % racks == 0;
    for (std::size_t i = 0; i < after.size(); ++i) {
      std::set<std::string> seen;
      for (auto node : after[i])
        seen.insert(all[static_cast<std::size_t>(node.value() - 1)].rack);
      CAF_REQUIRE_EQUAL(seen.size(), static_cast<std::size_t>(racks));
    }
    if (is_even)
      CAF_REQUIRE(unevenness(count(after).holds, all.size()) <= 1);
  }
}
