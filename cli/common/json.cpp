#include "cli/common/json.hpp"

#include "runtime/base/text.hpp"
#include "runtime/security/crypto.hpp"

#include <algorithm>
#include <cmath>
#include <cstdio>

namespace troupe::command {

namespace {

bool is_below_delete(std::string_view text) {
  return std::ranges::all_of(text, [](unsigned char c) { return c < 0x7f; });
}

} // namespace

std::string dump(const json& value) {
  return escape_controls(value.dump(-1, ' ', false, json::error_handler_t::replace));
}

std::string escape_controls(std::string text) {
  if (is_below_delete(text))
    return text;
  // The library leaves DEL, C1 and bidirectional controls as they are, unless it escapes all other text too.
  std::string safe;
  std::string_view rest = text;
  while (auto character = first_character(rest)) {
    auto encoded = rest.substr(0, character->size_bytes);
    rest.remove_prefix(encoded.size());
    if (is_control(character->code_point))
      safe += json(encoded).dump(-1, ' ', true).substr(1, 6);
    else
      safe += encoded;
  }
  return safe;
}

json rounded(double value) {
  char digits[40];
  std::snprintf(digits, sizeof digits, "%.6g", std::isfinite(value) ? value : 0.0);
  return json::parse(std::string_view{digits});
}

void set_bytes(json& object, const std::string& name, std::optional<std::string_view> value) {
  if (!value)
    object[name] = nullptr;
  else if (is_utf8(*value))
    object[name] = *value;
  else
    object[name + "_base64"] = security::to_base64(*value);
}

} // namespace troupe::command
