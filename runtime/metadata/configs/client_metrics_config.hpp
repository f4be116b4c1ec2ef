// The configs of the CLIENT_METRICS resource: named subscriptions to client metrics (KIP-714).
#pragma once

#include "runtime/metadata/configs/broker_config.hpp"

namespace troupe::metadata {

constexpr std::size_t client_metrics_subscriptions_max = 1'000;

/// Null if there is none.
const config_option* find_client_metrics_option(std::string_view name);
error unknown_client_metrics_option(std::string_view name, bool with_hint, std::string_view value);

/// Every config, whether or not the subscription exists. Error invalid_request: not a valid name.
result<std::vector<effective_config>> describe_client_metrics(const metadata_image& image, const std::string& name);
/// As in Kafka, an interval out of range is invalid_request, and any other bad value is invalid_config.
result<void> validate_client_metrics(const config_overrides& configs);

} // namespace troupe::metadata
