// An actor that a C++ program declares gets the same default as one in a file.
#define CAF_SUITE default_guarantee
#include "caf/test/unit_test.hpp"

#include <troupe/security_admin.hpp>
#include <troupe/test_cluster.hpp>

using namespace troupe;
using namespace std::chrono_literals;

namespace {

constexpr auto open_cluster = "authorizer_enable = true\nallow_everyone_if_no_acl_found = true\n"
                              "group_initial_rebalance_delay_ms = 0\ntopic = [{name = 'in'}, {name = 'out'}]";

struct guarantee_reporter {
  static constexpr bool stateless = true;

  void operator()(const message& /*input*/, context& in) const {
    in.send("out", "guarantee", in.is_exactly_once() ? "exactly-once" : "at-least-once");
  }
};

struct fixture {
  testing::test_cluster nodes{
      {.topology = open_cluster, .actors = application{}.add<guarantee_reporter>("reporter"), .user = "app"}};
  actor_definition actor{.name = "a", .type = "reporter", .inputs = {"in"}, .outputs = {"out"}};

  std::string reported() {
    nodes.write("in", {{"key", "value"}});
    CAF_REQUIRE(nodes.run_until([&] { return !nodes.records("out").empty(); }));
    return nodes.records("out").front().value<std::string>();
  }

  /// An ACL for another user ends the access of everyone else.
  void deny_transactions() {
    admin_client admin{nodes.client()};
    const security::acl_binding others{
        .resource = security::acl_resource::transactional_id, .name = "a-0", .principal = "User:other"};
    CAF_REQUIRE(security_admin{admin}.create_acls({others}));
    nodes.advance(1s);
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(guarantees, fixture)

CAF_TEST(a defined actor is exactly once) {
  nodes.define(actor);
  CAF_CHECK_EQUAL(reported(), "exactly-once");
}

CAF_TEST(a job is exactly once) {
  const auto running = nodes.client().run(actor, guarantee_reporter{});
  CAF_CHECK_EQUAL(reported(), "exactly-once");
}

CAF_TEST(a job that may not use transactions ends and names the ACL) {
  deny_transactions();
  const auto outcome = nodes.client().run(actor, guarantee_reporter{}).wait(1min);
  CAF_REQUIRE(!outcome);
  CAF_CHECK(outcome.error() == errc::permission_denied);
  CAF_CHECK(outcome.error().detail.find("Write on the transactional ids with the prefix a-") != std::string::npos);
}

CAF_TEST(a stated guarantee is kept and needs no transactions) {
  deny_transactions();
  actor.guarantee = actor_guarantee::at_least_once;
  const auto running = nodes.client().run(actor, guarantee_reporter{});
  CAF_CHECK_EQUAL(reported(), "at-least-once");
}

CAF_TEST_FIXTURE_SCOPE_END()
