#include "runtime/security/properties.hpp"

#include "runtime/security/text.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/security/json_fields.hpp"
#include <utility>

#include <re2/re2.h>

namespace troupe::security {

namespace {

std::string_view without_blanks(std::string_view text) { return strings::trim(text, " \t\f\r"); }

std::string unescape_java(std::string_view text) {
  static const RE2 utf16_units{R"(((?:\\u[[:xdigit:]]{4})+))", RE2::Latin1};
  std::string out;
  for (re2::StringPiece rest{text.data(), text.size()}; !rest.empty();) {
    if (rest[0] != '\\' || rest.size() == 1) {
      out += rest[0];
      rest.remove_prefix(1);
    } else if (std::string units; RE2::Consume(&rest, utf16_units, &units)) {
      auto decoded = parse_json('"' + units + '"'); // JSON has the same escapes, surrogate pairs included
      out += decoded.is_string() ? decoded.get<std::string>() : units;
    } else {
      auto control = std::string_view{"tnrf"}.find(rest[1]);
      out += control == std::string_view::npos ? rest[1] : "\t\n\r\f"[control];
      rest.remove_prefix(2);
    }
  }
  return out;
}

/// Java reads a properties file as Latin-1, but most are written in UTF-8 today.
std::string from_latin1_unless_utf8(std::string_view text) {
  if (is_utf8(text))
    return std::string{text};
  std::string converted;
  for (const unsigned char byte : text)
    append_utf8(converted, byte);
  return converted;
}

bool is_continued(std::string_view line) { return (line.size() - (line.find_last_not_of('\\') + 1)) % 2 == 1; }

} // namespace

property_map parse_properties(std::string_view text) {
  property_map found;
  auto lines = strings::split(text, text.find('\n') == std::string_view::npos ? '\r' : '\n');
  for (std::size_t i = 0; i < lines.size(); ++i) {
    auto number = static_cast<unsigned>(i + 1);
    std::string line{without_blanks(lines[i])};
    if (line.empty() || line.front() == '#' || line.front() == '!')
      continue;
    while (i + 1 < lines.size() && is_continued(without_blanks(lines[i]))) {
      line.pop_back();
      line += without_blanks(lines[++i]);
    }
    auto key = line.substr(0, line.find_first_of("=: \t"));
    auto value = without_blanks(std::string_view{line}.substr(key.size()));
    if (value.starts_with('=') || value.starts_with(':'))
      value = without_blanks(value.substr(1));
    found[strings::lower(key)] = {unescape_java(from_latin1_unless_utf8(value)), std::string{value}, number};
  }
  return found;
}

result<std::map<std::string, std::string>> parse_jaas_options(std::string_view text) {
  static const RE2 gap{R"((?:\s|//[^\n]*|/\*(?s:.*?)\*/)*)", RE2::Latin1}; // blanks and comments
  static const RE2 login_module{R"([^\s/]+)", RE2::Latin1};
  static const RE2 flag{"(?i:required|requisite|sufficient|optional)", RE2::Latin1};
  static const RE2 name{R"(([\w.-]+)\s*=)", RE2::Latin1};
  static const RE2 value{R"re("((?:[^"\\]|\\.)*)"|'((?:[^'\\]|\\.)*)'|([^\s;"']+))re", RE2::Latin1};
  re2::StringPiece rest{text.data(), text.size()};
  std::map<std::string, std::string> options;
  auto take = [&](const RE2& token, auto... groups) {
    return RE2::Consume(&rest, gap) && RE2::Consume(&rest, token, groups...);
  };
  auto is_valid = take(login_module) && take(flag);
  for (std::string key, doubled, single, bare; is_valid && take(name, &key);) {
    is_valid = take(value, &doubled, &single, &bare);
    options[key] = unescape_java(doubled + single) + bare;
  }
  if (!rest.empty() && rest[0] == ';')
    rest.remove_prefix(1);
  if (!is_valid || !RE2::Consume(&rest, gap) || !rest.empty())
    return fail(errc::invalid_config, R"(expected LOGIN_MODULE required username="..." password="...";)");
  return options;
}

std::map<std::string, std::string> parse_jaas_users(std::string_view text) {
  static const RE2 token{
      R"re((?s)(?:\s|//[^\n]*|/\*.*?(?:\*/|$))*(?:"((?:[^"\\]|\\.)*)"?|'((?:[^'\\]|\\.)*)'?|([^\s;={}"'/]+)|(.)|$))re",
      RE2::Latin1};
  re2::StringPiece rest{text.data(), text.size()};
  std::map<std::string, std::string> users;
  std::string section;
  std::string login_module;
  std::string word;
  auto is_value = false;
  for (std::string doubled, single, bare, sign;
       !rest.empty() && RE2::Consume(&rest, token, &doubled, &single, &bare, &sign);) {
    if (sign.empty()) {
      const auto before = std::exchange(word, unescape_java(doubled + single) + bare);
      login_module = login_module.empty() ? word : login_module;
      if (is_value && before.starts_with("user_") && before.size() > 5 && !word.empty()
          && section.ends_with("KafkaServer") && login_module.ends_with("PlainLoginModule"))
        users[before.substr(5)] = word;
    } else if (sign != "=") {
      section = sign == "{" ? word : sign == "}" ? "" : section;
      login_module.clear();
    }
    is_value = sign == "=";
  }
  return users;
}

} // namespace troupe::security
