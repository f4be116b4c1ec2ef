// Shortens a fetched batch.
#pragma once

#include <troupe/record_batch.hpp>

namespace troupe::client {

/// The records before `end`, which is its next_offset(). It shares their memory.
record_batch batch_prefix(const record_batch& whole, offset end);

} // namespace troupe::client
