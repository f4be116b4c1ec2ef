// The assignor of share groups, which Kafka calls "simple".
#pragma once

#include "runtime/coordinator/consumer/assignors.hpp"

namespace troupe::coordinator {

/// Within each topic, gives every partition a subscriber and every subscriber a partition, evenly, and keeps as much of
/// the previous assignment as that allows. The result is in the order of the members.
std::vector<partition_set> assign_shared(const assignment_input& input);

} // namespace troupe::coordinator
