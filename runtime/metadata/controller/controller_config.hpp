// What the controller takes from its node's options.
#pragma once

#include "runtime/metadata/configs/topic_config.hpp"
#include "runtime/metadata/controller/internal_topic_growth.hpp"

#include <optional>
#include <vector>

namespace troupe::metadata {

struct controller_config {
  std::int32_t default_partitions = 1;
  std::int16_t default_replication_factor = 1;
  /// By default as many as there are brokers, where these are fewer: who joined a cluster does not know how many it
  /// has.
  bool may_have_fewer_replicas = false;
  /// The default rises with the number of registered brokers, up to this.
  std::int16_t default_replication_factor_max = 0;
  topic_defaults defaults;
  node_id self{-1};                       // whose own overrides hold for what new topics are told
  std::uint64_t seed = 1;                 // of topic ids, cluster id and placement: system_seed() outside of tests
  std::int64_t session_timeout_ms = 1500; // a broker that is silent for so long is fenced
  /// Who has come back leads where it is preferred only after that time: until then clients that it had refused may not
  /// try again (librdkafka's reconnect.backoff.max.ms is 10 s).
  std::int64_t settled_after_ms = 10'000;
  bool auto_leader_rebalance_enable = true; // false: only when somebody asks for an election
  internal_topic_factors internal_topics = {};
  std::vector<credential_record> bootstrap_credentials = {}; ///< written if the cluster has never had a user
  /// Checks what the table of broker configs cannot, such as the syntax of addresses. May be null.
  error (*check_broker_config)(const std::string& key, const std::string& value) = nullptr;
  std::int64_t session_timeout_max_ms = 0;                ///< up to which the session timeout adapts; 0: it does not
  std::optional<broker_incarnation> own_incarnation = {}; ///< of a broker in this process
  timestamp_ms started_at{0};                             ///< the wall clock at the start of this process
  std::int64_t unclean_recovery_timeout_ms = 30'000;      ///< see log_comparison.hpp
  std::string cluster_id_prefix = {};                     ///< of a cluster that this controller forms
  bool may_lack_schemas = false; ///< its node has started from a copy, or has lost records that no other node has
};

} // namespace troupe::metadata
