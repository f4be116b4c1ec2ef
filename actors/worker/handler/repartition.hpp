// Takes a record to the instance of its key, through the repartition topic: each record of a handler with key_of(), and
// those of an entity that a producer has put into another partition than their key's home.
#pragma once

#include "actors/worker/handler/call_state.hpp"

#include <troupe/cluster_access.hpp>
#include <troupe/handler.hpp>

namespace troupe::worker {

/// Whether the record is of the repartition topic.
bool is_repartitioned(const call_settings& settings, const message& input);
/// Whether repartition() has written the record.
bool is_forwarded(const message& input);
/// Whether the record is yet to get its new key. An ask names its key.
bool must_repartition(const call_settings& settings, const message& input);
/// Whether the key's home is another instance.
bool is_foreign(const call_settings& settings, std::string_view key);

/// Whether key_of() is not for this record, so that it is handled where it is.
bool stays_without_key(const handler_traits& traits, const message& input);

struct route_query {
  bool may_need_key = true;
  bool is_in_forwarding_lane = false;
};

/// If nothing is set, this instance's handler gets the record.
struct record_route {
  bool needs_key = false;
  bool is_astray = false;               ///< it goes to another instance
  std::optional<std::int64_t> due_ms{}; ///< as forwarded_timer()
};

/// Only between calls, because the state notes that the instance exchanges records. Throws for a record of the
/// repartition topic that the actor has not written.
record_route route_of(call_state& state, const context& in, const message& input, route_query query);

struct forwarding {
  std::string_view key;
  std::optional<std::string> value{}; ///< replaces the record's
  bool is_merged = false;             ///< the intake has merged it with other lanes, as after a rescale
};

void repartition(call_state& state, const message& input, const forwarding& how);
/// A record of the repartition topic, with the topic, partition and offset that it came from, and only its own headers.
message as_input(const call_settings& settings, const message& input);

/// Likewise for any record; nothing if this instance's handler does not get it.
std::optional<message> as_handled(const call_state& state, const message& input);

/// For a timer that an entity has set for a foreign key: it fires at that key's home.
void forward_timer(call_state& state, std::string_view key, std::int64_t due_ms);
/// When it was due, if the record is such a timer.
std::optional<std::int64_t> forwarded_timer(const call_settings& settings, const message& input);

/// Deletes the handled records of the repartition topic from time to time. A failure is only logged.
class repartition_purger {
public:
  repartition_purger(caf::event_based_actor* self, const cluster_access& cluster) : self_(self), cluster_(cluster) {}
  void committed(const std::string& topic, const client::offset_map& offsets);

private:
  caf::event_based_actor* self_;
  const cluster_access& cluster_;
  client::offset_map purgeable_; ///< empty unless a purge is scheduled
};

} // namespace troupe::worker
