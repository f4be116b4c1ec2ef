// The rules between the topic configs of tiered storage (KIP-405, KIP-950).
#pragma once

#include "runtime/metadata/configs/topic_config.hpp"
#include "runtime/metadata/tier_state.hpp"

namespace troupe::metadata {

constexpr std::string_view remote_storage_key = "remote.storage.enable";
constexpr std::string_view delete_restored_key = "remote.log.delete.restored";

/// Whether a topic sets this boolean config to true.
bool is_set(const config_overrides& configs, std::string_view key);

/// Error invalid_config if a topic may not change its valid configs from `before` to `after`.
result<void> check_tiering(std::string_view topic_name, const config_overrides& before, const config_overrides& after,
                           const topic_defaults& defaults, broker_overrides dynamic);

/// Replaces -2 in local.retention.*, and settles conflicts that a changed default has caused.
void resolve_tiering(topic_options& options);

/// What the store is to hold of a partition that has `current` there.
tier_kind wanted_tier(const topic_options& options, std::string_view topic_name, tier_kind current);

} // namespace troupe::metadata
