// A slice keeps its whole chunk allocated. Code that keeps slices and accounts for them by size compacts them first.
#pragma once

#include "runtime/base/bytes.hpp"

#include <span>

namespace troupe {

/// `slice` itself, or a copy if its chunk is larger by more than an eighth plus a request header.
bytes compacted(bytes slice);

/// Compacts each slice if together they keep more than three times their size allocated. For short-lived responses.
void compact(std::span<bytes> slices);

} // namespace troupe
