#include "actors/builtin/totals.hpp"

#include "runtime/base/input_file.hpp"
#include "runtime/base/strings.hpp"

#include <boost/type_traits/is_signed.hpp>
#include <boost/type_traits/is_unsigned.hpp>

// Boost 1.74 tests the sign of an enum of cpp_dec_float by casting -1 to it, which clang 20 and later reject.
template <class T>
concept enumeration = std::is_enum_v<T>;
template <enumeration T>
struct boost::is_signed<T> : boost::false_type {};
template <enumeration T>
struct boost::is_unsigned<T> : boost::false_type {};

#include <boost/multiprecision/cpp_dec_float.hpp>

namespace troupe::builtin {

namespace {

/// In decimal, so that amounts of money add up exactly and in any order.
std::string exact_sum(const std::string& a, const std::string& b) {
  const auto left = strings::to_number<std::int64_t>(a);
  const auto right = strings::to_number<std::int64_t>(b);
  if (std::int64_t sum = 0; left && right && !__builtin_add_overflow(*left, *right, &sum))
    return std::to_string(sum);
  using decimal = boost::multiprecision::cpp_dec_float_50;
  decimal sum{a};
  sum += decimal{b};
  auto text = sum.is_zero() ? "0" : sum.str(std::numeric_limits<decimal>::digits10);
  if (!strings::to_number<double>(text))
    throw std::overflow_error{"the sum " + text + " is out of range"};
  return text;
}

} // namespace

totals::totals(option_reader& read) {
  for (const auto which : {sum, min, max, mean, last})
    fields_[which] = read.value_fields(function_names[which]);
  for (const auto& field : fields_[mean])
    if (std::ranges::count(fields_[sum], field.name, &field_path::name) == 0)
      fields_[sum].push_back(field);
}

void totals::check(record_fields& record) const {
  for (const auto which : {sum, min, max})
    for (const auto& field : fields_[which])
      record.number(field);
  for (const auto& field : fields_[last])
    if (is_json_too_deep(to_text(record.get(field))))
      record.reject(field, "it is nested more than " + std::to_string(input_depth_max) + " levels deep");
}

std::string totals::add(const std::string& stored, record_fields& record) const {
  const auto before = stored.empty() ? json::value{} : schema_client::document_of(stored);
  const auto* counted = before.find("count");
  const auto count = counted ? codec<std::int64_t>::decode(counted->text) + 1 : 1;
  auto figure = [&](function which, const field_path& field) -> std::string {
    if (which == last)
      return to_text(record.get(field));
    auto number = record.number(field);
    if (!counted)
      return number;
    const auto* section = before.find(function_names[which == mean ? sum : which]);
    const auto* earlier = section ? section->find(field.name) : nullptr;
    if (!earlier)
      return {};
    if (which == min || which == max)
      return (schema_client::compare_numbers(number, earlier->text) < 0) == (which == min) ? number : earlier->text;
    const auto total = exact_sum(earlier->text, number);
    return which == sum ? total : encoded(codec<double>::decode(total) / static_cast<double>(count));
  };
  auto text = "{\"count\":" + std::to_string(count);
  for (const auto which : {sum, min, max, mean, last}) {
    std::string members;
    for (const auto& field : fields_[which])
      if (const auto value = figure(which, field); !value.empty()) {
        json::print_string(members.append(members.empty() ? "" : ","), field.name);
        members.append(":").append(value);
      }
    if (!members.empty())
      text.append(",\"").append(function_names[which]).append("\":{").append(members).append("}");
  }
  return text + '}';
}

} // namespace troupe::builtin
