// A container's own DNS name may appear only some time after the container has started.
#pragma once

#include <troupe/error.hpp>
#include <troupe/node_options.hpp>

namespace troupe {

/// Blocks until the hosts that a cluster node listens on resolve, or `host_lookup_timeout_ms` has passed.
result<void> await_listener_hosts(const config::node_options& options);

} // namespace troupe
