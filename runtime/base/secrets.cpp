#include "runtime/base/secrets.hpp"

#include <cctype>

namespace troupe {

namespace {

constexpr std::string_view scheme_separator = "://";

/// The size of what follows the "://" at `separator`. A URL ends at a space, or at the quotation mark around it.
std::size_t url_rest_size(std::string_view text, std::size_t separator) {
  const auto before = text.substr(0, separator);
  const auto opening = before.find_last_of("' \t\r\n");
  const auto is_single_quoted = opening != before.npos && before[opening] == '\'';
  auto rest = text.substr(separator + scheme_separator.size());
  const auto end = rest.find_first_of(is_single_quoted ? " \t\r\n\"'" : " \t\r\n\"");
  if (end == rest.npos)
    return rest.size();
  // Before a space, punctuation belongs to the sentence.
  const auto ends_clause = end > 0 && rest[end] == ' ' && std::string_view{":;,"}.find(rest[end - 1]) != rest.npos;
  return ends_clause ? end - 1 : end;
}

/// The position of the '@' after the user, if `rest` has one.
std::size_t url_user_end(std::string_view rest) {
  const auto authority = rest.substr(0, rest.find_first_of("/?#"));
  if (const auto at = authority.rfind('@'); at != rest.npos)
    return at;
  // A colon without a port starts a password, whose '/', '?' or '#' is not escaped.
  const auto colon = authority.find(':');
  if (colon == rest.npos || authority.starts_with('['))
    return rest.npos;
  const auto port = authority.substr(colon + 1, authority.find(',', colon) - colon - 1);
  const auto is_port = !port.empty() && port.find_first_not_of("0123456789") == port.npos;
  return is_port ? rest.npos : rest.rfind('@');
}

/// Elsewhere a lone user is often a token. Here it is a role, which allowed_urls and the remedies of errors name.
bool is_database_role(std::string_view before_separator, std::string_view user) {
  const auto is_postgres = before_separator.ends_with("postgresql") || before_separator.ends_with("postgres");
  return is_postgres && user.find(':') == user.npos;
}

} // namespace

std::string without_credentials(std::string text) {
  for (auto at = text.find(scheme_separator); at != text.npos; at = text.find(scheme_separator, at + 1)) {
    if (at == 0 || std::isalnum(static_cast<unsigned char>(text[at - 1])) == 0)
      continue; // it has no scheme, as in the pattern "https?://"
    const auto begin = at + scheme_separator.size();
    const auto size = url_rest_size(text, at);
    auto rest = text.substr(begin, size);
    const auto user_end = url_user_end(rest);
    if (user_end != rest.npos && !is_database_role(std::string_view{text}.substr(0, at), rest.substr(0, user_end)))
      rest.replace(0, user_end, hidden_text);
    if (const auto query = rest.find('?'); query != rest.npos && query + 1 < rest.size())
      rest.replace(query + 1, rest.npos, hidden_text);
    text.replace(begin, size, rest);
  }
  return text;
}

} // namespace troupe
