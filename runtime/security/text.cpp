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

result<secret> read_secret_file(const std::string& path) {
  auto text = read_small_file(path);
  if (!text)
    return fail(std::move(text));
  text->erase(text->find_last_not_of("\r\n") + 1);
  if (text->empty())
    return fail(errc::invalid_config, path + " is empty");
  if (text->find('\0') != std::string::npos)
    return fail(errc::invalid_config, path + " is not UTF-8 text");
  return secret{std::move(*text)};
}

} // namespace troupe::security
