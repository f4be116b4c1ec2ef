// Producing, consuming and running actors from ordinary code such as main().
//
//     troupe::cluster cluster{"127.0.0.1:9092"};
//     troupe::producer producer{cluster};
//     producer.send("orders", "alice", "3 apples");
//     auto written = producer.flush();
//     auto job = cluster.consume({.group = "billing", .topics = {"orders"}}, [](const troupe::message& order) { ... });
//
// Calls that wait block their thread, or run the simulation in a test. Do not make them from a handler or an actor.
// Errors are values whose `detail` is a complete message; an invalid option shows in flush() or wait().
#pragma once

#include "runtime/metadata/actor_definition.hpp"
#include "runtime/worker/placement/report.hpp"

#include <troupe/actor_calls.hpp>
#include <troupe/client_security.hpp>
#include <troupe/consumer_options.hpp>
#include <troupe/group_options.hpp>
#include <troupe/handler.hpp>
#include <troupe/producer_options.hpp>

namespace troupe {

struct cluster_access;
namespace remote {
struct remote_options;
}
namespace detail {
struct job_state;
struct send_queue;
} // namespace detail

using metadata::actor_definition;
using metadata::actor_guarantee;
using metadata::actor_late_records;
using metadata::actor_mode;
using metadata::actor_placement;
using metadata::actor_restart;
using metadata::actor_store;
using metadata::actor_timestamps;
using worker::instance_state;
using worker::instance_status;

enum class commit_policy : std::uint8_t {
  after_handling, ///< once the handler has returned, its flush() has run and what it sent is written
  manual,         ///< only what context::commit() names. To keep offsets yourself, return them from assigned()
};

struct subscription {
  std::string group{}; ///< empty: read all partitions of `topics` and commit nothing
  std::vector<std::string> topics{};
  std::string pattern{}; ///< also the topics whose whole name matches this RE2 expression; needs a group
  commit_policy commit = commit_policy::after_handling;
  bool until_end = false;          ///< stop once all assigned partitions are read to their end
  std::string dead_letter_topic{}; ///< takes a record after max_attempts failures. Empty: the record is retried
  std::int64_t max_attempts = 3;
  std::int64_t max_restarts = -1; ///< of the handler, in a row, before the job fails; -1: no limit
  std::int64_t handler_timeout_ms = 30'000;
  std::int64_t commit_interval_ms = 1'000;
  /// Static membership, assignors and timeouts. Its group id, topics and pattern are not used.
  client::group_options membership{};
  /// Isolation, auto_offset_reset and fetch sizes. Its assignments are not used.
  client::consumer_options fetching{};
};

struct queue_subscription {
  std::string group{}; ///< a share group
  std::vector<std::string> topics{};
  std::int64_t workers = 1; ///< in this process; each has its own handler and thread
  /// Takes the records that fail for good. Empty: as the group is configured, by default GROUP-failed. Apache Kafka 4.3
  /// lacks this.
  std::string dead_letter_topic{};
  std::int64_t max_attempts = 0;  ///< the delivery limit; 0: that which the group sets, or else retry_for_ms
  bool from_beginning = true;     ///< false: as the group is configured, by default at the end of a new topic
  std::int64_t max_restarts = -1; ///< of a handler, in a row, before the job fails; -1: no limit
  std::int64_t handler_timeout_ms = 30'000;
  /// Further configs to set on the group, such as share.delivery.backoff.ms.
  std::map<std::string, std::string> group_configs{};
  /// Without a delivery limit, a record is retried until its pauses add up to this. Apache Kafka has no pauses, and
  /// delivers a record five times by default.
  std::int64_t retry_for_ms = std::int64_t{30} * 60'000;
};

struct schema_registry_options {
  /// "https://HOST:PORT,https://HOST:PORT", perhaps with USER:PASSWORD@. Empty: those of `properties_file`.
  std::string urls{};
  /// A client.properties file with Confluent's schema.registry.*, basic.auth.* and bearer.auth.* keys.
  std::string properties_file{};
  /// Without that file: certificates, and a password or a token. `protocol` is not used.
  security::client_security security{};
};

/// A running consumer, actor or set of queue workers. It stops when the last copy of its handle is destroyed.
class [[nodiscard]] job {
public:
  /// Waits until the job ends: by until_end, context::stop(), stop() or a failure. After timed_out it still runs.
  result<void> wait(std::chrono::milliseconds timeout = std::chrono::years{100}) const;
  /// Like wait(), and stops the job at SIGINT or SIGTERM. One thread at a time may call it.
  result<void> run_until_signal() const;
  /// Commits what is handled, leaves the group, and waits for that.
  result<void> stop() const;
  /// Of the instances that run in this job now.
  std::vector<instance_status> status() const;

private:
  friend class cluster;
  explicit job(std::shared_ptr<detail::job_state> state) : state_(std::move(state)) {}

