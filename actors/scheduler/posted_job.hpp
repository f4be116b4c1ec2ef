// Work that another thread hands to an actor, such as the completion of a request. Unlike an actor_callback, it needs
// a handler in the actor, and does not keep the actor alive while the request is pending.
#pragma once

#include <functional>

#include <caf/allowed_unsafe_message_type.hpp>

namespace troupe {

struct posted_job {
  std::function<void()> run;
};

} // namespace troupe

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::posted_job)
