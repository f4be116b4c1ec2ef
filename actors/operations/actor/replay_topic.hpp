// The topic NAME-replay, through which an actor's dead letters return to that actor alone.
#pragma once

#include "runtime/metadata/actor_definition.hpp"

#include <troupe/admin.hpp>

namespace troupe::operations {

/// That of the input with the most partitions. A letter keeps its partition, which takes it to the same instance.
result<std::int32_t> replay_partitions(admin_client& admin, const metadata::actor_definition& actor);

/// Fails if a topic of that name is not the actor's, and the actor cannot adopt it. Changes nothing.
result<void> check_replay_topic_is_free(admin_client& admin, const metadata::actor_definition& actor);

/// Creates or grows the topic. If the actor is running, waits until it reads the topic, and fails if it does not.
result<void> open_replay_topic(admin_client& admin, const metadata::actor_definition& actor);

} // namespace troupe::operations
