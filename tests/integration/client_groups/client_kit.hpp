// Producers and recording consumers on any cluster, driven from a test's thread.
#pragma once

#include "caf/test/unit_test.hpp"

#include <troupe/group_consumer.hpp>
#include <troupe/kafka_request.hpp>
#include <troupe/test_node.hpp>
#include <troupe/transactional_producer.hpp>

#include <mutex>

namespace troupe::test {

using values = std::multiset<std::string>;

/// What the handlers of one consumer have seen, and how they behave.
struct handler_log {
  values seen{};
  client::partition_set owned{};
  std::size_t assignments = 0;
  std::size_t revoked = 0; ///< partitions
  std::size_t lost = 0;
  std::size_t foreign_batches = 0; ///< of partitions that the handler had not been told it owns
  client::group_identity identity{};
  std::string assignor_data{};
  errc failure = errc::none; ///< of the group or a partition
  std::int64_t end = -1;     ///< from the last end_of_partition

  std::map<client::named_partition, client::start_point> starts{};
  client::offset_map commit_on_revoke{};
  std::string crash_once_on{};
  std::string withhold{}; ///< the batch with this value is not acknowledged
  std::uint64_t withheld = 0;
  bool answers_notices = true;
};

struct recorded_consumer {
  struct guarded {
    std::mutex mutex;
    handler_log log;
  };

  std::shared_ptr<guarded> shared = std::make_shared<guarded>();
  client::group_consumer_actor actor{};

  handler_log log() const {
    std::lock_guard lock{shared->mutex};
    return shared->log;
  }
};

class client_kit {
public:
  explicit client_kit(cluster_access cluster, client::group_protocol protocol = client::group_protocol::classic)
      : access(std::move(cluster)), protocol_(protocol) {}
  ~client_kit();

  /// For the clients that start from now on: `change` sees each request on its way.
  void intercept(const std::function<void(client::detail::encoded_request&)>& change);
  /// One in five requests is executed and then reported as timed out.
  void lose_responses(std::uint64_t seed);

  /// Creates a topic whose name starts with `prefix` and is unique.
  std::string topic(std::int32_t partitions, const std::string& prefix = "t");
  static client::send_records record(const std::string& topic, const std::string& value, std::int32_t partition = 0);
  /// Writes one value to each of the first partitions.
  void write(const std::string& topic, const std::vector<std::string>& by_partition);

  /// For the group that is named like the topic.
  client::group_consumer_options options(const std::string& topic) const;
  recorded_consumer join(const client::group_consumer_options& wanted, handler_log behavior = {});
  recorded_consumer read(const std::string& topic, client::isolation_level isolation);
  errc close(const recorded_consumer& consumer);
  /// Of the group that is named like the topic; -1: none.
  std::int64_t committed(const std::string& topic, std::int32_t partition = 0);

  client::transactional_producer_actor transactional(const client::transaction_options& transaction,
                                                     client::producer_options wanted = {});

  template <class Response, class Handle, class Message>
  Response ask(const Handle& to, Message message) {
    auto response =
        client::ask<Response>(access, caf::actor_cast<caf::actor>(to), caf::make_message(std::move(message)));
    CAF_REQUIRE(response.has_value());
    return *response;
  }
  /// False if it has not held within 40 s.
  bool eventually(const std::function<bool()>& condition);
  bool sees(const recorded_consumer& consumer, const values& expected);
  bool owns(const recorded_consumer& consumer, std::size_t partitions);

  cluster_access access;

private:
  template <class Handle>
  Handle keep(const result<Handle>& spawned) {
    CAF_REQUIRE(spawned.has_value());
    actors_.push_back(caf::actor_cast<caf::actor>(*spawned));
    return *spawned;
  }

  client::group_protocol protocol_;
  client::producer_actor producer_;
  std::vector<caf::actor> actors_;
};

/// Small internal topics and no initial rebalance delay.
testing::test_node_options quick_node(std::uint64_t seed = 1);

/// Runs a test in virtual time and over sockets. With TROUPE_TEST_SERVERS=HOST:PORT the sockets lead to that cluster,
/// which may be Apache Kafka.
void on_each_cluster(const std::function<void(client_kit&)>& body,
                     client::group_protocol protocol = client::group_protocol::classic);

} // namespace troupe::test
