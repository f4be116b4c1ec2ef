// How a manifest shows a gap object that begins with transaction markers, whose size could also be that of records.
#pragma once

#include "runtime/base/types.hpp"

namespace troupe::tier {

/// The upload time of such an object. No upload has it.
constexpr timestamp_ms marked_gap_upload_time{0};

} // namespace troupe::tier
