// What is wrong with a cluster link, and what to do about it.
#pragma once

#include "runtime/mirror/report/status.hpp"

namespace troupe::mirror {

/// Those of the link as a whole, with the notes.
void add_link_problems(const overview& all, link_status& into);
void add_topic_problems(const topic_status& topic, const wire::topic_sync_report& round, link_status& into);

problem group_problem(const wire::group_sync_report& group, const link_status& status);

/// What has happened to a failed partition.
std::string fault_text(const partition_status& partition);

/// "`troupe link ACTION NAME`"
std::string command_text(std::string_view action, const link_status& status);

} // namespace troupe::mirror
