#define CAF_SUITE node_ids

#include "runtime/topology/node_ids.hpp"

#include "caf/test/unit_test.hpp"

using namespace troupe;
using namespace troupe::topology;

namespace {

/// Brokers 1 to 4 run on the hosts a to d.
struct four_machines {
  desired_state desired;
  cluster_state actual;

  four_machines() {
    desired.has_all_nodes = true;
    for (std::int32_t id = 0; const char* host : {"a", "b", "c", "d"})
      actual.brokers[++id].addresses = {{host, 9092}};
  }

  /// A file with a section for each letter, and without ids.
  void declare(std::string_view hosts) {
    desired.nodes.clear();
    for (std::int32_t id = 0; const auto host : hosts)
      desired.nodes[++id] = {.name = {host}, .has_stated_id = false, .addresses = {{{host}, 9092}}};
  }

  void state_ids() {
    for (auto& [id, node] : desired.nodes)
      node.has_stated_id = true;
  }

  void move_to_one_host() {
    for (auto& [id, broker] : actual.brokers)
      broker.addresses = {{"a", 9091 + id}};
    for (auto& [id, node] : desired.nodes)
      node.addresses = {{"a", 9091 + id}};
  }

  std::string refused() const {
    std::string names;
    for (const auto& found : check_node_ids(desired, actual))
      names += found.name;
    return names;
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(node_id_tests, four_machines)

CAF_TEST(sections may be added and deleted at the end) {
  for (const auto* hosts : {"abcd", "abc", "abcde"}) {
    declare(hosts);
    CAF_CHECK_EQUAL(refused(), "");
  }
}

CAF_TEST(a section that is renumbered is refused and told its id) {
  for (const auto& [hosts, expected] : {std::pair{"bcd", "bcd"}, {"abd", "d"}, {"bacd", "ba"}, {"eabcd", "eabcd"}}) {
    declare(hosts);
    CAF_CHECK_EQUAL(refused(), expected);
  }
  declare("bcd");
  const auto made = make_plan(desired, actual, plan_scope::everything);
  CAF_CHECK(made.changes.empty());
  CAF_CHECK(made.problems.at(0).hint.find("write id = 2") != std::string::npos);
  for (auto& [id, broker] : actual.brokers)
    broker.is_live = false;
  CAF_CHECK_EQUAL(refused(), "bcd");
}

CAF_TEST(another machine gets the id of a running broker only if the file states it) {
  declare("abce");
  CAF_CHECK_EQUAL(refused(), "e");
  actual.brokers[4].is_live = false;
  CAF_CHECK_EQUAL(refused(), "");
  actual.brokers[4].is_live = true;
  state_ids();
  CAF_CHECK_EQUAL(refused(), "");
}

CAF_TEST(stated ids cannot be swapped) {
  declare("bacd");
  state_ids();
  CAF_CHECK_EQUAL(refused(), "ba");
}

CAF_TEST(the nodes of one host may get other ports) {
  declare("abcd");
  state_ids();
  move_to_one_host();
  desired.nodes.erase(1);
  for (auto& [id, node] : desired.nodes)
    --node.addresses.front().port;
  CAF_CHECK_EQUAL(refused(), "");
}

CAF_TEST(a directory or a rack tells the nodes of one host apart) {
  declare("abc");
  move_to_one_host();
  CAF_CHECK_EQUAL(refused(), "");
  actual.brokers[4].settings["log.dir"] = desired.nodes[3].data_directory = "/disk4";
  CAF_CHECK_EQUAL(refused(), "c");
  desired.nodes[2].rack = "east";
  CAF_CHECK_EQUAL(refused(), "bc");
}

CAF_TEST(a node that was started alone may get another address) {
  actual.brokers = {{1, {.addresses = {{"127.0.0.1", 9092}}}}};
  declare("abc");
  CAF_CHECK_EQUAL(refused(), "");
}

CAF_TEST_FIXTURE_SCOPE_END()
