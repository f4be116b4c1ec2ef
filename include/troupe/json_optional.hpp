// Lets nlohmann::json convert std::optional, with null for an empty one. Leave it out if your program has such a
// conversion already.
#pragma once

#include <optional>

#include <nlohmann/json.hpp>

template <class T>
struct nlohmann::adl_serializer<std::optional<T>> {
  template <class Json>
  static void to_json(Json& document, const std::optional<T>& value) {
    document = value ? Json(*value) : Json(nullptr);
  }

  template <class Json>
  static void from_json(const Json& document, std::optional<T>& value) {
    value = document.is_null() ? std::nullopt : std::optional<T>{document.template get<T>()};
  }
};
