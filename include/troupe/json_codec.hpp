// JSON for every type that nlohmann::json converts, for example through NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE.
#pragma once

#include <troupe/codec.hpp>

#include <nlohmann/json.hpp>

namespace troupe {

template <class T>
struct json_codec {
  /// Copying or printing a JSON value is recursive, so deeper input could overflow the stack.
  static constexpr int depth_max = 256;

  /// Throws if a string is not UTF-8.
  static std::string encode(const T& value) { return nlohmann::json(value).dump(); }

  static T decode(std::string_view data) {
    auto limit_depth = [data](int depth, nlohmann::json::parse_event_t, nlohmann::json&) {
      if (depth > depth_max)
        throw decode_error{"JSON", data, "nested too deeply"};
      return true;
    };
    try {
      return nlohmann::json::parse(data, limit_depth).template get<T>();
    } catch (const nlohmann::json::exception& thrown) {
      throw decode_error{"JSON", data, thrown.what()};
    }
  }
};

template <>
struct codec<nlohmann::json> : json_codec<nlohmann::json> {};

} // namespace troupe
