// What a node announces about its actors: the types that it has and the instances that it runs.
#pragma once

#include <troupe/error.hpp>

#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace troupe::wire {
struct read_actor_request;
struct read_actor_response;
} // namespace troupe::wire

namespace troupe::worker {

enum class instance_state : std::uint8_t { starting, restoring, running, restarting, paused, stopped, failed };

std::string_view name(instance_state state) noexcept;

/// The number in a status that is about the actor as a whole, such as a group that cannot be joined.
constexpr std::int32_t no_instance = -1;

/// An instance, a key or a call that makes no progress for this long is reported.
constexpr std::int64_t progress_patience_ms = 60'000;

/// Without a topic, it names a stored timer, window or result by its instance and its due_row::id().
struct record_id {
  std::string topic{};
  std::int32_t partition = 0;
  std::int64_t offset = 0;

  /// "orders-3 offset 17"
  std::string to_string() const;
  friend auto operator<=>(const record_id&, const record_id&) = default;
};

/// The errors of an instance_status with the text of records, for users who may read the actor's input. One is empty if
/// its counterpart leaves nothing out.
struct quoted_errors {
  std::string last_error{};
  std::string call_error{};

  friend bool operator==(const quoted_errors&, const quoted_errors&) = default;
};

struct instance_status {
  std::string actor{};
  std::int32_t instance = no_instance;
  instance_state state = instance_state::starting;
  // Counted since the instance was placed on this node.
  std::uint64_t restarts = 0;
  std::uint64_t handled = 0;
  std::uint64_t dead_letters = 0;
  std::uint64_t store_bytes = 0;
  std::string last_error{}; ///< one printable line
  /// How often input was deleted or truncated before it was read, since the instance was placed on this node.
  std::uint64_t input_gaps = 0;
  bool is_state_lost = false;            ///< the changelog lacks committed state, so the instance does not run
  bool needs_operator = false;           ///< it waits for a topic, a node or a remedy, which last_error names
  std::optional<record_id> blocked_at{}; ///< a record that has failed and is not committed yet
  std::uint64_t timers = 0;              ///< stored timers and open windows
  std::uint64_t late_records = 0;        ///< since the instance was placed on this node
  std::int64_t watermark_ms = -1;        ///< -1: it does not use event time
  std::int32_t version = 1;              ///< of the type, to which the instance migrates its state before it runs
  std::string slow_call{};               ///< what the handler has been working on for a while, and for how long
  std::uint64_t open_calls = 0;
  std::int64_t oldest_call_ms = -1; ///< when it was made
  std::string call_error{};         ///< the last one of the oldest call

  // What `troupe status` judges progress by. Counters start when the instance is placed on this node.
  std::optional<record_id> stalled_input{}; ///< a committed offset that has not moved for a minute, despite lag
  std::uint64_t dropped_late_records = 0;   ///< those of late_records that went to no topic
  std::uint64_t waiting_keys = 0;           ///< whose timer, window or result waits for a retry
  std::int64_t waiting_since_ms = -1;       ///< of the key that has waited longest
  std::uint64_t failing_calls = 0;          ///< open calls whose last attempt has failed
  std::int64_t failing_since_ms = -1;       ///< when the oldest of them was made
  std::uint64_t expired_calls = 0;          ///< calls that have reached their deadline
  std::int64_t rescale_backlog = 0;         ///< the offsets of all instances that its newer input waits for
  std::string problem{};                    ///< by context::report_problem()
  /// What has held up its records or its watermark for a second or more, such as "actor 'parser'".
  std::string waits_for{};
  std::int64_t waits_since_ms = -1;             ///< since when that has made no progress
  std::map<std::string, std::int64_t> gauges{}; ///< by context::report_gauge()

  /// Set if the instance only runs retire(): the restart_epoch of the definition that has asked for that.
  std::optional<std::int64_t> retiring_epoch{};
  bool is_retired = false; ///< retire() has returned true; that is committed once the instance has stopped

  quoted_errors quoted{}; ///< job::status() and test_cluster::instances() have these in last_error and call_error
  /// The inputs and tables that the instance was started with, which a newer definition may no longer name.
  std::vector<std::string> quoted_topics{};

  friend bool operator==(const instance_status&, const instance_status&) = default;
};

/// A node's part in the cluster-wide lock of trial_gate.hpp.
enum class trial_claim : std::uint8_t { none, waiting, holding };

/// A record of a queue whose handler crashed a process.
struct crashed_record {
  std::int64_t time_ms = 0;
  std::string actor{};
  record_id record{};

  friend auto operator<=>(const crashed_record&, const crashed_record&) = default;
};

struct node_report {
  std::int32_t node = 0;
  std::string name{};
  std::vector<std::string> types{};
  std::vector<instance_status> instances{};
  trial_claim trial = trial_claim::none;
  std::vector<crashed_record> crashed{};
  std::vector<instance_status> standbys{}; ///< restoring until they have caught up, then running
  std::vector<std::string> keyed_types{}; ///< those of `types` whose keys have homes: entities, and those with key_of()
  std::map<std::string, std::vector<std::string>> messages{}; ///< by type
  bool has_tasks = false;
  std::vector<std::string> own_types{}; ///< those of `types` that the program has added itself
  std::int16_t level = 0;               ///< the highest metadata.version that its release supports
  /// By own type, unless they depend on an actor's options; see reported_traits.hpp.
  std::map<std::string, std::vector<std::string>> traits{};
  std::string program_version{}; ///< by application::set_version(); may be empty

  friend bool operator==(const node_report&, const node_report&) = default;
};

/// A JSON object with the members' names. A decoder ignores unknown members, and those added after 0.2.0 are optional.
std::string encode_report(const node_report& report);
/// Error: malformed.
result<node_report> decode_report(std::string_view text);

/// The latest reports of this node and of the nodes that it is connected to. Thread-safe.
class worker_board {
public:
  /// Called at most once, on any thread.
  using read_callback = std::function<void(wire::read_actor_response)>;
  using reader = std::function<void(const wire::read_actor_request&, read_callback)>;

  void set(node_report report);
  void erase(std::int32_t node);
  void clear();
  /// By node id.
  std::vector<node_report> reports() const;
  /// The node that is furthest with this instance, and the status there. A paused actor's status counts for each one.
  std::optional<std::pair<std::int32_t, instance_status>> find(std::string_view actor, std::int32_t instance) const;

  /// This node's worker, which passes reads on to their instances; null while there is none.
  void set_reader(reader to);
  reader current_reader() const;

private:
  mutable std::mutex mutex_;
  std::map<std::int32_t, node_report> reports_;
  reader reader_;
};

/// The consumer group in which nodes divide the instances of a queue, whose share group has the actor's own name.
inline std::string instances_group(std::string_view actor) { return std::string{actor} + "-instances"; }

} // namespace troupe::worker
