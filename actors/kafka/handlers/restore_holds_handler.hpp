// The forms of RestoreTopic that record a restore. See runtime/metadata/restore_holds.hpp.
#pragma once

#include "actors/kafka/server/operation.hpp"
#include "runtime/wire/describe_tiers.hpp"

namespace troupe::kafka {

/// For a request with held or released entries, or with unused partitions.
operation_ptr handle_restore_holds(const operation_context& context, const wire::restore_topic_request& request);

std::vector<wire::describe_tiers_response::restore> describe_restores(const metadata::metadata_image& image);

} // namespace troupe::kafka
