#include "runtime/security/text.hpp"

#include "runtime/base/input_file.hpp"

#include <cctype>

namespace troupe::security {

std::vector<std::string_view> split_fields(std::string_view text, char separator) {
  std::vector<std::string_view> fields;
  for (std::size_t begin = 0; begin <= text.size(); begin += fields.back().size() + 1)
    fields.push_back(text.substr(begin, text.find(separator, begin) - begin));
  return fields;
}

bool is_same_name(std::string_view a, std::string_view b) {
  auto folded = [](std::string_view text) {
    std::string letters;
    for (auto c : text)
      if (c != '-' && c != '_')
        letters += static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    return letters;
  };
  return folded(a) == folded(b);
}

result<std::string> read_small_file(const std::string& path) {
  auto text = read_input_file(path);
  if (!text)
    return fail(text.error().code, "cannot read " + path + ": " + text.error().detail);
  return text->starts_with("\xEF\xBB\xBF") ? text->substr(3) : *text;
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
