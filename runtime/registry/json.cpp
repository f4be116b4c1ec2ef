#include "runtime/registry/json.hpp"

#include "runtime/base/input_file.hpp"
#include "runtime/base/strings.hpp"

#include <algorithm>

namespace troupe::registry {

namespace {

json take_member(json& object, const char* name) {
  auto found = object.find(name);
  if (found == object.end())
    return {};
  auto value = std::move(*found);
  object.erase(found);
  return value;
}

std::unexpected<error> wrong_type(const char* name, const char* wanted) {
  return fail(errc::malformed, '"' + std::string{name} + "\" must be " + wanted);
}

} // namespace

result<json> parse_object(std::string_view text) {
  if (is_json_too_deep(text))
    return fail(errc::malformed, "it is nested more than " + std::to_string(input_depth_max) + " levels deep");
  try {
    auto value = json::parse(text);
    if (!value.is_object())
      return fail(errc::malformed, "it is not a JSON object");
    return value;
  } catch (const json::parse_error& problem) {
    return fail(errc::malformed, "it is not valid JSON at byte " + std::to_string(problem.byte));
  } catch (const json::out_of_range&) {
    return fail(errc::malformed, "it has a number that is too large");
  }
}

std::string to_text(const json& value) { return value.dump(-1, ' ', false, json::error_handler_t::replace); }

bool is_blank(const json& value) {
  return value.is_null() || (value.is_structured() && std::all_of(value.begin(), value.end(), is_blank));
}

result<std::optional<std::string>> take_string(json& object, const char* name) {
  auto value = take_member(object, name);
  if (value.is_null())
    return std::nullopt;
  if (!value.is_string())
    return wrong_type(name, "a string");
  return std::move(value.get_ref<std::string&>());
}

result<std::optional<std::int32_t>> take_integer(json& object, const char* name) {
  auto value = take_member(object, name);
  if (value.is_null())
    return std::nullopt;
  if (!value.is_number_integer() || value.get<double>() < INT32_MIN || value.get<double>() > INT32_MAX)
    return wrong_type(name, "a 32-bit integer");
  return value.get<std::int32_t>();
}

result<std::optional<bool>> take_flag(json& object, const char* name) {
  auto value = take_member(object, name);
  if (value.is_null())
    return std::nullopt;
  if (!value.is_boolean())
    return wrong_type(name, "true or false");
  return value.get<bool>();
}

result<std::vector<schema::reference>> take_references(json& object) {
  constexpr auto wanted = "an array of objects with a name, a subject and a version";
  auto list = take_member(object, "references");
  if (!list.is_null() && !list.is_array())
    return wrong_type("references", wanted);
  std::vector<schema::reference> references;
  for (auto& one : list) {
    auto name = take_string(one, "name").value_or(std::nullopt);
    auto subject = take_string(one, "subject").value_or(std::nullopt);
    auto version = one.is_object() && one.value("version", json()).is_string()
                       ? strings::to_number<std::int32_t>(one["version"].get_ref<const std::string&>())
                       : take_integer(one, "version").value_or(std::nullopt);
    if (!name || !subject || !version)
      return wrong_type("references", wanted);
    references.push_back({std::move(*name), std::move(*subject), *version});
  }
  return references;
}

std::string take_text(json& object, const char* name) {
  auto value = take_member(object, name);
  return is_blank(value) ? std::string{} : to_text(value);
}

} // namespace troupe::registry
