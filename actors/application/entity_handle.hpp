// The CAF actor that stands for one key of a placed actor. It ends with its last handle, or with the caller.
#pragma once

#include "actors/application/actor_caller.hpp"

namespace troupe::detail {

struct entity_settings {
  caf::actor caller;
  std::string actor;
  std::string key;
  std::int64_t timeout_ms = 0;
  header_list headers{};
};

caf::actor spawn_entity_handle(caf::actor_system& system, entity_settings settings);

} // namespace troupe::detail
