// What the pages of actors and queues show of their dead letters.
#pragma once

#include "actors/admin/console/api.hpp"
#include "actors/operations/actor/actor_replay.hpp"

namespace troupe::admin {

/// Why its record has failed.
std::string letter_error(const client::received_record& letter);

using letter_counter = std::function<result<operations::letter_count>(admin_client&)>;

/// Calls `count` with a client that can read records. Returns letters_to_replay, which is null if the count fails, and
/// has_more_letters.
json waiting_letters_json(api_call& call, const letter_counter& count);

} // namespace troupe::admin
