#include "runtime/schema/framing.hpp"

#include "runtime/base/strings.hpp"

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
  std::string digits{text};
  std::erase(digits, '-');
  auto guid = strings::from_hex(digits);
  if (!guid || !strings::equal_ignoring_case(guid_text(*guid), text)) // a dash is misplaced
    return std::nullopt;
  return guid;
}

} // namespace troupe::schema
