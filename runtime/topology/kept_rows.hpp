// The actors through which an older record of a key can overwrite a newer one.
#pragma once

#include <troupe/handler_traits.hpp>

namespace troupe::topology {

/// Whether it keeps another system in step with its commits, other than files. A repeated record changes that again.
constexpr bool writes_rows(const handler_traits& traits) { return traits.acts_exactly_once && !traits.writes_files; }

/// Whether each output stands for one input, and not for a state that has the newer inputs too.
constexpr bool passes_records_on(const handler_traits& traits) {
  return traits.is_stateless || traits.posts_records || traits.delays_records;
}

} // namespace troupe::topology
