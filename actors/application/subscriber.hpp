// The actor behind cluster::consume(): a consumer, one handler, and a producer for what the handler sends.
#pragma once

#include "runtime/worker/placement/status_table.hpp"

#include <troupe/cluster.hpp>
#include <troupe/cluster_access.hpp>

namespace troupe::detail {

struct subscriber_settings {
  subscription what;
  handler_type type;
  cluster_access access;
  worker::status_entry status;
  std::function<void(const error&)> on_error;
  std::shared_ptr<registry_link> schemas;
};

/// worker::finish_work stops it in order. Error: invalid_argument.
result<caf::actor> spawn_subscriber(subscriber_settings settings);

} // namespace troupe::detail
