// State backends in RocksDB, one database for each instance: DIRECTORY/ACTOR.INSTANCE. The library is loaded when the
// first one is opened, so a node that has no such actor neither needs it nor pays for it.
#pragma once

#include "runtime/worker/state/state_backend.hpp"

#include <chrono>

namespace troupe::worker {

/// All instances share a block cache of `cache_bytes`. Each one that writes also has two buffers of a 16th of that.
std::shared_ptr<state_backends>
make_rocksdb_backends(std::string directory, std::size_t cache_bytes,
                      std::chrono::milliseconds compaction_interval = std::chrono::hours{1});

} // namespace troupe::worker
