// JSON from requests and stored records, without exceptions. Only for this module.
#pragma once

#include "runtime/schema/format.hpp"
#include <troupe/error.hpp>

#include <nlohmann/json.hpp>

namespace troupe::registry {

using nlohmann::json;

/// Error: malformed, also for nesting so deep that copying or printing it could overflow the stack.
result<json> parse_object(std::string_view text);

/// Compact, with sorted keys. Malformed UTF-8 is replaced.
std::string to_text(const json& value);

/// Null, or an object or array of nothing but blank values.
bool is_blank(const json& value);

/// Each removes the member from `object`, and returns nothing if it was missing or null. Error: malformed.
result<std::optional<std::string>> take_string(json& object, const char* name);
result<std::optional<std::int32_t>> take_integer(json& object, const char* name);
result<std::optional<bool>> take_flag(json& object, const char* name);
result<std::vector<schema::reference>> take_references(json& object);
/// The member as JSON text; empty if it is blank.
std::string take_text(json& object, const char* name);

} // namespace troupe::registry
