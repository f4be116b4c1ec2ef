// The configs of the GROUP resource, which override the broker's group.* options for one group.
#pragma once

#include "runtime/metadata/configs/broker_config.hpp"
#include "runtime/metadata/configs/share_config.hpp"

namespace troupe::metadata {

/// Level 1 enables the consumer protocol (KIP-848).
constexpr std::string_view group_version_feature = "group.version";
/// Level 1 enables streams groups (KIP-1071).
constexpr std::string_view streams_version_feature = "streams.version";

constexpr std::string_view consumer_session_timeout_config = "consumer.session.timeout.ms";
constexpr std::string_view consumer_heartbeat_interval_config = "consumer.heartbeat.interval.ms";
constexpr std::string_view streams_session_timeout_config = "streams.session.timeout.ms";
constexpr std::string_view streams_heartbeat_interval_config = "streams.heartbeat.interval.ms";
constexpr std::string_view streams_initial_delay_config = "streams.initial.rebalance.delay.ms";
constexpr std::string_view streams_standby_replicas_config = "streams.num.standby.replicas";
constexpr std::string_view streams_tags_config = "streams.rack.aware.assignment.tags";

/// Null if there is none.
const config_option* find_group_option(std::string_view name);
error unknown_group_option(std::string_view name, bool with_hint, std::string_view value);

const config_overrides& group_overrides(const metadata_image& image, const std::string& group);
/// Every config, whether or not the group exists. Error invalid_request: not a valid group id.
result<std::vector<effective_config>> describe_group_configs(const metadata_image& image, const std::string& group,
                                                             const broker_settings& node,
                                                             share_client_kind clients = share_client_kind::kafka);
/// Error invalid_config: a value is outside the node's bounds, or heartbeats would not keep a session alive.
result<void> validate_group_configs(const config_overrides& configs, const broker_settings& node);

} // namespace troupe::metadata
