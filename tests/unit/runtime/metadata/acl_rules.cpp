#define CAF_SUITE acl_rules

#include "runtime/metadata/acl_rules.hpp"
#include "tests/unit/runtime/metadata/helpers.hpp"

#include <caf/test/unit_test.hpp>

using namespace troupe;
using namespace troupe::metadata;

namespace {

struct three_brokers : controller_fixture {
  three_brokers() {
    for (const int node : {1, 2, 3})
      add_broker(node);
  }

  void finalize() {
    commit({feature_level_record{std::string{metadata_version_feature},
                                 static_cast<std::int16_t>(metadata_level::shared_acl_rules)}});
  }

  void report(int node, bool is_enabled, const std::string& super_users = "User:admin") {
    CAF_REQUIRE(run<fencing_reply>(report_acl_rules{node_id{node}, epoch_of(node), is_enabled, super_users}).what
                == errc::none);
  }

  std::string inherited(const acl_rules& own = {}) const {
    return inherited_acl_rules(image(), own).value_or(acl_rules{"nothing"}).super_users;
  }
};

} // namespace

CAF_TEST(nothing is stored before the upgrade is finalized) {
  three_brokers cluster;
  cluster.report(1, true);
  CAF_CHECK(cluster.image().broker_configs(acl_rules_holder).empty());
}

CAF_TEST(a node inherits the latest rules until every broker has disabled them) {
  three_brokers cluster;
  cluster.finalize();
  CAF_CHECK_EQUAL(cluster.inherited(), "nothing");
  cluster.report(1, true);
  cluster.report(2, true, "User:root");
  cluster.report(1, true); // a restart with the same options
  CAF_CHECK_EQUAL(cluster.inherited(), "User:root");
  CAF_CHECK_EQUAL(cluster.inherited({"User:own"}), "User:own");
  cluster.report(3, false);
  cluster.report(2, false);
  CAF_CHECK(other_enforcing_broker(cluster.image(), node_id{2}) == node_id{1});
  CAF_CHECK_NOT_EQUAL(cluster.inherited(), "nothing");
  cluster.report(1, false);
  CAF_CHECK(cluster.image().broker_configs(acl_rules_holder).empty());
}

CAF_TEST(removing the only broker with the option does not open the cluster) {
  three_brokers cluster;
  cluster.finalize();
  cluster.report(1, true);
  cluster.commit({unregister_broker_record{node_id{1}, cluster.epoch_of(1)}});
  CAF_CHECK_EQUAL(cluster.inherited(), "User:admin");
  CAF_CHECK(!other_enforcing_broker(cluster.image(), node_id{2}));
}
