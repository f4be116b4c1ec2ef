#include "runtime/postgres/copy_text.hpp"

namespace troupe::postgres {

namespace {

/// COPY TO writes no octal or hexadecimal escapes.
char copy_unescaped(char escaped) {
  constexpr std::string_view letters = "bfnrtv";
  constexpr std::string_view meanings = "\b\f\n\r\t\v";
  const auto at = letters.find(escaped);
  return at == letters.npos ? escaped : meanings[at];
}

cell unescape_copy_field(char* field, std::size_t size) {
  const std::string_view written{field, size};
  if (written == "\\N")
    return {};
  auto kept = std::min(written.find('\\'), size);
  for (auto at = kept; at < size; ++at, ++kept) {
    const auto is_escape = field[at] == '\\' && at + 1 < size;
    if (is_escape)
      ++at;
    field[kept] = is_escape ? copy_unescaped(field[at]) : field[at];
  }
  return {cell::kind::text, {field, kept}};
}

} // namespace

tuple parse_copy_line(std::string& line) {
  if (line.ends_with('\n'))
    line.pop_back();
  tuple cells;
  for (std::size_t start = 0; start <= line.size();) {
    const auto end = std::min(line.find('\t', start), line.size());
    cells.push_back(unescape_copy_field(line.data() + start, end - start));
    start = end + 1;
  }
  return cells;
}

} // namespace troupe::postgres
