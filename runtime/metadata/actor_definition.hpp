// An actor that the cluster runs. The metadata stores it as a config resource (resource_kind::actor), so it is read and
// changed with Kafka's config APIs: AlterConfigs with no entries deletes it.
#pragma once

#include "runtime/metadata/configs/config_option.hpp"
#include "runtime/metadata/defaulted.hpp"
#include <troupe/error.hpp>

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace troupe::metadata {

constexpr std::size_t actors_max = 1'000;
constexpr std::size_t actor_name_max_bytes = 100;
/// Of all keys and values of one actor.
constexpr std::size_t actor_definition_max_bytes = 32'000;
/// Of actor_definition::input_ends, which does not count towards that.
constexpr std::size_t actor_input_ends_max_bytes = 16'000;

enum class actor_placement : std::uint8_t { spread, with_leader, singleton };
enum class actor_guarantee : std::uint8_t { at_least_once, exactly_once };
enum class actor_restart : std::uint8_t { always, never };
enum class actor_mode : std::uint8_t { stream, queue };
enum class actor_store : std::uint8_t { automatic, memory, disk };
enum class actor_late_records : std::uint8_t { drop, keep };
enum class actor_timestamps : std::uint8_t { now, input };
enum class actor_causes : std::uint8_t { named, omitted };
enum class actor_on_gap : std::uint8_t { proceed, stop };

using actor_configs = std::map<std::string, std::string, std::less<>>;

/// actor_options() describes the members. runtime/topology/actor_defaults.hpp sets the `defaulted` ones that a file or
/// a program leaves out.
struct actor_definition {
  std::string name = {};
  std::string type = {};
  std::vector<std::string> inputs = {}; ///< none: a source, with one instance
  std::vector<std::string> outputs = {};
  actor_placement placement = actor_placement::spread;
  std::vector<std::string> nodes = {}; ///< node names; empty: every node that has the type
  defaulted<actor_guarantee> guarantee = {};
  actor_restart restart = actor_restart::always;
  std::int64_t max_restarts = -1; ///< in a row; -1: no limit
  std::int64_t restart_backoff_ms = 10;
  std::int64_t restart_backoff_max_ms = 10'000;
  std::string dead_letter_topic = {};
  defaulted<std::int64_t, 3> max_attempts = {};
  std::int64_t handler_timeout_ms = 30'000;
  std::int64_t commit_interval_ms = 100;
  std::int64_t store_max_bytes = 256ll << 20;
  std::string principal = {};
  actor_configs options = {}; ///< for the actor's own code

  // Set by `troupe actor`, never by a topology file.
  bool paused = false;
  std::int64_t restart_epoch = 0; ///< a change restarts every instance

  actor_mode mode = actor_mode::stream;
  std::int64_t instances = 1; ///< of a queue, in the whole cluster

  actor_store store = actor_store::automatic;
  std::int64_t standbys = 0;
  std::vector<std::string> tables = {};
  std::int64_t table_max_bytes = 256ll << 20;
  actor_timestamps timestamps = actor_timestamps::now;
  defaulted<bool> wait_for_upstream = {};
  std::vector<std::string> replies = {};     ///< those of the outputs that a reply-to header may name
  defaulted<std::int64_t> retry_for_ms = {}; ///< of a queue; 0: max_attempts applies instead
  std::int64_t max_wait_ms = 0; ///< for an input, instance or earlier actor that makes no progress; 0: no limit

  /// Tells its dead letters from those of other actors that have had its name; see worker/failures/incarnations.hpp.
  /// The controller sets it. DescribeConfigs returns it only if the request names its key.
  std::int64_t incarnation = 0;
  defaulted<actor_on_gap> on_gap = {};
  defaulted<actor_late_records> late_records = {};

  /// Set while `troupe actor delete` waits for the instances to run retire(), which they do even if it is paused.
  bool retiring = false;

  actor_causes causes = actor_causes::named;

  // The cluster sets these with each change of the definition. DescribeConfigs returns them only if the request names
  // their keys.
  std::int64_t version = 0; ///< the first is 1; 0: it has not changed since before metadata.version 16
  std::int64_t version_time_ms = 0;
  std::string version_principal = {};

  /// Set when an input is added; see input_ends.hpp. DescribeConfigs returns it only if the request names its key.
  std::string input_ends = {};

  // Leaving out these two options differs from setting them to their default values.
  bool states_default_commit_interval = false;
  bool states_default_timestamps = false;

  bool has_commit_interval() const noexcept {
    return states_default_commit_interval || commit_interval_ms != actor_definition{}.commit_interval_ms;
  }
  /// Whether an instance moves only once its target has a copy of the state.
  bool moves_warm() const noexcept { return store == actor_store::disk || standbys > 0; }
  /// The size at which a write to the stores fails. The default of store_max_bytes is for memory, and an automatic
  /// store moves to disk instead of failing.
  std::int64_t store_limit_bytes() const noexcept {
    const auto has_default_size = store_max_bytes == actor_definition{}.store_max_bytes;
    const auto is_unlimited = store == actor_store::automatic || (store == actor_store::disk && has_default_size);
    return is_unlimited ? INT64_MAX : store_max_bytes;
  }
  std::optional<std::int64_t> wait_limit_ms() const noexcept {
    return max_wait_ms > 0 ? std::optional{max_wait_ms} : std::nullopt;
  }
  bool may_have_letters() const noexcept { return !dead_letter_topic.empty() || uses_failed_topic(); }
  /// Whether its late records go to NAME-failed.
  bool uses_failed_topic() const noexcept {
    return late_records == actor_late_records::keep && dead_letter_topic.empty();
  }
  bool is_queue() const noexcept { return mode == actor_mode::queue; }
  /// The delivery limit that a queue gives its group. Nothing if it retries a job for retry_for_ms instead.
  std::optional<std::int64_t> queue_attempts_max() const noexcept {
    if (retry_for_ms > 0 && !max_attempts.is_set())
      return std::nullopt;
    return std::int64_t{max_attempts};
  }

  friend bool operator==(const actor_definition&, const actor_definition&) = default;
};

/// The compacted topic with the stores of an actor. Its consumer group has the actor's own name.
inline std::string changelog_topic(std::string_view actor) { return std::string{actor} + "-changelog"; }

/// Takes an actor's records to the instances of their new keys, if its type has key_of().
inline std::string repartition_topic(std::string_view actor) { return std::string{actor} + "-repartition"; }

/// Precedes the keys of actor_definition::options among the configs.
constexpr std::string_view actor_option_prefix = "options.";
constexpr std::string_view actor_wait_for_upstream_key = "wait.for.upstream";
constexpr std::string_view actor_paused_key = "paused";
constexpr std::string_view actor_retiring_key = "retiring";
constexpr std::string_view actor_restart_epoch_key = "restart.epoch";
constexpr std::string_view actor_incarnation_key = "incarnation";
constexpr std::string_view actor_input_ends_key = "input.ends";
constexpr std::string_view actor_version_key = "version";
constexpr std::string_view actor_version_time_key = "version.time.ms";
constexpr std::string_view actor_version_principal_key = "version.principal";
constexpr bool is_version_stamp(std::string_view key) {
  return key == actor_version_key || key == actor_version_time_key || key == actor_version_principal_key;
}
constexpr bool is_actor_state(std::string_view key) {
  return key == actor_paused_key || key == actor_retiring_key || key == actor_restart_epoch_key
         || key == actor_incarnation_key || key == actor_input_ends_key || is_version_stamp(key);
}

std::span<const config_option> actor_options();
/// Also accepts every key with actor_option_prefix. Null for an unknown key.
const config_option* find_actor_option(std::string_view key);
error unknown_actor_option(std::string_view key, bool with_hint, std::string_view value);

/// Error: invalid_config, with a detail that starts with the key at fault.
result<actor_definition> parse_actor(std::string name, const actor_configs& configs);
/// The inverse. Defaults that mean nothing are left out, so equal definitions give equal configs.
actor_configs to_configs(const actor_definition& actor);

} // namespace troupe::metadata
