// Takes a record to the instance of its key, through the repartition topic: each record of a handler with key_of(), and
// those of an entity that a producer has put into another partition than their key's home.
#pragma once

#include "actors/worker/handler/arrival.hpp"

#include <troupe/handler.hpp>

namespace troupe::worker {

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
/// As as_input(); nothing if this instance's handler does not get the record.
std::optional<message> as_handled(const call_state& state, const message& input);

/// For a timer that an entity has set for a foreign key: it fires at that key's home.
void forward_timer(call_state& state, std::string_view key, std::int64_t due_ms);
} // namespace troupe::worker
