#include <troupe/entity_request.hpp>

#include "actors/worker/handler/caf_turn.hpp"

namespace troupe {

void detail::turn_hold::acquire() const {
  if (turn_)
    turn_->hold();
}

void detail::turn_hold::release(const caf::error& failure) const {
  if (turn_)
    turn_->release(failure);
}

} // namespace troupe
