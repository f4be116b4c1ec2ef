// Why a mirror partition has failed, for the log and for `troupe link status`.
#pragma once

#include "runtime/metadata/link_state.hpp"

namespace troupe::mirror {

/// A sync round's problem for a topic whose mirror it has asked the controller for.
inline constexpr const char* being_created_text = "the mirror is being created";

std::string explain(const metadata::mirror_failure& failure);

} // namespace troupe::mirror
