// The admin client against a node in the same process, in virtual time. The command line's tests cover remote clusters.
#define CAF_SUITE admin_calls

#include "actors/admin_client/poll_timer.hpp"

#include <troupe/admin.hpp>
#include <troupe/test_node.hpp>

#include "caf/test/unit_test.hpp"

#include <algorithm>

using namespace troupe;

namespace {

template <class T>
T must(result<T> outcome) {
  if (!outcome)
    CAF_FAIL(outcome.error().message());
  if constexpr (!std::is_void_v<T>)
    return std::move(*outcome);
}

template <class T>
errc code_of(const result<T>& outcome) {
  return outcome ? errc::none : outcome.error().code;
}

struct fixture {
  testing::test_node node;
  admin_client admin{node.access()};
  const partition_id zero{0};

  fixture() { must(admin.create_topic({.name = "orders", .partitions = 2, .configs = {{"retention.ms", "3600000"}}})); }

  admin_client::config_entry retention() {
    auto configs = must(admin.describe_configs({.name = "orders"}));
    return *std::ranges::find(configs, "retention.ms", &admin_client::config_entry::name);
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(admin_client_tests, fixture)

CAF_TEST(topics are created and grown and deleted) {
  CAF_CHECK(code_of(admin.create_topic({.name = "orders"})) == errc::topic_already_exists);
  auto checked = must(admin.create_topics({{.name = "good"}, {.name = "b a d"}}, true));
  CAF_CHECK_EQUAL(std::ranges::count_if(checked, &admin_client::outcome::ok), 1);
  CAF_CHECK_EQUAL(must(admin.list_topics()).size(), 1u);
  CAF_CHECK(must(admin.create_partitions({{"orders", 5}})).at(0).ok());
  CAF_CHECK_EQUAL(must(admin.await_topic("orders")).partitions.size(), 5u);
  must(admin.delete_topic("orders"));
  CAF_CHECK(code_of(admin.describe_topic("orders")) == errc::not_found);
  CAF_CHECK(code_of(admin.describe_configs({.name = "orders"})) == errc::not_found);
}

CAF_TEST(a config is overridden and reset) {
  CAF_CHECK(!must(admin.alter_configs({.name = "orders"}, {{"retention.ms", "soon"}})).ok());
  CAF_CHECK(retention().value == "3600000" && retention().inherited == "604800000");
  CAF_CHECK(must(admin.alter_configs({.name = "orders"}, {{"retention.ms", std::nullopt}})).ok());
  CAF_CHECK(retention().source == admin_client::config_source::built_in);
}

CAF_TEST(offsets are listed while a partition restarts) {
  must(node.write("orders", {{"a", "1"}, {"b", "2"}, {"c", "3"}}));
  CAF_CHECK(must(admin.delete_records("orders", {{zero, offset{2}}})).at(0).first_offset == offset{2});
  CAF_CHECK(code_of(admin.delete_records("orders", {{partition_id{9}, offset{0}}})) == errc::not_found);
  node.kill_partition("orders");
  CAF_CHECK(must(admin.list_offsets("orders", admin_client::earliest)).at(zero) == offset{2});
  CAF_CHECK(must(admin.list_offsets("orders", admin_client::latest)).at(zero) == offset{3});
}

CAF_TEST(the offsets of a group survive a crash until they are deleted) {
  admin_client::topic_offsets offsets{{"orders", {{zero, offset{4}}, {partition_id{1}, offset{5}}}}};
  must(admin.commit_offsets("billing", offsets));
  node.crash();
  must(node.start());
  CAF_CHECK(must(admin.committed_offsets("billing")) == offsets);
  CAF_CHECK(must(admin.list_groups()).at(0).name == "billing");
  CAF_CHECK_EQUAL(must(admin.describe_group("billing")).state, "Empty");
  must(admin.delete_offsets("billing", {{"orders", {zero}}}));
  CAF_CHECK_EQUAL(must(admin.committed_offsets("billing")).at("orders").size(), 1u);
  must(admin.delete_group("billing"));
  CAF_CHECK(code_of(admin.describe_group("billing")) == errc::not_found);
}

CAF_TEST(offsets of a missing partition are refused before anything changes) {
  const partition_id missing{9};
  admin_client::topic_offsets offsets{{"orders", {{zero, offset{4}}}}};
  must(admin.commit_offsets("billing", offsets));
  CAF_CHECK(code_of(admin.commit_offsets("billing", {{"orders", {{zero, offset{7}}, {missing, offset{7}}}}}))
            == errc::not_found);
  CAF_CHECK(must(admin.committed_offsets("billing")) == offsets);
  CAF_CHECK(code_of(admin.delete_offsets("billing", {{"orders", {zero, missing}}})) == errc::not_found);
  CAF_CHECK(code_of(admin.delete_offsets("billing", {{"other", {zero}}})) == errc::not_found);
  CAF_CHECK(must(admin.committed_offsets("billing")) == offsets);
}

CAF_TEST(the cluster is described) {
  CAF_CHECK(must(admin.describe_cluster()).brokers.at(0).id == 1);
  CAF_CHECK_EQUAL(must(admin.describe_quorum()).leader, 1);
  CAF_CHECK_EQUAL(must(admin.describe_log_directories(1)).at(0).replica_bytes.at("orders").size(), 2u);
  CAF_CHECK(must(admin.reassign({{{"orders", 0}, {7}}})).at(0).code == wire::error_code::invalid_replica_assignment);
  CAF_CHECK(must(admin.list_reassignments()).empty());
  CAF_CHECK(must(admin.elect_leaders({{"orders", {zero}}})).at(0).code == wire::error_code::election_not_needed);
}

CAF_TEST(a call to a stopped node fails by its deadline) {
  node.crash();
  auto start = node.clock().wall();
  CAF_CHECK(!admin.describe_group("billing"));
  CAF_CHECK_LESS_OR_EQUAL(node.clock().wall() - start, admin.options().timeout_ms + 1000);
}

CAF_TEST(a poll ends at its timeout unless it makes progress) {
  poll_timer timer{&admin, 1'000};
  CAF_CHECK(timer.pause(600) && !timer.has_expired());
  timer.restart();
  CAF_CHECK(timer.pause(600) && !timer.has_expired());
  CAF_CHECK(timer.pause(60'000) && timer.has_expired());
  CAF_CHECK(!timer.pause(600));
  CAF_CHECK_EQUAL(timer.elapsed_ms(), 1'000);
  CAF_CHECK((poll_timer{&admin, INT64_MAX}.pause(1)));
}

CAF_TEST_FIXTURE_SCOPE_END()
