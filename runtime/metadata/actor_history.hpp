// The records of the topic __actor_history, which has every version of every actor's definition. Pure.
//
//     key     = actor ' ' version ' ' its time        the numbers start again when a deleted actor is defined again
//     headers = the configs, with their secrets masked as in a listing
//     value   = empty
#pragma once

#include "runtime/metadata/actor_definition.hpp"

namespace troupe::metadata {

/// Tells the versions of all actors apart. `stored` is as in the metadata.
std::string history_key(std::string_view actor, const actor_configs& stored);
bool is_history_key_of(std::string_view key, std::string_view actor);

/// The definition and its version, without secrets and without what `troupe actor` sets.
actor_configs history_configs(const actor_configs& stored);

} // namespace troupe::metadata
