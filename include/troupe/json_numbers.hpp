// Part of <troupe/json_codec.hpp>: finds the numbers that decoding has narrowed.
//
// nlohmann::json converts numbers with static_cast, and has no hook for one conversion. So the document is compared
// with the types of the fields. A type with a from_json() of the program's own is not checked, since it may round on
// purpose.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <exception>
#include <optional>
#include <ranges>
#include <set>
#include <string>
#include <tuple>
#include <type_traits>
#include <vector>

namespace troupe::detail {

/// Compares two numbers. A floating-point field may round, but not overflow.
template <class Json>
bool keeps_numbers(const Json& given, const Json& kept) {
  return kept.is_number_float() ? !std::isinf(kept.template get<double>())
                                : given.template get<long double>() == kept.template get<long double>();
}

template <class T>
using field_type = std::type_identity<std::remove_cvref_t<T>>;

/// Whether all numbers of `given` fit their places in a T.
template <class Json, class T>
bool value_keeps_numbers(const Json& given, std::type_identity<T> /*type*/) {
  auto all_fit = [&](auto type) {
    return std::all_of(given.begin(), given.end(), [&](const Json& one) { return value_keeps_numbers(one, type); });
  };
  if constexpr (std::is_arithmetic_v<T> && !std::is_same_v<T, bool>) {
    return !given.is_number() || keeps_numbers(given, Json(given.template get<T>()));
  } else if constexpr (requires(const T* type) { troupe_json_keeps_numbers(given, type); }) {
    return troupe_json_keeps_numbers(given, static_cast<const T*>(nullptr));
  } else if constexpr (std::is_same_v<T, Json> || requires(T & value) { from_json(given, value); }) {
    return true;
  } else if constexpr (requires { requires std::is_same_v<T, std::optional<typename T::value_type>>; }) {
    return value_keeps_numbers(given, field_type<typename T::value_type>{});
  } else if constexpr (std::ranges::range<T>) {
    if constexpr (requires { typename T::mapped_type; })
      if (given.is_object())
        return all_fit(field_type<typename T::mapped_type>{});
    return !given.is_array() || all_fit(field_type<std::ranges::range_value_t<T>>{});
  } else if constexpr (requires { std::tuple_size<T>::value; }) {
    return !given.is_array() || [&]<std::size_t... Index>(std::index_sequence<Index...>) {
      return ((Index >= given.size() || value_keeps_numbers(given[Index], field_type<std::tuple_element_t<Index, T>>{}))
              && ...);
    }
    (std::make_index_sequence<std::tuple_size_v<T>>{});
  } else {
    return true;
  }
}

template <class Json, class T>
bool field_keeps_numbers(const Json& object, const char* name, std::type_identity<T> type) {
  const auto given = std::is_same_v<T, std::string> ? object.end() : object.find(name);
  return given == object.end() || value_keeps_numbers(*given, type);
}

/// All elements of an array have the same path, because a set or a map may change their order.
template <class Json, class Visit>
void visit_numbers(Json& value, const std::string& path, const Visit& visit) {
  if (value.is_number())
    visit(path, value);
  else if (value.is_structured())
    for (auto item = value.begin(); item != value.end(); ++item)
      visit_numbers(*item, value.is_array() ? path + "[]" : path + '.' + item.key(), visit);
}

/// The path, the number, and whether its type is a floating-point one.
using numbers_by_path = std::set<std::tuple<std::string, long double, bool>>;

template <class Json>
numbers_by_path numbers_in(const Json& document) {
  numbers_by_path found;
  visit_numbers(document, "value", [&](const std::string& path, const Json& number) {
    found.emplace(path, number.template get<long double>(), number.is_number_float());
  });
  return found;
}

/// Whether `kept` lacks the number, and has what a cast to a narrower type would leave of it.
inline bool looks_narrowed(const std::string& path, long double number, bool is_float, const numbers_by_path& kept) {
  auto has = [&](long double value) { return kept.contains({path, value, false}); };
  auto has_float = [&](long double value) { return kept.contains({path, value, true}); };
  if (has_float(std::copysign(HUGE_VALL, number)))
    return std::isinf(static_cast<float>(number));
  if (has(number) || has_float(static_cast<float>(number)) || has_float(static_cast<double>(number)))
    return false;
  for (const auto range : {0x1p8L, 0x1p16L, 0x1p32L, 0x1p64L}) {
    const auto wrapped = std::fmod(std::trunc(number), range);
    if (has(wrapped) || has(wrapped - range) || has(wrapped + range))
      return true;
    // The processor decides which limit a floating-point number becomes.
    if (is_float && (number < 0 || number >= range / 2)
        && (has(0) || has(-range / 2) || has(range / 2 - 1) || has(range / 2) || has(range - 1)))
      return true;
  }
  return false;
}

/// Describes a number of `document` that does not fit its field of `value`. Empty if there is none.
template <class Json, class T>
std::string find_narrowed_number(Json document, const T& value) {
  if (value_keeps_numbers(document, field_type<T>{}))
    return {};
  const auto kept = numbers_in(Json(value));
  std::string found;
  visit_numbers(document, "value", [&](const std::string& path, const Json& number) {
    if (found.empty() && looks_narrowed(path, number.template get<long double>(), number.is_number_float(), kept))
      found = "the number " + number.dump() + " does not fit the type of " + path;
  });
  return found.empty() ? "a number does not fit the type of its field" : found;
}

} // namespace troupe::detail
