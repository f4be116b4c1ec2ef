#include "config/text/mistake.hpp"

#include "runtime/base/near_word.hpp"

#include <climits>
#include <set>

namespace troupe::config {

std::string mistake::message() const {
  if (where.line == 0 && (where.source.starts_with("KAFKA_") || where.source.starts_with("TROUPE_")))
    return where.source + ": " + what + (hint.empty() ? "" : "; " + hint);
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

void put_in_order(mistakes& found) {
  std::stable_sort(found.begin(), found.end(), [](const mistake& a, const mistake& b) {
    auto order = [](const mistake& m) {
      return std::pair{m.where.line == 0 ? UINT_MAX : m.where.line, m.where.column};
    };
    return order(a) < order(b);
  });
  // What is wrong at the top of a file is wrong for each of its nodes.
  std::set<std::string> said;
  std::erase_if(found, [&](auto& wrong) { return !said.insert(wrong.message()).second; });
  if (found.size() > errors_max) {
    found.resize(errors_max);
    found.push_back({{}, "more messages are not shown", "fix these first"});
  }
}

} // namespace troupe::config
