#include "runtime/wire/json.hpp"

#include "runtime/base/text.hpp"

namespace troupe::wire {

namespace {

void append_escape(std::string& out, char32_t code_point) {
  constexpr std::string_view digits = "0123456789abcdef";
  out += "\\u";
  for (auto shift : {12, 8, 4, 0})
    out += digits[code_point >> shift & 15];
}

} // namespace

void append_json_string(std::string& out, std::string_view text) {
  out += '"';
  while (!text.empty()) {
    auto c = text.front();
    auto character = first_character(text);
    auto size = character ? character->size_bytes : 1;
    if (!character || is_control(character->code_point)) {
      append_escape(out, character ? character->code_point : static_cast<unsigned char>(c));
    } else {
      if (c == '"' || c == '\\')
        out += '\\';
      out += text.substr(0, size);
    }
    text.remove_prefix(size);
  }
  out += '"';
}

} // namespace troupe::wire
