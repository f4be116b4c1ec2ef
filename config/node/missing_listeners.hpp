// A client is told only of the brokers that have a listener with the same name as the one that it uses.
#pragma once

#include "runtime/metadata/basic_types.hpp"

#include <map>
#include <vector>

namespace troupe::config {

struct node_options;

/// The Kafka listeners as clients are told of them.
std::vector<metadata::endpoint> advertised_endpoints(const node_options& node);

/// Counts the listeners of a cluster's brokers.
class listener_census {
public:
  void add_broker(const std::vector<metadata::endpoint>& endpoints);

  /// A warning if other brokers have listeners that `own` lacks, and else empty. A loopback listener of a minority is
  /// taken to be for local tools.
  std::string warning_for(const std::vector<metadata::endpoint>& own) const;

private:
  struct usage {
    std::size_t brokers = 0;
    bool is_public = false;
  };

  std::size_t brokers_ = 0;
  std::map<std::string, usage> by_name_;
};

} // namespace troupe::config
