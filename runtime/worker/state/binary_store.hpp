#pragma once

#include <string_view>

namespace troupe::worker {

/// Where a built-in actor keeps the binary part of its state, because `troupe actor get` prints the
/// default store. It has the same keys as that store, and a rescale moves both.
constexpr std::string_view binary_store = "troupe.binary";

} // namespace troupe::worker
