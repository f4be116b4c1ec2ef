#include "runtime/schema/fault.hpp"

#include "runtime/base/text.hpp"

#include <algorithm>

namespace troupe::schema {

std::string excerpt(std::string_view text) {
  std::size_t size = 120;
  if (text.size() <= size)
    return printable(text);
  while (size > 0 && (text[size] & 0xc0) == 0x80)
    --size;
  return printable(text.substr(0, size)) + "...";
}

std::string in_quotes(std::string_view text) { return '"' + excerpt(text) + '"'; }

std::string join_path(std::string_view root, const std::vector<std::string>& steps) {
  constexpr std::size_t kept_at_each_end = 10;
  auto path = excerpt(root);
  for (auto i = steps.size(); i-- > 0;) {
    if (i < kept_at_each_end || steps.size() - i <= kept_at_each_end)
      path += steps[i];
    else if (i == kept_at_each_end)
      path += ".(...)";
  }
  return path;
}

bool fault::set(errc code, std::string message) {
  code_ = code;
  message_ = std::move(message);
  steps_.clear();
  return false;
}

bool fault::in_field(std::string_view name) {
  steps_.push_back('.' + excerpt(name));
  return false;
}

bool fault::in_item(std::size_t index) {
  steps_.push_back('[' + std::to_string(index) + ']');
  return false;
}

std::string fault::describe(std::string_view root) const { return join_path(root, steps_) + ": " + message_; }

budget budget::for_record(std::size_t size_bytes) noexcept {
  return budget{std::min<std::size_t>(500'000 + 64 * size_bytes, 40'000'000)};
}

} // namespace troupe::schema
