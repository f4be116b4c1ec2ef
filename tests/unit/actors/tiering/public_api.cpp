// test_cluster and test_node with an object store.
#define CAF_SUITE public_api
#include "caf/test/unit_test.hpp"

#include "runtime/base/list_offset.hpp"
#include "tests/integration/worker/shop.hpp"

#include <troupe/test_node.hpp>

using namespace troupe;
using namespace troupe::test;

namespace {

const admin_client::config_changes tiering{{"remote.storage.enable", "true"}, {"local.retention.ms", "1"}};

bool starts_locally_at(admin_client& admin, std::int64_t start) {
  return admin.list_offsets("in", timestamp_ms{list_offset::earliest_local}).value().at(partition_id{0})
         == offset{start};
}

} // namespace

CAF_TEST(a placed actor reads a tiered topic from its beginning) {
  for (const auto* nodes : {"{count = 1}", "{count = 3}"}) {
    shop cluster{{.nodes = nodes,
                  .settings = "object_store = 'file:///objects'\nremote_upload_interval_ms = 1000\n"
                              "log_retention_check_interval_ms = 500"}};
    CAF_REQUIRE(cluster.admin.alter_configs({.name = "in"}, tiering).value().ok());
    for (std::int64_t end : {2, 4}) {
      cluster.write("in", {{"a", ""}, {"b", ""}});
      CAF_REQUIRE(cluster.run_until([&] { return starts_locally_at(cluster.admin, end); }));
    }
    cluster.place();
    cluster.write("in", {{"a", ""}});
    CAF_REQUIRE(cluster.commits(5));
    CAF_CHECK_EQUAL(cluster.contents("out"), (lines{"a=1", "b=1", "a=2", "b=2", "a=3"}));
  }
}

CAF_TEST(the store of a test node outlives a crash) {
  testing::test_node_options options;
  options.node.object_store = "file:///objects";
  options.node.remote_upload_interval_ms = options.node.log_retention_check_interval_ms = 500;
  testing::test_node node{options};
  admin_client admin{node.access()};
  CAF_REQUIRE(node.create_topic("in") && admin.alter_configs({.name = "in"}, tiering).value().ok());
  CAF_REQUIRE(node.write("in", {{"a", "1"}, {"b", "2"}}));
  node.advance(std::chrono::seconds{5});
  CAF_REQUIRE(starts_locally_at(admin, 2));
  node.power_cut();
  CAF_REQUIRE(node.start());
  CAF_CHECK_EQUAL(node.records("in").size(), 2u);
}
