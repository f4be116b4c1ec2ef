#include "actors/http_listener/request_body.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/record/compression.hpp"
#include "runtime/schema_client/field_identity.hpp"

namespace troupe::http_listener {

namespace {

constexpr std::string_view json_blanks = " \t\r\n";
constexpr auto nowhere = std::string_view::npos;

std::size_t byte_order_mark_bytes(std::string_view text) {
  constexpr std::string_view mark = "\xef\xbb\xbf";
  return text.starts_with(mark) ? mark.size() : 0;
}

/// After the closing quote of the string that starts at `at`; nowhere if it has none.
std::size_t end_of_string(std::string_view text, std::size_t at) {
  for (++at; at < text.size(); ++at)
    if (text[at] == '\\')
      ++at;
    else if (text[at] == '"')
      return at + 1;
  return nowhere;
}

/// After the bracket that closes the one at `at`; nowhere if none does.
std::size_t end_of_structure(std::string_view text, std::size_t at) {
  for (std::size_t depth = 0; at < text.size();) {
    const auto c = text[at];
    at = c == '"' ? end_of_string(text, at) : at + 1;
    if (c == '[' || c == '{')
      ++depth;
    else if ((c == ']' || c == '}') && --depth == 0)
      return at;
  }
  return nowhere;
}

/// `at` itself if no value starts there.
std::size_t end_of_value(std::string_view text, std::size_t at) {
  if (text[at] == '"')
    return end_of_string(text, at);
  if (text[at] == '[' || text[at] == '{')
    return end_of_structure(text, at);
  return text.find_first_of(" \t\r\n,:[]{}\"", at);
}

} // namespace

result<std::string> gunzip(std::string_view body, std::size_t max_bytes) {
  record::decompression_budget budget{max_bytes, max_bytes};
  return record::decompress(record::compression::gzip, body, budget).map([](const record::growing_buffer& content) {
    return std::string{content.view()};
  });
}

std::vector<std::string_view> record_lines(std::string_view body, std::size_t max) {
  body.remove_prefix(byte_order_mark_bytes(body));
  std::vector<std::string_view> lines;
  while (!body.empty() && lines.size() <= max) {
    auto line = body.substr(0, body.find('\n'));
    body.remove_prefix(std::min(line.size() + 1, body.size()));
    if (line.ends_with('\r'))
      line.remove_suffix(1);
    if (!strings::trim(line).empty())
      lines.push_back(line);
  }
  return lines;
}

// A JSON library would not tell where an element starts and ends, and printing it again would change its bytes.
result<std::vector<std::string_view>> array_elements(std::string_view body, std::size_t max) {
  auto at = body.find_first_not_of(json_blanks, byte_order_mark_bytes(body));
  auto take = [&](char wanted) {
    if (at == nowhere || body[at] != wanted)
      return false;
    at = body.find_first_not_of(json_blanks, at + 1);
    return true;
  };
  auto expected = [&](const std::string& what) {
    return fail(errc::malformed,
                "expected " + what + (at == nowhere ? " at its end" : " at byte " + std::to_string(at)));
  };
  if (!take('['))
    return expected("'['");
  std::vector<std::string_view> elements;
  while (!take(']')) {
    if (!elements.empty() && !take(','))
      return expected("',' or ']'");
    const auto end = at == nowhere ? nowhere : end_of_value(body, at);
    if (end == nowhere || end == at)
      return expected("a complete value");
    elements.push_back(body.substr(at, end - at));
    if (elements.size() > max)
      return elements;
    at = body.find_first_not_of(json_blanks, end);
  }
  if (at != nowhere)
    return expected("nothing more");
  return elements;
}

std::optional<std::string> string_content(std::string_view element) {
  if (!element.starts_with('"'))
    return std::nullopt;
  return schema_client::document_of(element).text;
}

std::optional<std::string> key_in(std::string_view value, const schema_client::field_path& field) {
  const auto document = schema_client::document_of(value);
  const auto* found = schema_client::find_field(document, field.steps);
  if (found == nullptr || found->is(schema::json::kind::null))
    return std::nullopt;
  return schema_client::identity_of(*found);
}

} // namespace troupe::http_listener
