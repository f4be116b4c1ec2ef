// The balancer's state and the moves in progress, for people.
#pragma once

#include "runtime/wire/move_report.hpp"

#include <string>

namespace troupe::command {

/// "moving 2 partitions, about 10 more to follow; 1.20 GB left, about 40s"
std::string balancer_summary(const wire::move_report& report);

/// The summary, drained brokers, pinned partitions and a row for each move.
std::string move_report_text(const wire::move_report& report);

} // namespace troupe::command
