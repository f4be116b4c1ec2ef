#define CAF_SUITE isolation
#include "runtime/record/builder.hpp"
#include "runtime/wire/produce.hpp"

#include <troupe/kafka_request.hpp>
#include <troupe/test_cluster.hpp>

#include "caf/test/unit_test.hpp"

using namespace troupe;

namespace {

/// Brokers n1 to n3 and controllers n4 to n6. Broker 1 leads topics with one, two and three replicas.
struct split_cluster {
  split_cluster() {
    for (const auto& replicas : std::vector<admin_client::broker_ids>{{1}, {1, 2}, {1, 2, 3}})
      CAF_REQUIRE(admin.create_topic({.name = std::to_string(replicas.size()), .replicas = {replicas}}));
    CAF_REQUIRE_EQUAL(served(), "123");
  }

  /// The topics for which broker 1 acknowledges a record with acks=1, a little later.
  std::string served() {
    nodes.advance(std::chrono::seconds{5});
    std::string all;
    for (const auto* topic : {"1", "2", "3"}) {
      record::batch_builder batch{{}};
      CAF_REQUIRE(batch.add(timestamp_ms{1}, std::nullopt, "x"));
      wire::produce_request request;
      request.acks = 1;
      request.timeout_ms = 1'000;
      request.topic_data.emplace_back().name = topic;
      request.topic_data[0].partition_data.emplace_back().records = batch.build();
      auto response = client::call<wire::produce_response>(
          nodes.client().access(), client::destination::broker(node_id{1}), request, {.max_version = 9});
      if (response && response->responses.at(0).partition_responses.at(0).error_code == 0)
        all += topic;
    }
    return all;
  }

  void freeze_controllers() {
    for (const auto* name : {"n4", "n5", "n6"})
      nodes.freeze(name);
  }

  testing::test_cluster nodes{
      {.topology = "[[node]]\ncount = 3\nroles = 'broker'\n[[node]]\ncount = 3\nroles = 'controller'"}};
  admin_client admin{nodes.client()};
};

} // namespace

CAF_TEST(without controllers a leader serves the partitions whose followers it reaches) {
  split_cluster cluster;
  cluster.freeze_controllers();
  CAF_CHECK_EQUAL(cluster.served(), "123");
  cluster.nodes.cut("n1", "n3");
  CAF_CHECK_EQUAL(cluster.served(), "12");
  cluster.nodes.cut("n1", "n2");
  CAF_CHECK_EQUAL(cluster.served(), "1");
}

CAF_TEST(controllers that are known to be stopped elect no other leader) {
  split_cluster cluster;
  cluster.nodes.kill("n4");
  cluster.nodes.kill("n5");
  cluster.nodes.isolate("n3");
  CAF_CHECK_EQUAL(cluster.served(), "123");
}
