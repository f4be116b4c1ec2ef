// JSON for a struct, in one line in its namespace:
//
//     TROUPE_JSON(order, customer, amount)
//
// json_codec<T> works for every type that nlohmann::json converts. A number that does not fit a public field of such a
// struct is a decode_error: 19.99 is no int. What your own from_json() does with a number is not checked.
#pragma once

#include <troupe/codec.hpp>
#include <troupe/json_numbers.hpp>

#include <concepts>
#include <map>

#include <nlohmann/json.hpp>

namespace troupe {

namespace detail {

/// Adds the members of `stored` that `known` lacks to the same objects in `next`. An element of an array has no name,
/// so it is recognized only if it is unchanged.
template <class Json>
void copy_unknown_fields(Json& next, const Json& stored, const Json& known) {
  if (next.is_object() && stored.is_object() && known.is_object()) {
    for (const auto& field : stored.items())
      if (!known.contains(field.key()))
        next.emplace(field.key(), field.value());
      else if (next.contains(field.key()))
        copy_unknown_fields(next[field.key()], field.value(), known[field.key()]);
  } else if (next.is_array() && stored.is_array() && known.is_array() && stored.size() == known.size()) {
    std::multimap<std::string, const Json*> originals;
    for (std::size_t i = 0; i < known.size(); ++i)
      originals.emplace(known[i].dump(), &stored[i]);
    for (auto& element : next)
      if (auto [first, end] = originals.equal_range(element.dump()); first != end)
        element = *originals.extract(first).mapped();
  }
}

/// A derived struct does not inherit it, or its own fields would be lost.
template <class T>
concept declares_json = std::is_same_v<decltype(troupe_json_type(static_cast<const T*>(nullptr))), const T*>;

} // namespace detail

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
      // Parsing is faster without a callback.
      auto document =
          std::ssize(data) > depth_max ? nlohmann::json::parse(data, limit_depth) : nlohmann::json::parse(data);
      auto value = document.template get<T>();
      if constexpr (std::is_constructible_v<nlohmann::json, const T&> && !std::is_same_v<T, nlohmann::json>)
        if (const auto problem = detail::find_narrowed_number(std::move(document), value); !problem.empty())
          throw decode_error{"JSON", data, problem};
      return value;
    } catch (const nlohmann::json::exception& thrown) {
      throw decode_error{"JSON", data, thrown.what()};
    }
  }

  /// For stores: `data` with the fields that `stored` has and `known`, which is `stored` decoded and encoded, has not.
  static std::string with_unknown_fields(const std::string& data, const std::string& stored, const std::string& known) {
    auto parse = [](const std::string& text) { return nlohmann::json::parse(text, nullptr, false); };
    auto next = parse(data);
    const auto before = next;
    detail::copy_unknown_fields(next, parse(stored), parse(known));
    return !next.is_structured() || next == before ? data : next.dump();
  }
};

template <>
struct codec<nlohmann::json> : json_codec<nlohmann::json> {};

template <detail::declares_json T>
struct codec<T> : json_codec<T> {};

} // namespace troupe

#define TROUPE_DETAIL_JSON_FIELD(field)                                                                                \
  &&::troupe::detail::field_keeps_numbers(troupe_given, #field, ::troupe::detail::field_type<decltype(value->field)>{})
#define TROUPE_DETAIL_JSON_FIELDS(...)                                                                                 \
  (true NLOHMANN_JSON_EXPAND(NLOHMANN_JSON_PASTE(TROUPE_DETAIL_JSON_FIELD, __VA_ARGS__)))

// The return type removes the second function if a field is private.
#define TROUPE_DETAIL_JSON_TYPE(Type, ...)                                                                             \
  [[maybe_unused]] inline const Type* troupe_json_type(const Type* value) { return value; }                            \
  template <std::same_as<Type> TroupeStruct>                                                                           \
  auto troupe_json_keeps_numbers(const nlohmann::json& troupe_given, [[maybe_unused]] const TroupeStruct* value)       \
      ->decltype(TROUPE_DETAIL_JSON_FIELDS(__VA_ARGS__)) {                                                             \
    return TROUPE_DETAIL_JSON_FIELDS(__VA_ARGS__);                                                                     \
  }

/// A missing field is an error.
#define TROUPE_JSON(Type, ...)                                                                                         \
  NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(Type, __VA_ARGS__)                                                                \
  TROUPE_DETAIL_JSON_TYPE(Type, __VA_ARGS__)

/// A missing field keeps its default, so a stored type can gain fields.
#define TROUPE_JSON_WITH_DEFAULTS(Type, ...)                                                                           \
  NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(Type, __VA_ARGS__)                                                   \
  TROUPE_DETAIL_JSON_TYPE(Type, __VA_ARGS__)
