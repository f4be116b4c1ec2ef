// The JSON that commands print: one object per line, with its keys in the order given.
#pragma once

#include "runtime/base/text.hpp"

#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::command {

using json = nlohmann::ordered_json;

/// On one line and safe for a terminal: all control characters are escaped. Bytes that are not UTF-8 become U+FFFD.
std::string dump(const json& value);
inline std::string to_line(const json& value) { return dump(value) + '\n'; }

/// Makes JSON text safe for a terminal in the same way.
std::string escape_controls(std::string text);

/// An array of `convert(item)` for each item.
template <class Items, class Convert>
json json_array(const Items& items, Convert convert) {
  auto array = json::array();
  for (const auto& item : items)
    array.push_back(convert(item));
  return array;
}

/// Six significant digits, and an integer if that leaves no fraction.
json rounded(double value);

/// Sets NAME to the text or to null, or NAME_base64 if the bytes are not UTF-8.
void set_bytes(json& object, const std::string& name, std::optional<std::string_view> value);

} // namespace troupe::command
