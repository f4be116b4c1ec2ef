// Reads untrusted JSON without exceptions: a field of the wrong type, or of a malformed document, is absent.
#pragma once

#include "runtime/base/input_file.hpp"

#include <algorithm>
#include <optional>

#include <nlohmann/json.hpp>

namespace troupe::security {

inline nlohmann::json parse_json(std::string_view text) {
  return nlohmann::json::parse(is_json_too_deep(text) ? std::string_view{} : text, nullptr, false);
}

inline std::string text_field(const nlohmann::json& object, const char* key) {
  return object.contains(key) && object[key].is_string() ? object[key].get<std::string>() : std::string{};
}

inline std::optional<std::int64_t> seconds_field_in_ms(const nlohmann::json& object, const char* key) {
  constexpr double seconds_max = 8e9; // still fits into 64 bits as nanoseconds
  if (!object.contains(key) || !object[key].is_number())
    return std::nullopt;
  return static_cast<std::int64_t>(std::clamp(object[key].get<double>(), 0.0, seconds_max) * 1000);
}

} // namespace troupe::security
