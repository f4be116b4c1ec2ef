#include "config/cluster/actor_text.hpp"

#include "config/kafka/kafka_names.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"

#include <algorithm>
#include <cctype>

namespace troupe::config {

namespace {

/// A basic string. Malformed UTF-8, which TOML cannot hold, becomes U+FFFD.
std::string escaped_toml_string(std::string_view text) {
  std::string quoted = "\"";
  while (!text.empty()) {
    const auto next = first_character(text).value_or(utf8_character{0xFFFD, 1});
    if (text.starts_with("${"))
      quoted += '$';
    if (next.code_point == '"' || next.code_point == '\\')
      quoted += '\\';
    if (is_control(next.code_point)) // all of them are below U+10000
      quoted +=
          "\\u"
          + strings::hex(std::string{static_cast<char>(next.code_point >> 8), static_cast<char>(next.code_point)});
    else
      append_utf8(quoted, next.code_point);
    text.remove_prefix(next.size_bytes);
  }
  return quoted + '"';
}

/// Whether a multi-line literal string can hold it as it is.
bool fits_literal_lines(std::string text) {
  if (!text.ends_with('\n') || text.find("'''") != std::string::npos)
    return false;
  std::erase_if(text, [](char one) { return one == '\n' || one == '\t'; });
  return printable(text) == text;
}

std::string toml_string(std::string_view text) {
  const std::string quotes(3, '\'');
  return fits_literal_lines(std::string{text}) ? (quotes + '\n').append(text) + quotes : escaped_toml_string(text);
}

std::string toml_key(std::string_view key) {
  const auto is_bare = std::ranges::all_of(key, [](unsigned char one) { return std::isalnum(one) != 0 || one == '_'; });
  return is_bare ? std::string{key} : escaped_toml_string(key);
}

std::string actor_value_toml(const std::string& key, const std::string& value) {
  const auto* option = metadata::find_actor_option(key);
  if (option != nullptr && option->type == metadata::option_type::list)
    return '[' + strings::join(strings::split(value, ','), ", ", toml_string) + ']';
  const auto is_number = option != nullptr && option->type == metadata::option_type::int64;
  const auto is_boolean = option != nullptr && option->choices == "false,true";
  return is_number || is_boolean ? value : toml_string(value);
}

} // namespace

std::string actor_toml(const std::string& name, const metadata::actor_configs& configs, bool grants_acls) {
  auto text = "[[actor]]\nname = " + toml_string(name) + '\n';
  std::string options;
  for (const auto& [key, value] : configs)
    if (key.starts_with(metadata::actor_option_prefix))
      options += toml_key(key.substr(metadata::actor_option_prefix.size())) + " = " + toml_string(value) + '\n';
    else
      text += toml_key(with_underscores(key)) + " = " + actor_value_toml(key, value) + '\n';
  if (grants_acls)
    text += "grant_acls = true\n";
  return options.empty() ? text : text + "\n[actor.options]\n" + options;
}

} // namespace troupe::config
