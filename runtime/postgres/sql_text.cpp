#include "runtime/postgres/sql_text.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"

namespace troupe::postgres {

namespace {

/// PostgreSQL silently truncates a longer name.
constexpr std::size_t name_max_bytes = 63;

std::string with_doubled(std::string_view text, std::string_view special) {
  std::string doubled;
  for (const auto c : text)
    doubled.append(special.find(c) == special.npos ? 1 : 2, c);
  return doubled;
}

/// Removes the name from `rest`, which starts with its opening quote.
result<std::string> take_quoted_name(std::string_view& rest) {
  std::string name;
  while (rest.starts_with('"')) {
    const auto end = rest.find('"', 1);
    if (end == rest.npos)
      return fail(errc::invalid_config, "a double quote is not closed");
    name += rest.substr(1, end - 1);
    rest.remove_prefix(end + 1);
    if (rest.starts_with('"'))
      name += '"';
  }
  return name;
}

result<std::string> take_name(std::string_view& rest) {
  if (rest.starts_with('"'))
    return take_quoted_name(rest);
  const auto name = rest.substr(0, rest.find_first_of(". \t\""));
  rest.remove_prefix(name.size());
  return strings::lower(name);
}

} // namespace

std::string quoted_name(std::string_view name) { return '"' + with_doubled(name, "\"") + '"'; }

std::string quoted_literal(std::string_view text) {
  const std::string opening = text.find('\\') == text.npos ? "'" : "E'";
  return opening + with_doubled(text, "'\\") + '\'';
}

std::string table_name::quoted() const {
  return schema.empty() ? quoted_name(table) : quoted_name(schema) + '.' + quoted_name(table);
}

result<std::vector<std::string>> parse_dotted_name(std::string_view text) {
  if (!is_utf8(text) || text.find('\0') != text.npos)
    return fail(errc::invalid_config, "a name must be UTF-8 text");
  std::vector<std::string> parts;
  for (auto rest = strings::trim(text);; rest.remove_prefix(1)) {
    auto name = take_name(rest);
    if (!name)
      return fail(std::move(name));
    if (name->empty() || name->size() > name_max_bytes)
      return fail(errc::invalid_config, "each part of a name must have 1 to 63 bytes");
    parts.push_back(std::move(*name));
    if (rest.empty())
      return parts;
    if (!rest.starts_with('.'))
      return fail(errc::invalid_config, "a name with a blank or a quote must be in double quotes");
  }
}

result<table_name> parse_table_name(std::string_view text) {
  auto parts = parse_dotted_name(text);
  if (!parts)
    return fail(std::move(parts));
  if (parts->size() > 2)
    return fail(errc::invalid_config, "expected TABLE or SCHEMA.TABLE");
  return table_name{.schema = parts->size() == 2 ? parts->front() : "", .table = parts->back()};
}

} // namespace troupe::postgres
