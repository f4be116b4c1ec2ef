// UpdateFeatures (key 57), versions 0 to 2 (KIP-584, KIP-778).
#pragma once

#include "runtime/wire/message.hpp"

namespace troupe::wire {

struct update_features_request {
  static constexpr auto api = api_key::update_features;
  static constexpr std::string_view label = "update_features_request";

  struct feature_update_key {
    std::string feature;
    std::int16_t max_version_level = 0;
    bool allow_downgrade = false;
    std::int8_t upgrade_type = 1; // 1: upgrade, 2: safe downgrade, 3: unsafe downgrade

    bool operator==(const feature_update_key&) const = default;
  };

  std::int32_t timeout_ms = 60'000;
  std::vector<feature_update_key> feature_updates;
  bool validate_only = false;

  bool operator==(const update_features_request&) const = default;
};

template <class F>
void describe(F& f, update_features_request& m) {
  f("timeout_ms", m.timeout_ms);
  f("feature_updates", m.feature_updates);
  f("validate_only", m.validate_only, since(1));
}

template <class F>
void describe(F& f, update_features_request::feature_update_key& m) {
  f("feature", m.feature);
  f("max_version_level", m.max_version_level);
  f("allow_downgrade", m.allow_downgrade, until(0));
  f("upgrade_type", m.upgrade_type, since(1));
}

struct update_features_response {
  static constexpr auto api = api_key::update_features;
  static constexpr std::string_view label = "update_features_response";

  struct updatable_feature_result {
    std::string feature;
    std::int16_t error_code = 0;
    std::optional<std::string> error_message;

    bool operator==(const updatable_feature_result&) const = default;
  };

  std::int32_t throttle_time_ms = 0;
  std::int16_t error_code = 0;
  std::optional<std::string> error_message;
  std::vector<updatable_feature_result> results;

  bool operator==(const update_features_response&) const = default;
};

template <class F>
void describe(F& f, update_features_response& m) {
  f("throttle_time_ms", m.throttle_time_ms);
  f("error_code", m.error_code);
  f("error_message", m.error_message);
  f("results", m.results, until(1));
}

template <class F>
void describe(F& f, update_features_response::updatable_feature_result& m) {
  f("feature", m.feature);
  f("error_code", m.error_code);
  f("error_message", m.error_message);
}

} // namespace troupe::wire
