// Converts a partition's tier state to and from its form in RestoreTopic and DescribeTiers.
#pragma once

#include "runtime/metadata/tier_state.hpp"
#include "runtime/wire/restore_topic.hpp"

namespace troupe::tier {

inline wire::tier_state_fields state_to_wire(const metadata::tier_state& state) {
  return {static_cast<std::int8_t>(state.kind),
          state.start.value(),
          state.end.value(),
          state.last_epoch.value(),
          state.manifest,
          state.size_bytes,
          state.max_timestamp.value(),
          state.uploaded_at.value()};
}

/// As a first commit. The result may be invalid.
inline metadata::tier_state state_from_wire(const wire::tier_state_fields& fields) {
  return {static_cast<metadata::tier_kind>(fields.kind),
          1,
          offset{fields.start_offset},
          offset{fields.end_offset},
          leader_epoch{fields.last_epoch},
          fields.manifest,
          fields.size_bytes,
          timestamp_ms{fields.max_timestamp},
          timestamp_ms{fields.uploaded_at_ms}};
}

} // namespace troupe::tier
