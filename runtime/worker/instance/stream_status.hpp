// What the status and the log say about an instance that reads partitions in order. Pure.
#pragma once

#include "runtime/worker/instance/handler_step.hpp"
#include "runtime/worker/placement/report.hpp"

#include <troupe/record_batch.hpp>

namespace troupe::worker {

/// How the status names a stored timer, window or result. Nothing for 0.
std::optional<record_id> timer_id(std::int32_t instance, std::uint64_t timer);
/// For a partition that was reset or truncated.
std::string describe_input_gap(const client::partition_notice& notice);

void show_step(instance_status& status, std::int32_t instance, const handler_step& step);
/// The instance is no longer blocked at a record before these positions.
void show_commit(instance_status& status, const client::offset_map& positions);

} // namespace troupe::worker
