// DescribeTiers (key 16002), version 0, which only Troupe has: what partitions have in the object store, and how the
// uploads of those that this broker leads are going.
#pragma once

#include "runtime/wire/restore_topic.hpp"

namespace troupe::wire {

struct describe_tiers_request {
  static constexpr auto api = api_key::describe_tiers;
  static constexpr std::string_view label = "describe_tiers_request";

  std::optional<std::vector<std::string>> topics{}; ///< null: all that use the store

  bool operator==(const describe_tiers_request&) const = default;
};

template <class F>
void describe(F& f, describe_tiers_request& m) {
  f("topics", m.topics);
}

/// Ends the message of a broker without an object store, if a topic uses one.
constexpr std::string_view store_is_needed_text = ", because topics have records there";

/// Errors: INVALID_CONFIG if the broker has no object store. Of a topic: UNKNOWN_TOPIC_OR_PARTITION,
/// TOPIC_AUTHORIZATION_FAILED.
struct describe_tiers_response {
  static constexpr auto api = api_key::describe_tiers;
  static constexpr std::string_view label = "describe_tiers_response";

  struct partition {
    std::int32_t partition_index = 0;
    std::int32_t leader_id = -1;
    tier_state_fields state{};
    bool has_report = false; ///< this broker leads it, and has filled in the rest
    std::int64_t local_start_offset = -1;
    std::int64_t stable_offset = -1; ///< uploads go up to it; while a backup loads, how far that has come
    std::int64_t pending_bytes = 0;
    std::int64_t lag_ms = 0; ///< how long the oldest pending record has waited, at most
    bool is_loading = false;
    std::string problem{};     ///< has details only with Describe on the cluster
    bytes head{};              ///< the whole state, encoded as in the store
    bool is_undecided = false; ///< the store has another history
    bool is_unwritten = false; ///< then: it has taken no write since the cluster started
    bool knows_gaps = false;
    std::vector<std::int64_t> gaps{}; ///< the begin and end of each range of lost offsets
    // These two need no report. Below metadata.version 15, each broker knows them only after it has surveyed the store.
    bool is_borrowing = false; ///< it still needs objects in the folder of the partition that it was restored from
    bool is_copying = false;   ///< then: it copies all of them without being asked
    std::int64_t uncopied_bytes = 0;            ///< at most
    std::vector<std::int64_t> lost_at_source{}; ///< like `gaps`: the borrowed offsets that are missing or damaged

    bool operator==(const partition&) const = default;
  };
  struct topic {
    std::string name{};
    std::int16_t error_code = 0;
    std::vector<partition> partitions{};

    bool operator==(const topic&) const = default;
  };
  struct restore {
    std::string command{};              ///< that finishes it
    std::vector<std::string> entries{}; ///< see metadata/restore_holds.hpp

    bool operator==(const restore&) const = default;
  };

  std::int32_t throttle_time_ms = 0;
  std::int16_t error_code = 0;
  std::optional<std::string> error_message{};
  // These two need Describe on the cluster.
  std::optional<std::string> object_store{};
  std::vector<std::string> problems{};
  std::vector<topic> topics{};
  std::int64_t writer = 0;             ///< the cluster's token in the store; 0: it has none
  std::vector<std::string> warnings{}; ///< need Describe on the cluster too
  std::int64_t generation = 0;
  bool is_starting = false; ///< the cluster has yet to find out whether it owns the store
  bool is_detached = false;
  bool is_claim_missing = false;
  /// Of a topic that sets none.
  std::int64_t retention_ms = 0;
  std::int64_t retention_bytes = 0;
  bool records_restores = false;    ///< the cluster has reached metadata.version 16
  std::int64_t metadata_offset = 0; ///< how far this broker has read the metadata log
  std::vector<restore> restores{};  ///< the unfinished ones; they need Describe on the cluster

  bool operator==(const describe_tiers_response&) const = default;
};

template <class F>
void describe(F& f, describe_tiers_response& m) {
  f("throttle_time_ms", m.throttle_time_ms);
  f("error_code", m.error_code);
  f("error_message", m.error_message);
  f("object_store", m.object_store);
  f("problems", m.problems);
  f("topics", m.topics);
  f("writer", m.writer, since(0).tagged(0));
  f("warnings", m.warnings, since(0).tagged(1));
  f("generation", m.generation, since(0).tagged(2));
  f("is_starting", m.is_starting, since(0).tagged(3));
  f("is_detached", m.is_detached, since(0).tagged(4));
  f("is_claim_missing", m.is_claim_missing, since(0).tagged(5));
  f("retention_ms", m.retention_ms, since(0).tagged(6));
  f("retention_bytes", m.retention_bytes, since(0).tagged(7));
  f("records_restores", m.records_restores, since(0).tagged(8));
  f("metadata_offset", m.metadata_offset, since(0).tagged(9));
  f("restores", m.restores, since(0).tagged(10));
}

template <class F>
void describe(F& f, describe_tiers_response::restore& m) {
  f("command", m.command);
  f("entries", m.entries);
}

template <class F>
void describe(F& f, describe_tiers_response::topic& m) {
  f("name", m.name);
  f("error_code", m.error_code);
  f("partitions", m.partitions);
}

template <class F>
void describe(F& f, describe_tiers_response::partition& m) {
  f("partition_index", m.partition_index);
  f("leader_id", m.leader_id);
  f("state", m.state);
  f("has_report", m.has_report);
  f("local_start_offset", m.local_start_offset);
  f("stable_offset", m.stable_offset);
  f("pending_bytes", m.pending_bytes);
  f("lag_ms", m.lag_ms);
  f("is_loading", m.is_loading);
  f("problem", m.problem);
  f("head", m.head, since(0).tagged(0));
  f("is_undecided", m.is_undecided, since(0).tagged(1));
  f("is_unwritten", m.is_unwritten, since(0).tagged(2));
  f("knows_gaps", m.knows_gaps, since(0).tagged(3));
  f("gaps", m.gaps, since(0).tagged(4));
  f("is_borrowing", m.is_borrowing, since(0).tagged(5));
  f("is_copying", m.is_copying, since(0).tagged(6));
  f("uncopied_bytes", m.uncopied_bytes, since(0).tagged(7));
  f("lost_at_source", m.lost_at_source, since(0).tagged(8));
}

} // namespace troupe::wire
