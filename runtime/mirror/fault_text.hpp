// Why a mirror partition has failed, for the log and for `troupe link status`.
#pragma once

#include "runtime/metadata/link_state.hpp"

namespace troupe::mirror {

std::string explain(const metadata::mirror_failure& failure);

} // namespace troupe::mirror
