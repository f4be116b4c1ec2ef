#include "config/text/mistake.hpp"

#include "runtime/base/near_word.hpp"

namespace troupe::config {

std::string mistake::message() const {
  auto text = what;
  if (where.line > 0)
    text += " at line " + std::to_string(where.line) + ", column " + std::to_string(where.column);
  if (!where.source.empty())
    text += (where.line > 0 ? " of " : " in ") + where.source;
  if (!hint.empty())
    text += ": " + hint;
  return text;
}

std::string_view nearest(std::string_view word, const std::vector<std::string_view>& candidates) {
  return near_word(word, candidates);
}

std::string suggestion(std::string_view word, const std::vector<std::string_view>& candidates, std::string_view value) {
  if (auto hint = suggest_option(word, value, candidates); !hint.name.empty())
    return hint.question("'");
  return "`troupe config list` lists all of them";
}

} // namespace troupe::config
