// The arguments of a /v2/ request, from its query or its JSON body, checked against the route's parameters.
#pragma once

#include "actors/admin/http.hpp"
#include <troupe/error.hpp>

#include <variant>
#include <vector>

namespace troupe::admin {

/// From an object or an array of [key, value]; a value is a string or null.
using text_pairs = std::vector<std::pair<std::string, std::optional<std::string>>>;
/// From an object such as {"0": 17}.
using offset_map = std::map<partition_id, offset>;
/// From an object such as {"orders": {"0": 17}}.
using topic_offset_map = std::map<std::string, offset_map>;

struct parameter {
  enum class kind : std::uint8_t { text, integer, flag, pairs, offsets, topic_offsets };

  std::string_view name;
  kind type = kind::text;
  bool is_required = false;
  std::int64_t min = 0;
  std::int64_t max = INT16_MAX; ///< of an integer, or of a text's size; the default is Kafka's limit for a string
  std::vector<std::string_view> choices{};

  static parameter text(std::string_view name, std::int64_t max = INT16_MAX) {
    return {name, kind::text, false, 0, max};
  }
  static parameter choice(std::string_view name, std::vector<std::string_view> choices) {
    return {.name = name, .choices = std::move(choices)};
  }
  static parameter integer(std::string_view name, std::int64_t min = 0, std::int64_t max = INT32_MAX) {
    return {name, kind::integer, false, min, max};
  }
  static parameter flag(std::string_view name) { return {name, kind::flag}; }
  static parameter pairs(std::string_view name) { return {name, kind::pairs}; }
  static parameter offsets(std::string_view name) { return {name, kind::offsets}; }
  static parameter topic_offsets(std::string_view name) { return {name, kind::topic_offsets}; }

  parameter required() && {
    is_required = true;
    return std::move(*this);
  }
};

class api_arguments {
public:
  using value = std::variant<std::string, std::int64_t, bool, text_pairs, offset_map, topic_offset_map>;

  /// Null counts as absent. Error: invalid_argument, naming the parameter.
  static result<api_arguments> parse(const http_request& request, const std::vector<parameter>& parameters);

  api_arguments with_flag(std::string name) const {
    auto copy = *this;
    copy.values_[std::move(name)] = true;
    return copy;
  }

  bool has(std::string_view name) const { return values_.contains(name); }
  std::string text(std::string_view name) const { return get<std::string>(name); }
  /// The lines of a text, trimmed, without the empty ones.
  std::vector<std::string> lines(std::string_view name) const;
  std::optional<std::string> optional_text(std::string_view name) const {
    return has(name) ? std::optional{text(name)} : std::nullopt;
  }
  bool flag(std::string_view name) const { return get<bool>(name); }
  text_pairs pairs(std::string_view name) const { return get<text_pairs>(name); }
  offset_map offsets(std::string_view name) const { return get<offset_map>(name); }
  topic_offset_map topic_offsets(std::string_view name) const { return get<topic_offset_map>(name); }
  /// The parameter's range must fit T.
  template <class T = std::int32_t>
  T integer(std::string_view name, std::type_identity_t<T> otherwise = 0) const {
    return has(name) ? static_cast<T>(get<std::int64_t>(name)) : otherwise;
  }

private:
  template <class T>
  T get(std::string_view name) const {
    auto found = values_.find(name);
    return found == values_.end() ? T{} : std::get<T>(found->second);
  }

  std::map<std::string, value, std::less<>> values_;
};

} // namespace troupe::admin
