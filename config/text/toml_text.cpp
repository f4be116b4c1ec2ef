#include "config/text/toml_text.hpp"

#include "config/text/text.hpp"
#include "config/text/toml_limits.hpp"
#include "runtime/base/secrets.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"

#include <algorithm>
#include <optional>
#include <vector>

namespace troupe::config {

namespace {

/// After so many lines that cannot be read, the file is something else than TOML.
constexpr std::size_t unreadable_lines_max = 20;
/// Each further error costs another pass over the file.
constexpr std::size_t reparsed_max_bytes = 2'000'000;

std::vector<std::string> split_lines(std::string_view text) {
  auto lines = strings::split(text, '\n');
  return {lines.begin(), lines.end()};
}

std::string join_lines(const std::vector<std::string>& lines) {
  std::string text;
  for (auto& line : lines)
    text += line + '\n';
  return text;
}

/// The line's first character that is no space, from 0.
std::size_t indentation(const std::string& line) { return std::min(line.find_first_not_of(" \t"), line.size()); }

/// "port" of "  port = 9092"; empty if the line is none of key and value.
std::string key_of(const std::string& line) {
  auto begin = indentation(line);
  auto equals = line.find('=');
  if (equals == std::string::npos || begin == equals || line[begin] == '[' || line[begin] == '#')
    return {};
  auto last = line.find_last_not_of(" \t", equals - 1);
  return line.substr(begin, last + 1 - begin);
}

/// The line, from 1, that gave the same key a value before, within the same table; 0 if none.
unsigned line_of_first(const std::vector<std::string>& lines, std::size_t line) {
  auto key = key_of(lines[line - 1]);
  for (auto before = line - 1; before >= 1 && !key.empty(); --before) {
    auto& text = lines[before - 1];
    if (key_of(text) == key)
      return static_cast<unsigned>(before);
    if (text.compare(indentation(text), 1, "[") == 0)
      break;
  }
  return 0;
}

/// How to write a line such as `log_retention_ms = 7d`, whose value lacks quotation marks; empty for other lines.
std::string with_quoted_value(const std::string& line, std::size_t error_column) {
  auto key = key_of(line);
  auto equals = line.find('=');
  if (key.empty() || error_column <= equals + 1)
    return {};
  auto value = std::string_view{line}.substr(equals + 1);
  value = trim(value.substr(0, value.find('#')));
  if (value.find_first_of("\"'[{") != value.npos || value.find_first_not_of("+-0123456789_, ") == value.npos)
    return {};
  for (std::string_view flag : {"true", "false"})
    if (std::equal(value.begin(), value.end(), flag.begin(), flag.end(), [](char a, char b) { return (a | ' ') == b; }))
      return key + " = " + std::string{flag};
  return key + " = " + quoted_value(is_secret_key(key) ? "..." : value);
}

void add_leaves(toml_entries& to, const toml::key& key, const toml::node& node) {
  auto* table = node.as_table();
  if (!table || table->empty()) {
    to.emplace_back(key, &node);
    return;
  }
  for (auto& [inner, value] : *table)
    add_leaves(to, toml::key{std::string{key.str()} + '.' + std::string{inner.str()}, inner.source()}, value);
}

mistake describe_problem(const toml::parse_error& problem, const std::vector<std::string>& lines,
                         const std::string& source) {
  auto at = problem.source().begin;
  place where{source, at.line, at.column};
  std::string what{problem.description()};
  if (what.find("cannot redefine existing") != std::string::npos && at.line >= 1 && at.line <= lines.size()) {
    where.column = static_cast<unsigned>(indentation(lines[at.line - 1])) + 1;
    auto key = key_of(lines[at.line - 1]);
    auto first = line_of_first(lines, at.line);
    if (key.empty())
      return {where, "duplicate table", "remove one of them"};
    return {where, "duplicate key '" + key + "'",
            first == 0 ? "remove one of them"
                       : "line " + std::to_string(first) + " already sets it; remove one of them"};
  }
  if (at.line >= 1 && at.line <= lines.size())
    if (auto corrected = with_quoted_value(lines[at.line - 1], at.column); !corrected.empty())
      what = "write " + corrected;
  return {where, "invalid TOML", std::move(what)};
}

/// Whether a string may begin behind this: elsewhere a quote is a mistake, and what follows it is no string to toml++.
bool may_precede_string(std::string_view before) {
  auto last = before.find_last_not_of(" \t");
  return last == before.npos || std::string_view{"=,[{."}.find(before[last]) != std::string_view::npos;
}

/// Writes the first character after the indentation as an escape, unless it is ASCII or malformed.
void escape_first_character(std::string& line) {
  const auto at = indentation(line);
  const auto character = first_character(std::string_view{line}.substr(at));
  if (!character || character->size_bytes == 1)
    return;
  const auto code = character->code_point;
  const std::string bytes{'\0', static_cast<char>(code >> 16), static_cast<char>(code >> 8), static_cast<char>(code)};
  line.replace(at, character->size_bytes, "\\U" + strings::hex(bytes));
}

/// toml++ 3.3 runs into code that it calls unreachable when it looks at a character that is neither ASCII nor part of a
/// comment or a string, or that follows a backslash in a string of several lines. That is valid only at the start of a
/// continued line, where this function writes it as an escape. It returns the first other such character.
std::optional<place> escape_or_find_stray_character(std::vector<std::string>& lines, const std::string& source) {
  std::string quote; // that has opened the current string
  auto follows_backslash = false;
  for (unsigned number = 1; auto& text : lines) {
    if (quote.size() > 1 && follows_backslash)
      escape_first_character(text);
    const std::string_view line = text;
    for (std::size_t i = 0; i < line.size() && (!quote.empty() || line[i] != '#'); ++i) {
      const auto c = line[i];
      if (static_cast<unsigned char>(c) >= 0x80 && (quote.empty() || (quote.size() > 1 && follows_backslash)))
        return place{source, number, static_cast<unsigned>(i + 1)};
      const auto is_escaped = follows_backslash && i > 0 && line[i - 1] == '\\';
      if (c != ' ' && c != '\t' && c != '\r')
        follows_backslash = c == '\\' && !is_escaped && quote.starts_with('"');
      if (quote.empty() && (c == '"' || c == '\'') && may_precede_string(line.substr(0, i))) {
        quote = line.substr(i, line.substr(i).starts_with(std::string(3, c)) ? 3 : 1);
        i += quote.size() - 1;
      } else if (!quote.empty() && !is_escaped && line.substr(i).starts_with(quote)) {
        i += std::exchange(quote, {}).size() - 1;
      }
    }
    if (quote.size() == 1)
      quote.clear();
    ++number;
  }
  return std::nullopt;
}

/// What to type for the characters that word processors and web pages put in.
std::string plain_form(std::string_view rest) {
  if (rest.starts_with("\u00A0"))
    return "replace the non-breaking space with a space";
  for (const auto* quote : {"\u2018", "\u2019", "\u201C", "\u201D", "\u201E"})
    if (rest.starts_with(quote))
      return "replace the typographic quotation mark with \"";
  return {};
}

} // namespace

toml_entries flatten(const toml::table& table, const std::vector<std::string_view>& known) {
  toml_entries entries;
  for (auto& [key, value] : table) {
    auto* inner = value.as_table();
    auto is_dotted = inner && !inner->empty() && !inner->is_inline()
                     && inner->begin()->first.source().begin.line == key.source().begin.line;
    if (is_dotted || std::find(known.begin(), known.end(), key.str()) == known.end())
      add_leaves(entries, key, value);
    else
      entries.emplace_back(key, &value);
  }
  return entries;
}

toml_text parse_toml(std::string_view text, const std::string& source) {
  toml_text out;
  auto exceeds = [&out](std::optional<mistake> limit) {
    if (limit)
      out.found.push_back(*limit);
    return limit.has_value();
  };
  if (exceeds(check_toml_text(text, source)))
    return out;
  auto lines = split_lines(text);
  if (const auto at = escape_or_find_stray_character(lines, source)) {
    out.found.push_back(
        {*at, "non-ASCII character outside a string", plain_form(lines[at->line - 1].substr(at->column - 1))});
    return out;
  }
  auto readable = lines;
  unsigned last_line = 0;
  while (true) {
    // The line that was left out may have opened a string.
    if (last_line > 0
        && (escape_or_find_stray_character(readable, source) || check_toml_text(join_lines(readable), source)))
      break;
    auto parsed = toml::parse(join_lines(readable), source);
    if (parsed) {
      if (!exceeds(check_toml_tree(parsed.table(), source)))
        out.table = std::move(parsed).table();
      break;
    }
    auto line = parsed.error().source().begin.line;
    // An error that does not come further down follows from the line that was left out.
    if (line <= last_line)
      break;
    out.found.push_back(describe_problem(parsed.error(), lines, source));
    if (out.found.size() == unreadable_lines_max || line > lines.size() || key_of(lines[line - 1]).empty())
      break;
    if (out.found.size() * text.size() > reparsed_max_bytes)
      break;
    last_line = line;
    readable[line - 1].clear();
  }
  return out;
}

} // namespace troupe::config
