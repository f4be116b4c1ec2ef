// Part of <troupe/json_codec.hpp>: finds the numbers that decoding has narrowed.
//
// nlohmann::json converts numbers with static_cast, and has no hook for one conversion. So the decoded value is
// converted back and compared with the document. That covers nested types, containers and handwritten conversions.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <exception>
#include <set>
#include <string>
#include <tuple>
#include <type_traits>
#include <vector>

namespace troupe::detail {

/// The quick check, which ordinary documents pass. A floating-point field may round, but not overflow.
template <class Json>
bool keeps_numbers(const Json& given, const Json& kept) {
  if (given.is_number() && kept.is_number())
    return kept.is_number_float() ? !std::isinf(kept.template get<double>())
                                  : given.template get<long double>() == kept.template get<long double>();
  if (given.is_array() && kept.is_array())
    return std::equal(given.begin(), given.end(), kept.begin(), kept.end(), keeps_numbers<Json>);
  if (given.is_object() && kept.is_object())
    for (auto field = kept.begin(); field != kept.end(); ++field)
      if (const auto original = given.find(field.key()); original != given.end() && !keeps_numbers(*original, *field))
        return false;
  return true;
}

/// A struct with TROUPE_JSON is compared field by field, which needs no second document.
template <class Json, class T>
bool value_keeps_numbers(const Json& given, const T& value) {
  if constexpr (requires { troupe_json_keeps_numbers(given, value); })
    return troupe_json_keeps_numbers(given, value);
  else
    return keeps_numbers(given, Json(value));
}

template <class Json, class T>
bool field_keeps_numbers(const Json& object, const char* name, const T& field) {
  const auto given = std::is_same_v<T, std::string> ? object.end() : object.find(name);
  return given == object.end() || value_keeps_numbers(*given, field);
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
  static constexpr auto probe = 101;
  std::vector<std::pair<std::string, std::string>> suspects;
  try {
    if (value_keeps_numbers(document, value))
      return {};
    const auto kept = numbers_in(Json(value));
    visit_numbers(document, "value", [&](const std::string& path, Json& number) {
      if (looks_narrowed(path, number.template get<long double>(), number.is_number_float(), kept)) {
        suspects.emplace_back(path, number.dump());
        number = probe;
      }
    });
    // A handwritten conversion may ignore or recompute a field. It then also changes a number that fits every type.
    const auto probed = suspects.empty() ? numbers_by_path{} : numbers_in(Json(document.template get<T>()));
    std::erase_if(suspects, [&](const auto& suspect) {
      return !probed.contains({suspect.first, probe, false}) && !probed.contains({suspect.first, probe, true});
    });
  } catch (const std::exception&) { // a type that refuses the probe does read the field, so the suspects remain
  }
  return suspects.empty() ? "" : "the number " + suspects[0].second + " does not fit the type of " + suspects[0].first;
}

} // namespace troupe::detail
