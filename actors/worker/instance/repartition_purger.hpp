// Deletes the handled records of the repartition topic from time to time. A failure is only logged. Part of the
// instance's state.
#pragma once

#include <troupe/cluster_access.hpp>
#include <troupe/group_types.hpp>

namespace troupe::worker {

class repartition_purger {
public:
  repartition_purger(caf::event_based_actor* self, const cluster_access& cluster) : self_(self), cluster_(cluster) {}
  void committed(const std::string& topic, const client::offset_map& offsets);

private:
  caf::event_based_actor* self_;
  const cluster_access& cluster_;
  client::offset_map purgeable_; ///< empty unless a purge is scheduled
};

} // namespace troupe::worker
