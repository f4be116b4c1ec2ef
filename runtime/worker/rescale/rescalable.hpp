// Which types of actors need a rescale when their inputs get more partitions.
#pragma once

#include <troupe/handler_traits.hpp>

namespace troupe::worker {

/// The state of a delay or a sink belongs to records that it has read, so it is right where it is.
constexpr bool may_store_by_key(const handler_traits& traits) {
  return !traits.is_stateless && !traits.delays_records && !traits.writes_files && !traits.acts_exactly_once;
}

} // namespace troupe::worker
