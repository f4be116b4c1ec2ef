// How a topic can become a mirror of its own former mirror.
#pragma once

#include "runtime/mirror/topic_plan.hpp"

namespace troupe::mirror {

/// The source's topic if that is or was a mirror of the local one, which is writable. Otherwise null.
const wire::described_mirror* copy_at_source(const topic_context& context, const metadata::topic& local);

/// For a promoted `copy`. Nothing if the local topic was promoted later still, or if the survey lacks offsets.
std::optional<wire::restart_offer> failback_offer(const topic_context& context, const metadata::topic& local,
                                                  const wire::described_mirror& copy);

} // namespace troupe::mirror
