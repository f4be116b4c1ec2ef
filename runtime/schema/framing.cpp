#include "runtime/schema/framing.hpp"

#include "runtime/base/strings.hpp"

#include <charconv>

namespace troupe::schema {

namespace {

bool dash_precedes(std::size_t byte) noexcept { return byte == 4 || byte == 6 || byte == 8 || byte == 10; }

} // namespace

std::string guid_text(std::string_view guid) {
  std::string text;
  for (std::size_t i = 0; i < guid.size(); ++i) {
    if (dash_precedes(i))
      text += '-';
    text += strings::hex(guid.substr(i, 1));
  }
  return text;
}

std::optional<std::string> parse_guid(std::string_view text) {
  if (text.size() != 2 * guid_bytes + 4)
    return std::nullopt;
  std::string guid;
  for (const char* at = text.data(); guid.size() < guid_bytes; at += 2) {
    if (dash_precedes(guid.size()) && *at++ != '-')
      return std::nullopt;
    unsigned char byte = 0;
    if (std::from_chars(at, at + 2, byte, 16).ptr != at + 2)
      return std::nullopt;
    guid += static_cast<char>(byte);
  }
  return guid;
}

} // namespace troupe::schema
