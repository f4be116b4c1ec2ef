#include "actors/http_listener/request_body.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/record/compression.hpp"
#include "runtime/schema_client/field_identity.hpp"

#include <charconv>

namespace troupe::http_listener {

namespace {

constexpr std::string_view json_blanks = " \t\r\n";
constexpr std::size_t unicode_escape_bytes = 6; ///< as in \u00e9

/// The UTF-16 code unit of the \u escape with which the text starts, if it does.
std::optional<std::uint16_t> escaped_code_unit(std::string_view text) {
  if (!text.starts_with("\\u") || text.size() < unicode_escape_bytes)
    return std::nullopt;
  std::uint16_t unit = 0;
  const auto* end = text.data() + unicode_escape_bytes;
  if (std::from_chars(text.data() + 2, end, unit, 16).ptr != end)
    return std::nullopt;
  return unit;
}

bool is_high_surrogate(std::optional<std::uint16_t> unit) { return unit >= 0xd800 && unit <= 0xdbff; }

bool is_low_surrogate(std::optional<std::uint16_t> unit) { return unit >= 0xdc00 && unit <= 0xdfff; }

/// JavaScript writes half of a surrogate pair if a program has shortened a string within an emoji. JSON allows that,
/// but UTF-8 cannot express it, so it is read as the replacement character.
schema::json::value parse_with_lone_surrogates(std::string_view json) {
  std::string text{json};
  // Each step skips the escaped character, which may be another backslash.
  for (auto at = text.find('\\'); at != std::string::npos; at = text.find('\\', at + 2)) {
    const auto unit = escaped_code_unit(json.substr(at));
    if (is_high_surrogate(unit) && is_low_surrogate(escaped_code_unit(json.substr(at + unicode_escape_bytes))))
      at += unicode_escape_bytes;
    else if (is_high_surrogate(unit) || is_low_surrogate(unit))
      text.replace(at, unicode_escape_bytes, "\\ufffd");
  }
  return schema_client::document_of(text);
}

/// Of any size, since the number is not converted.
bool is_json_number(std::string_view rest) {
  auto take_one_of = [&](std::string_view characters) {
    const auto is_next = !rest.empty() && characters.find(rest.front()) != std::string_view::npos;
    if (is_next)
      rest.remove_prefix(1);
    return is_next;
  };
  auto take_digits = [&] {
    const auto count = std::min(rest.find_first_not_of("0123456789"), rest.size());
    rest.remove_prefix(count);
    return count > 0;
  };
  take_one_of("-");
  if (!take_one_of("0") && !take_digits())
    return false;
  if (take_one_of(".") && !take_digits())
    return false;
  if (take_one_of("eE")) {
    take_one_of("+-");
    if (!take_digits())
      return false;
  }
  return rest.empty();
}

/// Checks the grammar of RFC 8259, but not the encoding of strings. A JSON library would not tell where a value starts
/// and ends, and printing it again would change its bytes.
class json_scanner {
public:
  explicit json_scanner(std::string_view text) : text_(text), at_(text.size() - without_byte_order_mark(text).size()) {}

  /// Consumes the character if it is the next one after any blanks.
  bool take(char wanted) {
    if (is_at_end() || text_[at_] != wanted)
      return false;
    ++at_;
    return true;
  }

  /// The next value as it is written. It does not recurse, because the sender chooses the depth.
  result<std::string_view> take_value() {
    skip_blanks();
    const auto start = at_;
    std::string closers; // of the arrays and objects that are open, the innermost last
    do {
      if (closers.ends_with('}') && !(take_string() && take(':')))
        return expected("a member's name and ':'");
      const auto closer = take_opener();
      if (closer && !take(*closer)) {
        closers += *closer;
        continue;
      }
      if (!closer && !take_string() && !take_number_or_literal())
        return expected("a complete value");
      for (; !closers.empty() && !take(','); closers.pop_back())
        if (!take(closers.back()))
          return expected(std::string{"',' or '"} + closers.back() + "'");
    } while (!closers.empty());
    return text_.substr(start, at_ - start);
  }

  bool is_at_end() {
    skip_blanks();
    return at_ == text_.size();
  }

  std::unexpected<error> expected(const std::string& what) {
    const auto place = is_at_end() ? " at its end" : " at byte " + std::to_string(at_);
    return fail(errc::malformed, "expected " + what + place);
  }

private:
  void skip_blanks() { at_ = std::min(text_.find_first_not_of(json_blanks, at_), text_.size()); }

  /// Returns the bracket that must close it.
  std::optional<char> take_opener() {
    if (take('['))
      return ']';
    if (take('{'))
      return '}';
    return std::nullopt;
  }

  bool take_string() {
    constexpr std::string_view short_escapes = "\"\\/bfnrt";
    if (is_at_end() || text_[at_] != '"')
      return false;
    for (auto rest = text_.substr(at_ + 1); !rest.empty();) {
      const auto next = static_cast<unsigned char>(rest.front());
      if (next == '"') {
        at_ = text_.size() - rest.size() + 1;
        return true;
      }
      if (next >= ' ' && next != '\\')
        rest.remove_prefix(1);
      else if (next == '\\' && rest.size() > 1 && short_escapes.find(rest[1]) != std::string_view::npos)
        rest.remove_prefix(2);
      else if (escaped_code_unit(rest))
        rest.remove_prefix(unicode_escape_bytes);
      else
        break;
    }
    return false;
  }

  bool take_number_or_literal() {
    const auto word = text_.substr(at_, text_.find_first_of(" \t\r\n,]}", at_) - at_);
    if (word != "true" && word != "false" && word != "null" && !is_json_number(word))
      return false;
    at_ += word.size();
    return true;
  }

  std::string_view text_;
  std::size_t at_;
};

} // namespace

result<std::string> gunzip(std::string_view body, std::size_t max_bytes) {
  record::decompression_budget budget{max_bytes, max_bytes};
  return record::decompress(record::compression::gzip, body, budget)
      .transform([](const record::growing_buffer& content) { return std::string{content.view()}; });
}

std::vector<std::string_view> record_lines(std::string_view body, std::size_t max) {
  body = without_byte_order_mark(body);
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

result<std::vector<std::string_view>> array_elements(std::string_view body, std::size_t max) {
  json_scanner json{body};
  if (!json.take('['))
    return json.expected("'['");
  std::vector<std::string_view> elements;
  while (!json.take(']')) {
    if (!elements.empty() && !json.take(','))
      return json.expected("',' or ']'");
    auto element = json.take_value();
    if (!element)
      return fail(std::move(element));
    elements.push_back(*element);
    if (elements.size() > max)
      return elements;
  }
  if (!json.is_at_end())
    return json.expected("nothing more");
  return elements;
}

std::optional<std::string> string_content(std::string_view element) {
  if (!element.starts_with('"'))
    return std::nullopt;
  return parse_with_lone_surrogates(element).text;
}

std::optional<std::string> key_in(std::string_view value, const schema_client::field_path& field) {
  const auto document = parse_with_lone_surrogates(value);
  const auto* found = schema_client::find_field(document, field.steps);
  if (found == nullptr || found->is(schema::json::kind::null))
    return std::nullopt;
  return schema_client::identity_of(*found);
}

} // namespace troupe::http_listener
