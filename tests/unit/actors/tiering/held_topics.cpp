// The topics that a restore holds, in whole nodes.
#define CAF_SUITE held_topics
#include "caf/test/unit_test.hpp"

#include "actors/admin_client/group_commits.hpp"
#include "actors/operations/restore/restore_holding.hpp"
#include "actors/operations/tier_problems.hpp"
#include "tests/unit/actors/tiering/tiered_cluster.hpp"

using namespace troupe;
using namespace troupe::test;

namespace {

struct restoring_cluster : tiered_cluster {
  restoring_cluster() : tiered_cluster(3) {
    start();
    create("t", {{1, 2}, {2, 3}, {3, 1}});
  }

  result<void> begin() {
    auto asking = admin();
    operations::progress_sink unseen;
    return operations::restore_holding{asking, "finish", 0, unseen}.begin({"topic t"});
  }

  result<void> replace() {
    auto asking = admin();
    return admin_requests::confirm_unused_topic(asking, "t", false).and_then([&] {
      return admin_requests::restore_topic(asking, {"t", 3, 2});
    });
  }

  void abandon() {
    auto asking = admin();
    CAF_REQUIRE(operations::abandon_restores(asking, operations::plan_abandonment(asking).value()));
  }

  std::vector<std::string> problems() {
    auto asking = admin();
    return operations::tier_problems_of(admin_requests::describe_tiers(asking, std::nullopt).value());
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(held_topic_tests, restoring_cluster)

CAF_TEST(a record from before the hold keeps its topic) {
  write("t", 1);
  CAF_REQUIRE(begin());
  CAF_CHECK(replace().error() == errc::in_use);
  auto asking = admin();
  CAF_CHECK(admin_requests::restore_topic(asking, {"t", 3, 2}).error() == errc::topic_already_exists);
  CAF_CHECK(has_all_records("t"));
}

CAF_TEST(a record from during the hold waits and reaches the new topic) {
  CAF_REQUIRE(begin());
  producer writer{client()};
  writer.send("t", "first", "value");
  runtime.advance(std::chrono::seconds{3});
  CAF_REQUIRE(replace());
  runtime.advance(std::chrono::seconds{3});
  CAF_CHECK(keys("t").empty());
  abandon();
  CAF_REQUIRE(writer.flush());
  CAF_CHECK(keys("t") == lines{"first"});
}

CAF_TEST(a hold outlasts a restart and is a problem until it ends) {
  CAF_REQUIRE(begin());
  start();
  const auto found = problems();
  CAF_CHECK(std::ranges::any_of(found, [](const std::string& one) {
    return one.find("holds topic t") != std::string::npos && one.find("`finish --config FILE`") != std::string::npos;
  }));
  abandon();
  CAF_CHECK(eventually([&] { return problems().empty(); }));
  write("t", 1);
}

CAF_TEST(an offset is never committed for another topic of the same name) {
  auto asking = admin();
  const std::map<std::string, topic_id> replaced{{"t", asking.describe_topic("t").value().id}};
  CAF_REQUIRE(begin() && replace());
  CAF_REQUIRE(eventually([&] { return asking.describe_topic("t").value().id != replaced.at("t"); }));
  const std::map<std::string, topic_id> current{{"t", asking.describe_topic("t").value().id}};
  const client::named_partition first{"t", partition_id{0}};
  CAF_CHECK(!store_group_commits(asking, "g", {{first, {offset{3}}}}, replaced));
  CAF_CHECK(fetch_group_commits(asking, "g", {first}, current).value().empty());
  CAF_REQUIRE(store_group_commits(asking, "g", {{first, {offset{5}}}}, current));
  CAF_CHECK(fetch_group_commits(asking, "g", {first}, current).value().at(first).next == offset{5});
}

CAF_TEST_FIXTURE_SCOPE_END()
