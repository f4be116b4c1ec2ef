// What the brokers of a cluster require of their clients. The metadata does not say, so a node without Kafka listeners
// asks each incarnation of each broker, and its admin listener applies the strictest of their rules.
#pragma once

#include "actors/admin/admin_environment.hpp"
#include "runtime/metadata/image.hpp"

#include <map>
#include <vector>

namespace troupe::admin {

using broker_epochs = std::map<node_id, metadata::broker_epoch>;

struct broker_security {
  metadata::broker_epoch epoch; ///< as known before the broker was asked
  config::client_rules rules;
};

using security_reports = std::map<node_id, broker_security>;

class cluster_security {
public:
  void learn(const security_reports& reports);

  /// The brokers with a Kafka listener that have not reported since they last registered.
  broker_epochs unreported(const metadata::metadata_image& image) const;

  /// `own`, tightened by the brokers' rules if it follows them. They are known once a broker has reported, and every
  /// unfenced one has. A fenced broker serves no records; it counts with its last report, if any.
  access_policy policy(access_policy own, const metadata::metadata_image& image) const;

private:
  security_reports reports_;
};

} // namespace troupe::admin
