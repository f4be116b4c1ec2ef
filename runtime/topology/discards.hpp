// Decides whether a change discards records, state, timers or calls. Plans, commands and the console all ask here.
#pragma once

#include "runtime/topology/state.hpp"

#include <troupe/handler_traits.hpp>

#include <functional>
#include <optional>

namespace troupe::topology {

/// A new value for a config of a topic, or for the brokers' default of that config.
struct config_transition {
  std::string_view key; ///< as a topic names it
  std::string from;
  std::string to;
  bool is_tiered = false; ///< the topic, before the change
};

enum class record_loss : std::uint8_t {
  old_records,         ///< a shorter retention.ms
  excess_records,      ///< a lower retention.bytes
  old_tombstones,      ///< a shorter delete.retention.ms
  old_overwritten,     ///< a shorter min.compaction.lag.ms
  beyond_retention,    ///< deletion is turned on
  overwritten_records, ///< compaction is turned on
  tiered_records,      ///< tiering is turned off
  backup,              ///< the uploads of a topic that is not tiered are turned off
};

/// Empty if the topic keeps every record that it would keep without the change.
std::optional<record_loss> discards_of(const config_transition& change);

/// Whether a link keeps what its source deletes, before and after a change.
struct link_transition {
  bool kept_deleted = false;
  bool keeps_deleted = false;
};

/// A message if the link's mirrors lose records.
std::vector<std::string> discards_of(const link_transition& change);

/// New partitions for a topic, among all actors of its cluster.
struct growth_transition {
  const std::string& topic;
  const std::map<std::string, metadata::actor_definition>& actors;
  const actor_traits& traits;
  std::function<bool(const std::string& topic)> exists;
};

/// A message with its remedy, if an actor that no rescale keeps in order passes the topic's records on, or keeps them
/// as rows. An actor of an unknown type counts if it has no changelog.
std::optional<std::string> discards_of(const growth_transition& change);

struct actor_version {
  const metadata::actor_definition& definition;
  std::optional<handler_traits> traits; ///< empty if its type is unknown
};

/// A new definition for an actor that has a changelog.
struct actor_transition {
  actor_version before;
  actor_version after;
};

/// One message for each loss, with its remedy. Empty if the stored state, timers and calls fit the new definition.
std::vector<std::string> discards_of(const actor_transition& change);

} // namespace troupe::topology
