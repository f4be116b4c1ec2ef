#pragma once

#include <string_view>

namespace troupe::worker {

/// Where the built-in aggregate keeps the binary part of its running totals, because `troupe actor get` prints the
/// default store. It has the same keys as that store, and a rescale moves both.
constexpr std::string_view sketch_store = "troupe.sketches";

} // namespace troupe::worker
