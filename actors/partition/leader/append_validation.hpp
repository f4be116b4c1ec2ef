// Checks a produced batch against the topic's configuration.
#pragma once

#include "actors/partition/partition_context.hpp"

namespace troupe {

/// Also applies the topic's timestamp type and compression to the batch. Sets the log append time in `reply`, or the
/// details of the returned error.
errc validate_append(const partition_context& context, std::uint64_t segment_bytes, append_request& request,
                     append_reply& reply);

} // namespace troupe
