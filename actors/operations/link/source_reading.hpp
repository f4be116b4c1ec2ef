// What `troupe link check` and `troupe link verify` share. Unlike the other subcommands, they connect to the source.
#pragma once

#include "actors/operations/moment.hpp"
#include "actors/operations/number_text.hpp"
#include "runtime/metadata/link_settings.hpp"
#include "runtime/wire/describe_configs.hpp"
#include <troupe/admin.hpp>

namespace troupe::operations {

/// How many partitions or groups are read at a time.
constexpr std::size_t source_readers_max = 8;

/// For map_error().
error at_the_source(error problem);

using topics_by_name = std::map<std::string, admin_client::topic_info>;

result<topics_by_name> list_topics_by_name(admin_client& admin);

using described_configs = wire::describe_configs_response::describe_configs_result;

/// By topic; a topic's own error is left in its entry.
result<std::map<std::string, described_configs>> describe_topic_configs(admin_client& admin,
                                                                        const std::vector<std::string>& topics);

/// Empty if it is not there.
std::string config_value(const described_configs& topic, std::string_view name);
/// -1 if it is not there.
std::int64_t config_number(const described_configs& topic, std::string_view name);

} // namespace troupe::operations
