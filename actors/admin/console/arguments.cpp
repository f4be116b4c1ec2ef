#include "actors/admin/console/arguments.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/metadata/configs/config_option.hpp"

#include <nlohmann/json.hpp>

namespace troupe::admin {

namespace {

using nlohmann::json;

/// An error's detail says what the argument must be.
using parsed_argument = result<api_arguments::value>;

std::optional<std::int64_t> integer_within(const json& given, std::int64_t min, std::int64_t max) {
  if (!given.is_string() && !given.is_number_integer())
    return std::nullopt;
  auto number = metadata::to_int64(given.is_string() ? given.get<std::string>() : given.dump());
  return number && *number >= min && *number <= max ? number : std::nullopt;
}

bool is_text_within(const json& given, std::int64_t max) {
  return given.is_string() && std::ssize(given.get_ref<const std::string&>()) <= max;
}

parsed_argument parse_text(const parameter& wanted, const json& given) {
  if (!is_text_within(given, wanted.max))
    return fail(errc::invalid_argument, "a string of at most " + std::to_string(wanted.max) + " bytes");
  auto text = given.get<std::string>();
  if (wanted.choices.empty() || std::ranges::count(wanted.choices, text) > 0)
    return text;
  std::string list;
  for (auto choice : wanted.choices)
    list.append(list.empty() ? "one of " : ", ").append(choice);
  return fail(errc::invalid_argument, list);
}

parsed_argument parse_pairs(const parameter& wanted, const json& given) {
  text_pairs pairs;
  auto add = [&](const json& key, const json& value) {
    if (is_text_within(key, wanted.max) && (value.is_null() || is_text_within(value, wanted.max)))
      pairs.emplace_back(key.get<std::string>(),
                         value.is_null() ? std::nullopt : std::optional{value.get<std::string>()});
  };
  for (const auto& item : given.items())
    if (given.is_object())
      add(item.key(), item.value());
    else if (item.value().is_array() && item.value().size() == 2)
      add(item.value().front(), item.value().back());
  if (pairs.size() != given.size())
    return fail(errc::invalid_argument, "an object or an array of [key, value], with strings of at most "
                                            + std::to_string(wanted.max) + " bytes");
  return pairs;
}

parsed_argument parse_offsets(const json& given) {
  offset_map offsets;
  for (const auto& item : given.items()) {
    auto partition = integer_within(item.key(), 0, INT32_MAX);
    auto at = integer_within(item.value(), 0, INT64_MAX);
    if (!partition || !at)
      return fail(errc::invalid_argument, "an object that maps partitions to offsets");
    offsets[partition_id{static_cast<std::int32_t>(*partition)}] = offset{*at};
  }
  return offsets;
}

parsed_argument parse_topic_offsets(const json& given) {
  topic_offset_map topics;
  for (const auto& item : given.items()) {
    const auto offsets = parse_offsets(item.value());
    if (!offsets || !given.is_object() || item.key().size() > INT16_MAX)
      return fail(errc::invalid_argument, "an object that maps topics to partitions to offsets");
    topics[item.key()] = std::get<offset_map>(*offsets);
  }
  return topics;
}

parsed_argument parse_argument(const parameter& wanted, const json& given) {
  switch (wanted.type) {
  case parameter::kind::integer:
    if (auto number = integer_within(given, wanted.min, wanted.max))
      return *number;
    return fail(errc::invalid_argument,
                "an integer from " + std::to_string(wanted.min) + " to " + std::to_string(wanted.max));
  case parameter::kind::flag:
    if (given.is_boolean() || given == "true" || given == "false")
      return api_arguments::value{given == true || given == "true"};
    return fail(errc::invalid_argument, "true or false");
  case parameter::kind::pairs:
    return parse_pairs(wanted, given);
  case parameter::kind::offsets:
    return parse_offsets(given);
  case parameter::kind::topic_offsets:
    return parse_topic_offsets(given);
  case parameter::kind::text:
    break;
  }
  return parse_text(wanted, given);
}

} // namespace

std::vector<std::string> api_arguments::lines(std::string_view name) const {
  const auto whole = text(name);
  std::vector<std::string> all;
  for (auto line : strings::split(whole, '\n'))
    if (line = strings::trim(line); !line.empty())
      all.emplace_back(line);
  return all;
}

result<api_arguments> api_arguments::parse(const http_request& request, const std::vector<parameter>& parameters) {
  auto is_post = request.method == "POST";
  if (is_post && !request.query.empty())
    return fail(errc::invalid_argument, "a POST takes its arguments in the body, not in the query");
  // Never copied or dumped: those recurse, and the client chooses the depth.
  const auto given = is_post ? json::parse(request.body, nullptr, false) : json(request.query);
  if (!given.is_object())
    return fail(errc::invalid_argument, "the body must be a JSON object");
  api_arguments arguments;
  for (const auto& item : given.items()) {
    auto wanted = std::ranges::find(parameters, std::string_view{item.key()}, &parameter::name);
    if (wanted == parameters.end())
      return fail(errc::invalid_argument, "unknown parameter '" + item.key() + "'");
    if (item.value().is_null())
      continue;
    auto parsed = parse_argument(*wanted, item.value());
    if (!parsed)
      return fail(errc::invalid_argument, "'" + item.key() + "' must be " + parsed.error().detail);
    arguments.values_.emplace(item.key(), std::move(*parsed));
  }
  for (const auto& wanted : parameters)
    if (wanted.is_required && !arguments.has(wanted.name))
      return fail(errc::invalid_argument, "'" + std::string{wanted.name} + "' is required");
  return arguments;
}

} // namespace troupe::admin
