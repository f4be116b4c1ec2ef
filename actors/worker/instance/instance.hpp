// One instance of an [[actor]].
//
//     fence the previous owner -> fetch the commit -> restore the stores -> process and commit, until finish_work
//
// Store changes and input offsets always commit in one transaction, so that an old owner cannot overwrite newer state.
// With exactly-once the outputs join that transaction; otherwise they are written before it. Every commit carries the
// group's generation. After any error the instance terminates, and its replacement starts from the last commit.
#pragma once

#include "actors/worker/any_thread/placed_settings.hpp"
#include "actors/worker/any_thread/restorer.hpp"
#include "actors/worker/instance/handler_slot.hpp"

#include <troupe/group_member.hpp>

namespace troupe::worker {

/// To an instance that has kept its partitions through a rebalance.
struct identity_changed {
  client::group_identity identity;
};

/// To an instance, before finish_work: it starts no further attempt of a call, and keeps handling its input.
struct drain_calls {};
/// The reply, once the outcomes of its running attempts are committed.
struct calls_drained {
  std::int32_t instance = 0;
};
/// To a draining instance that may no longer see all records of its keys or tables: its input and its time stop.
struct freeze_input {};
/// To a placed actor and its instances: an instance with a watermark has handled something, on any node.
struct event_time_active {};

caf::actor spawn_instance(caf::actor_system& system, instance_settings settings);

} // namespace troupe::worker

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::worker::identity_changed)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::worker::drain_calls)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::worker::calls_drained)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::worker::freeze_input)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::worker::event_time_active)
