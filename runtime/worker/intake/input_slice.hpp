// What the intake hands out; see intake.hpp.
#pragma once

#include <troupe/group_types.hpp>
#include <troupe/record_batch.hpp>

#include <optional>

namespace troupe::worker {

struct lane_address {
  std::uint32_t partition = 0;
  std::uint32_t lane = 0;
};

/// Consecutive records of one batch.
struct input_slice {
  client::named_partition input;
  client::record_batch records{};         ///< empty: only progress, up to the current end of the input
  client::record_batch::iterator first{}; ///< into `records`
  offset next = no_offset;
  lane_address lane{};
};

/// Pauses or resumes the reader of an input, which bounds the memory.
struct flow_change {
  client::named_partition input;
  bool is_paused = false;
  bool needs_confirmation = false; ///< once the batches from before the pause have arrived
  std::optional<offset> next{};    ///< where the reader resumes, if not where it is
};

} // namespace troupe::worker
