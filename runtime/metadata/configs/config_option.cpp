#include "runtime/metadata/configs/config_option.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/metadata/configs/unit_hint.hpp"
#include "runtime/metadata/topic_name.hpp"

#include <algorithm>
#include <charconv>
#include <limits>

namespace troupe::metadata {

namespace {

constexpr std::size_t value_max_bytes = 32'767;
/// Of a value in a message.
constexpr std::size_t quoted_max_bytes = 200;

template <class T>
std::optional<T> to_number(std::string_view text) {
  text = strings::trim(text);
  if (text.size() > 1 && text[0] == '+' && text[1] != '-')
    text.remove_prefix(1);
  T value{};
  auto [end, problem] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (problem != std::errc{} || end != text.data() + text.size())
    return std::nullopt;
  return value;
}

bool is_choice(const config_option& option, std::string_view word) {
  auto choices = split_list(option.choices);
  return std::find(choices.begin(), choices.end(), word) != choices.end();
}

bool is_boolean(const config_option& option, std::string_view value) {
  for (auto choice : split_list(option.choices))
    if (strings::equal_ignoring_case(strings::trim(value), choice))
      return true;
  return false;
}

bool is_list(const config_option& option, std::string_view value) {
  auto parts = split_list(value);
  if (option.choices.empty())
    return std::none_of(parts.begin(), parts.end(), [](auto part) { return part.empty(); });
  return std::all_of(parts.begin(), parts.end(), [&](auto part) { return is_choice(option, part); });
}

bool is_topic_prefix(const config_option& option) { return option.name.ends_with(".topic.name.prefix"); }

bool is_valid(const config_option& option, std::string_view value) {
  if (value.size() > value_max_bytes)
    return false;
  switch (option.type) {
  case option_type::boolean:
    return is_boolean(option, value);
  case option_type::int32:
  case option_type::int64: {
    auto number = to_number<std::int64_t>(value);
    return number && *number >= option.least && *number <= option.most;
  }
  case option_type::float64: {
    auto number = to_number<double>(value);
    return number && *number >= static_cast<double>(option.least) && *number <= static_cast<double>(option.most);
  }
  case option_type::text:
    if (is_topic_prefix(option))
      return check_topic_name(std::string{strings::trim(value)} + 'x') == errc::none;
    return option.choices.empty() || is_choice(option, strings::trim(value));
  case option_type::list:
    return is_list(option, value);
  }
  return false;
}

} // namespace

std::vector<std::string_view> split_list(std::string_view text) {
  std::vector<std::string_view> parts;
  if (strings::trim(text).empty())
    return parts;
  for (std::size_t begin = 0;;) {
    auto end = text.find(',', begin);
    parts.push_back(strings::trim(text.substr(begin, end - begin)));
    if (end == text.npos)
      return parts;
    begin = end + 1;
  }
}

std::optional<double> to_float64(std::string_view text) { return to_number<double>(text); }

std::optional<std::int64_t> to_int64(std::string_view text) { return to_number<std::int64_t>(text); }

bool to_flag(std::string_view text) { return strings::equal_ignoring_case(strings::trim(text), "true"); }

std::string allowed_values(const config_option& option) {
  switch (option.type) {
  case option_type::boolean:
    return option.choices == "false" ? "false" : "true or false";
  case option_type::int32:
  case option_type::int64:
  case option_type::float64: {
    auto text = "a number from " + std::to_string(option.least);
    return option.type == option_type::int64 && option.most == std::numeric_limits<std::int64_t>::max()
               ? text
               : text + " to " + std::to_string(option.most);
  }
  case option_type::text:
    if (is_topic_prefix(option))
      return "the beginning of a topic name, or empty";
    return option.choices.empty() ? "any text" : "one of " + std::string{option.choices};
  case option_type::list:
    return option.choices.empty() ? "a comma-separated list" : "zero or more of " + std::string{option.choices};
  }
  return {};
}

result<void> validate_value(const config_option& option, std::string_view value) {
  if (is_valid(option, value))
    return {};
  // The range of a number without effect may be narrower than Kafka's, and its documentation says why.
  auto reason =
      option.effect == option_effect::none && option.least > 0 ? ". " + std::string{option.documentation} : "";
  return fail(errc::invalid_config, std::string{option.name} + " = " + std::string{value.substr(0, quoted_max_bytes)}
                                        + ": must be " + allowed_values(option) + unit_hint(option.name, value)
                                        + reason);
}

std::string hint_suffix(const option_hint& hint) { return hint.name.empty() ? std::string{} : ", " + hint.question(); }

} // namespace troupe::metadata
