#include "runtime/security/text.hpp"

#include "runtime/base/input_file.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"

namespace troupe::security {

bool is_same_name(std::string_view a, std::string_view b) {
  auto folded = [](std::string_view text) {
    auto letters = strings::lower(text);
    std::erase_if(letters, [](char c) { return c == '-' || c == '_'; });
    return letters;
  };
  return folded(a) == folded(b);
}

result<std::string> read_small_file(const std::string& path) {
  auto text = read_input_file(path);
  if (!text)
    return fail(text.error().code, "cannot read " + path + ": " + text.error().detail);
  return std::string{without_byte_order_mark(*text)};
}

result<secret> parse_secret(std::string_view content, std::string_view path) {
  if (content.starts_with("\xff\xfe") || content.starts_with("\xfe\xff"))
    return fail(errc::invalid_config, printable(path) + " is UTF-16; save it as UTF-8");
  if (content.find('\0') != content.npos)
    return fail(errc::invalid_config, printable(path) + " has NUL bytes, so it is UTF-16 or binary; save it as UTF-8");
  const auto text = strings::trim(without_byte_order_mark(content));
  if (text.empty())
    return fail(errc::invalid_config, printable(path) + " is empty");
  return secret{std::string{text}};
}

result<secret> read_secret_file(const std::string& path) {
  return read_small_file(path).and_then([&](const std::string& content) { return parse_secret(content, path); });
}

} // namespace troupe::security
