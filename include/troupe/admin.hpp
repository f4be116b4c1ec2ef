// The admin client: topics, configs, offsets, groups, transactions, reassignments and the cluster itself.
//
//     troupe::admin_client admin{cluster.access()};
//     if (auto created = admin.create_topic({.name = "orders", .partitions = 8}); !created)
//       std::cerr << created.error().detail << '\n';
//
// It works the same on an embedded node, a remote cluster (Apache Kafka too) and a simulated one. Calls block, or run
// the simulation, so make them from an ordinary thread and not from an actor. Use one client per thread.
//
// A request is retried until `timeout_ms` while a connection is lost or a leader, controller or coordinator moves. An
// error's detail is a complete message. A missing topic, group or transactional id in a lookup is errc::not_found.
#pragma once

#include "runtime/base/types.hpp"
#include "runtime/wire/error_code.hpp"
#include "runtime/wire/header.hpp"
#include <troupe/error.hpp>

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace troupe {

struct cluster_access;

/// "UNKNOWN_TOPIC_OR_PARTITION", followed by the broker's message if there is one.
std::string kafka_error_text(std::int16_t code, const std::optional<std::string>& message = {});

/// Success for code 0, otherwise the nearest errc with kafka_error_text() as its detail.
result<void> kafka_result(std::int16_t code, const std::optional<std::string>& message = {});

struct admin_client_options {
  /// The time limit of one request, including its retries.
  std::int64_t timeout_ms = 30'000;
  std::int64_t retry_backoff_ms = 100;
  /// If set, how long to wait for the very first connection instead of `timeout_ms`. With 0, a refusal fails at once.
  std::optional<std::int64_t> bootstrap_wait_ms{};

  /// For a request's own timeout field: a little less, so that the broker's explanation still arrives.
  std::int32_t wire_timeout_ms() const;
};

class admin_client {
public:
  /// The node or remote_cluster behind `cluster` must outlive the client.
  explicit admin_client(const cluster_access& cluster, admin_client_options options = {});

  const admin_client_options& options() const noexcept { return options_; }
  const cluster_access& access() const noexcept { return *cluster_; }

  using broker_ids = std::vector<std::int32_t>;
  using partition_offsets = std::map<partition_id, offset>;
  using topic_offsets = std::map<std::string, partition_offsets>;
  using partitions_by_topic = std::map<std::string, std::vector<partition_id>>;

  /// The broker's verdict on one topic, resource or partition of a request that names several.
  struct outcome {
    std::string name{};
    wire::error_code code = wire::error_code::none;
    std::string message{};
    partition_id partition{-1};

    bool ok() const noexcept { return code == wire::error_code::none; }
    result<void> to_result() const { return kafka_result(wire::number(code), message); }
  };
  using outcomes = std::vector<outcome>;

  // --- topics ---

  struct partition_info {
    partition_id partition;
    std::int32_t leader = -1; ///< -1: none at the moment
    std::int32_t leader_epoch = -1;
    broker_ids replicas; ///< the preferred leader first
    broker_ids in_sync;
  };
  struct topic_info {
    std::string name;
    topic_id id;
    bool is_internal = false;
    std::vector<partition_info> partitions; ///< sorted by number

    /// A copy with just these partitions. Error: not_found.
    result<topic_info> only(const std::vector<partition_id>& wanted) const;
  };
  struct new_topic {
    std::string name{};
    std::int32_t partitions = -1;         ///< -1: num.partitions
    std::int16_t replication_factor = -1; ///< -1: default.replication.factor
    std::map<std::string, std::string> configs{};
    std::vector<broker_ids> replicas{}; ///< of each partition, instead of the two numbers
  };

  /// Sorted by name, internal topics included.
  result<std::vector<topic_info>> list_topics();
  result<topic_info> describe_topic(const std::string& name);
  /// Waits until every partition has a leader. `auto_create` lets the broker create a missing topic.
  result<topic_info> await_topic(const std::string& name, bool auto_create = false);

  /// Returns once the topic is in the metadata. errc::topic_already_exists may also follow a lost response.
  result<void> create_topic(const new_topic& topic);
  result<outcomes> create_topics(const std::vector<new_topic>& topics, bool validate_only = false);
  result<void> delete_topic(const std::string& name);
  result<outcomes> delete_topics(const std::vector<std::string>& names);
  /// Raises each topic's number of partitions to the given total.
  result<outcomes> create_partitions(const std::map<std::string, std::int32_t>& totals, bool validate_only = false);

  // --- configs ---

  enum class resource_type : std::int8_t { topic = 2, broker = 4, group = 32 };
  struct resource {
    resource_type type = resource_type::topic;
    std::string name{}; ///< for a broker its id, or empty for the default of all brokers
  };
  enum class config_source : std::int8_t { unknown, topic, broker, cluster, file, built_in, group = 8 };
  struct config_entry {
    std::string name;
    std::optional<std::string> value; ///< none if it is unset or sensitive
    config_source source = config_source::unknown;
    std::optional<std::string> inherited; ///< the value without the resource's own override
    bool is_read_only = false;
    std::optional<std::string> documentation;
  };
  /// By name. No value removes the override.
  using config_changes = std::vector<std::pair<std::string, std::optional<std::string>>>;

  /// Sorted by name.
  result<std::vector<config_entry>> describe_configs(const resource& of, bool with_documentation = false);
  /// Applies all changes or none, and leaves other configs as they are.
  result<outcome> alter_configs(const resource& of, const config_changes& changes, bool validate_only = false);

  // --- offsets ---

  static constexpr timestamp_ms latest{-1};
  static constexpr timestamp_ms earliest{-2};

  /// For each partition in `topic`, the first offset at or after `time`, or no_offset. With `read_committed`, `latest`
  /// is the last stable offset.
  result<partition_offsets> list_offsets(const topic_info& topic, timestamp_ms time, bool read_committed = false);
  result<partition_offsets> list_offsets(const std::string& topic, timestamp_ms time, bool read_committed = false);

  struct deleted_records : outcome {
    offset first_offset = no_offset; ///< the new log start offset
  };
  /// Deletes the records before the given offsets for good.
  result<std::vector<deleted_records>> delete_records(const std::string& topic, const partition_offsets& before);

  // --- groups of every type ---

  struct group_listing {
    std::string name;
    std::string state; ///< "Stable", "Empty", ...
    std::string protocol_type;
    std::string type = "classic"; ///< or "consumer" (KIP-848) or "share"

    bool is_share() const { return type == "share"; }
  };
  struct group_member {
    std::string member_id;
    std::optional<std::string> instance_id;
    std::string client_id;
    std::string host;
    partitions_by_topic assignment;
  };
  struct group_info : group_listing {
    std::string assignor;
    std::int32_t coordinator = -1;
    std::vector<group_member> members;
  };

  /// Of all brokers, sorted by name.
  result<std::vector<group_listing>> list_groups();
  result<group_info> describe_group(const std::string& group);
  /// Fails while the group has members.
  result<void> delete_group(const std::string& group);

  // --- offsets of classic and consumer groups ---

  /// Empty for an unknown group.
  result<topic_offsets> committed_offsets(const std::string& group);
  /// Fails while the group has members.
  result<void> commit_offsets(const std::string& group, const topic_offsets& offsets);
  /// Fails while a member subscribes to one of the topics.
  result<void> delete_offsets(const std::string& group, const partitions_by_topic& partitions);

  // --- offsets of share groups ---

  struct share_position {
    offset start = no_offset; ///< of the oldest unfinished record; no_offset before the first fetch
    std::int64_t lag = -1;    ///< unfinished records; -1: unknown
  };
  using share_positions = std::map<std::string, std::map<partition_id, share_position>>;

  /// Empty for an unknown group.
  result<share_positions> share_offsets(const std::string& group);
  /// Also forgets the partitions' acknowledgements, and creates a missing group. Fails while the group has members.
  result<void> alter_share_offsets(const std::string& group, const topic_offsets& starts);
  /// Fails while the group has members.
  result<void> delete_share_offsets(const std::string& group, const std::vector<std::string>& topics);

  // --- transactions ---

  struct transaction_listing {
    std::string transactional_id;
    std::string state; ///< "Ongoing", "CompleteCommit", ...
    producer_id producer;
    std::int32_t coordinator = -1;
  };
  struct transaction_info : transaction_listing {
    producer_epoch epoch;
    std::int32_t timeout_ms = 0;
    timestamp_ms start_time = no_timestamp;
    partitions_by_topic partitions;
  };
  struct producer_info {
    partition_id partition;
    producer_id producer;
    producer_epoch epoch;
    std::int32_t coordinator_epoch = -1;
    offset transaction_start = no_offset; ///< of its open transaction
  };

  /// Of all brokers, sorted by id; optionally only in these states, or running for longer than `min_duration_ms`.
  result<std::vector<transaction_listing>> list_transactions(const std::vector<std::string>& states = {},
                                                             std::int64_t min_duration_ms = -1);
  result<transaction_info> describe_transaction(const std::string& transactional_id);
  /// Fences the id's producer. The coordinator aborts its open transaction, if any, on all partitions.
  result<void> fence_producer(const std::string& transactional_id);
  /// The producers that the leaders of the partitions in `topic` remember.
  result<std::vector<producer_info>> describe_producers(const topic_info& topic);
  /// Writes an abort marker to one partition. Only for a transaction that its coordinator has forgotten.
  result<void> abort_hanging_transaction(const std::string& topic, const producer_info& producer);

  // --- the cluster ---

  struct broker_info {
    std::int32_t id = -1;
    std::string host;
    std::int32_t port = 0;
    std::optional<std::string> rack;
    bool is_fenced = false;
    /// full_disk, slow_disk, hung_disk, stale_metadata or network; empty if it is healthy, or an Apache Kafka broker.
    std::string sickness_cause{};
    std::string sickness{}; ///< the same for people; with Describe on the cluster, it names the directory
  };
  struct cluster_info {
    std::string id;
    std::int32_t controller = -1;     ///< a broker that forwards to it; describe_quorum() names the real one
    std::vector<broker_info> brokers; ///< sorted by id, fenced ones included
  };
  struct quorum_member {
    std::int32_t id = -1;
    std::int64_t end_offset = -1;
    std::int64_t caught_up_ms_ago = -1; ///< -1: unknown
    std::int64_t caught_up_at_ms = -1;  ///< the same time on the leader's clock
  };
  struct quorum_info {
    std::int32_t leader = -1;
    std::int32_t term = -1;
    std::int64_t committed = -1; ///< the high watermark of the metadata log
    std::vector<quorum_member> voters;
    std::vector<quorum_member> observers;
  };
  struct log_directory {
    std::string path;
    wire::error_code code = wire::error_code::none;
    std::int64_t total_bytes = -1; ///< of its file system; -1: unknown
    std::int64_t usable_bytes = -1;
    std::map<std::string, std::map<partition_id, std::int64_t>> replica_bytes;
  };

  result<cluster_info> describe_cluster();
  /// The brokers that are not fenced.
  result<broker_ids> live_brokers();
  /// Fails at once while the quorum has no leader.
  result<quorum_info> describe_quorum();
  /// Fails at once if the broker is unreachable.
  result<std::vector<log_directory>> describe_log_directories(std::int32_t broker);

  // --- reassignments and elections ---

  /// Target replicas by topic and partition, the preferred leader first.
  using reassignments = std::map<std::pair<std::string, std::int32_t>, broker_ids>;

  /// Those in progress.
  result<reassignments> list_reassignments();
  /// Starts the moves without waiting for them. An empty list of replicas cancels that partition's move.
  result<outcomes> reassign(const reassignments& targets);
  /// Elects preferred leaders or, with `unclean`, any live replica of leaderless partitions, which may lose records.
  result<outcomes> elect_leaders(const partitions_by_topic& partitions, bool unclean = false);

  // --- any other Kafka API, with the structs of runtime/wire; error codes in the response are left to the caller ---

  static constexpr std::int32_t any_broker = -1;

  /// Sends the request to one broker, once, in the highest common version up to `max_version`.
  template <class Response, class Request>
  result<Response> call_broker(std::int32_t broker, const Request& request, wire::api_version max_version = INT16_MAX) {
    auto encode = [request](wire::request_header header, std::vector<char>& out) {
      wire::append_request(std::move(header), request, out);
    };
    auto response = exchange(broker, Request::api, max_version, std::move(encode));
    if (!response)
      return fail(std::move(response));
    return wire::decode<Response>(response->body, response->version);
  }

  /// Sends the request to any broker, and again if the connection fails.
  template <class Response, class Request>
  result<Response> call_any(const Request& request) {
    Response response;
    auto keep = [&](Response&& received) { response = std::move(received); };
    return retry([&] { return call_broker<Response>(any_broker, request).transform(keep); }).transform([&] {
      return std::move(response);
    });
  }

private:
  friend class admin_routing;

  struct raw_response {
    wire::api_version version = 0;
    bytes body;
  };
  using encoder = std::function<void(wire::request_header, std::vector<char>&)>;

  result<raw_response> exchange(std::int32_t broker, wire::api_key api, wire::api_version max_version, encoder encode);
  /// Repeats `attempt` while its error is transient. Nested calls share the outermost deadline.
  result<void> retry(const std::function<result<void>()>& attempt);

  std::shared_ptr<const cluster_access> cluster_;
  admin_client_options options_;
  std::optional<std::int64_t> deadline_ms_;
  bool has_connected_ = false;
};

} // namespace troupe
