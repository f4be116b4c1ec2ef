#define CAF_SUITE admin_cluster_security

#include "caf/test/unit_test.hpp"

#include "actors/admin/cluster_security.hpp"
#include "runtime/metadata/commands.hpp"

using namespace troupe;
using namespace troupe::admin;

namespace {

struct fixture {
  metadata::image_ptr image = metadata::metadata_image::empty();
  cluster_security brokers;
  access_policy own{.follows_brokers = true, .is_known = false};
  std::int64_t last_epoch = 0;

  void registers(int node, bool is_fenced = false, std::string_view listener = "ANY") {
    const metadata::record record = metadata::register_broker_record{
        node_id{node}, {}, metadata::broker_epoch{++last_epoch}, {{std::string{listener}, "h", 1}}, {}, is_fenced};
    image =
        metadata::apply(image, {&record, 1}, metadata::metadata_version{image->version().value() + 1}).value().image;
  }
  void reports(int node, const config::client_rules& rules) {
    brokers.learn({{node_id{node}, {image->find_broker(node_id{node})->epoch, rules}}});
  }
  access_policy policy() const { return brokers.policy(own, *image); }
  bool allows(std::string_view user) const {
    return std::ranges::all_of(policy().broker_acls, [&](const auto& acls) {
      return acls.allows(image->security(), security::principal::of_user(user), metadata::acl_operation::describe,
                         metadata::acl_resource::cluster, {});
    });
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(cluster_security_tests, fixture)

CAF_TEST(the rules are unknown until every unfenced broker has reported) {
  CAF_CHECK(!policy().is_known);
  registers(1, true);
  CAF_CHECK(!policy().is_known);
  registers(2);
  registers(3);
  registers(4, false, metadata::peer_listener);
  reports(2, {});
  CAF_CHECK(!policy().is_known);
  reports(3, {});
  CAF_CHECK(policy().is_known && !policy().requires_login);
  registers(3); // it has restarted, perhaps with other options
  CAF_CHECK(!policy().is_known);
  CAF_CHECK_EQUAL(brokers.unreported(*image).size(), 2u);
}

CAF_TEST(the strictest broker decides) {
  registers(1);
  registers(2);
  reports(1, {.enforces_acls = true, .super_users = "User:a;User:b"});
  reports(2, {.authenticates = true, .enforces_acls = true, .super_users = "User:b"});
  CAF_CHECK(policy().requires_login);
  CAF_CHECK(!allows("a") && allows("b"));
  own.listener.insecure = true; // the ACLs stop anonymous clients
  CAF_CHECK(!policy().requires_login && !allows("ANONYMOUS"));
  own.follows_brokers = false;
  CAF_CHECK(!policy().enforces_acls());
}

CAF_TEST_FIXTURE_SCOPE_END()
