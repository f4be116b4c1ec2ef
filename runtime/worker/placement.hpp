// Decides which member of an actor's group runs each instance.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

namespace troupe::worker {

/// Members are numbered from 0.
struct instance_place {
  std::optional<std::size_t> owner{};  ///< runs it now
  std::optional<std::size_t> pinned{}; ///< must run it: the member on the partition's leader
};

/// The member of each instance. Instances that are not pinned even out the load, and move only for that.
/// `rotation` breaks ties, so that the first instances of different actors do not all go to one member.
std::vector<std::size_t> place_instances(const std::vector<instance_place>& instances, std::size_t members,
                                         std::size_t rotation);

} // namespace troupe::worker