  std::shared_ptr<detail::job_state> state_;
};

/// Copies share one connection, which also stays open for their producers and jobs. Thread-safe.
/// See <troupe/actor_calls.hpp> for ask(), tell(), get(), scan() and entity().
class cluster : public actor_calls {
public:
  /// A Troupe or Kafka cluster at "HOST:PORT,HOST:PORT". It connects, and reconnects, in the background.
  explicit cluster(std::string_view servers);
  /// With TLS, SASL or other options of <troupe/remote_cluster.hpp>.
  explicit cluster(const remote::remote_options& options);
  /// The access() of an embedded, remote or test node, which must outlive the producers and jobs.
  explicit cluster(const cluster_access& access);

  /// For admin_client and the actor-level clients.
  const cluster_access& access() const noexcept { return *access_; }
  operator const cluster_access&() const noexcept { return *access_; }

  /// For codecs that use a schema registry, instead of the one that the brokers name. Call it before this handle is
  /// copied or used. Invalid options show when a codec needs the registry.
  void use_schema_registry(schema_registry_options options);

  /// Starts a consumer with one handler for all of its partitions. It can share its group with any Kafka client.
  job consume(subscription what, handler_type handler) const;
  /// Starts queue workers, which share the records with all other members of the group. A handler that returns accepts
  /// its record, and one that fails releases it. The job ends when one of its workers stops or fails.
  job work(queue_subscription what, handler_type handler) const;
  /// Runs an actor in this process, with stores and one instance per partition. Processes that run the same name share
  /// the instances. The job ends when one of its instances stops or fails. `type`, `nodes` and `principal` are not
  /// used.
  job run(actor_definition definition, handler_type handler) const;

private:
  friend class producer;

  std::shared_ptr<const cluster_access> access_;
  result<void> is_valid_;
};

/// Where a record was written.
struct record_position {
  std::int32_t partition = 0;
  std::int64_t offset = 0; ///< -1 with acks=0
};

/// Writes to any number of topics. Thread-safe. Records of one thread to one partition keep their order.
class producer {
public:
  /// Called once, on another thread. It must not block or use the producer.
  using callback = std::function<void(const result<record_position>&)>;

  /// `options.topic` is not used.
  explicit producer(const cluster& target, client::producer_options options = {});
  /// Flushes, and logs an error that no flush() has returned.
  ~producer();
  producer(producer&&) noexcept = default;

  /// Copies the record. Waits while buffer_memory_bytes are unreported, which delivery_timeout_ms bounds.
  void send(std::string_view topic, const outgoing_message& what, callback on_delivery = {});
  template <class Key, class Value>
  requires(!std::is_same_v<Key, outgoing_message>) void send(std::string_view topic, const Key& key, const Value& value,
                                                             callback on_delivery = {}) {
    if constexpr (!detail::uses_registry<Key> && !detail::uses_registry<Value>)
      send(topic, {.key = encoded(key), .value = encoded(value)}, std::move(on_delivery));
    else if (auto record = detail::encode_record(schemas_, topic, key, value))
      send(topic, {.key = record->first, .value = record->second}, std::move(on_delivery));
    else
      report_unsent(record.error(), on_delivery);
  }

  /// Waits until all earlier records are written or have failed. Returns the first failure since the last flush().
  [[nodiscard]] result<void> flush();

private:
  void report_unsent(const error& why, const callback& on_delivery);

  std::shared_ptr<const cluster_access> access_;
  std::shared_ptr<detail::send_queue> queue_;
  detail::schema_access schemas_;
};

/// For the end of main(): 0, or 1 after printing the error on standard error.
int exit_status(const result<void>& outcome);

} // namespace troupe
