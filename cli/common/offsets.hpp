// The offsets of a topic's partitions: where they begin and end, and which one has a time.
#pragma once

#include "actors/operations/moment.hpp"
#include "cli/common/session.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <variant>

namespace troupe::command {

struct streams;

/// Empty unless the text is a number after @ that is probably not meant as milliseconds.
std::string time_unit_warning(std::string_view text);
/// parse_start(), which also prints that warning.
result<admin_requests::start_point> read_start(const streams& to, std::string_view text);

/// The topic with only these partitions, or with all if the list is empty.
result<topic_info> select_partitions(admin_client& client, const std::string& topic,
                                     const std::vector<std::int32_t>& partitions);

} // namespace troupe::command
