#include "actors/builtin/container_line.hpp"

#include "runtime/base/time_text.hpp"
#include "runtime/schema/json/value.hpp"

#include <algorithm>

namespace troupe::builtin {

namespace {

bool is_container_stream(std::string_view name) { return name == "stdout" || name == "stderr"; }

std::string_view take_cri_word(std::string_view& rest) {
  const auto word = rest.substr(0, rest.find(' '));
  rest.remove_prefix(std::min(word.size() + 1, rest.size()));
  return word;
}

/// Whether the inside of a JSON string ends with the escape of this letter.
bool ends_with_escape(std::string_view text, char letter) {
  if (!text.ends_with(letter))
    return false;
  text.remove_suffix(1);
  const auto backslashes = text.size() - (text.find_last_not_of('\\') + 1);
  return backslashes % 2 == 1;
}

std::string_view string_after(std::string_view text, std::string_view lead) {
  const auto at = text.rfind(lead);
  if (at == text.npos)
    return {};
  text.remove_prefix(at + lead.size());
  return text.substr(0, text.find('"'));
}

/// Docker writes the members in a fixed order, and a quote inside a string is escaped, so no parser is needed.
std::optional<container_line> parse_docker_line(std::string_view line) {
  constexpr std::string_view prefix = R"({"log":")";
  constexpr std::string_view stream_lead = R"(","stream":")";
  const auto text_end = line.starts_with(prefix) ? line.find(stream_lead, prefix.size()) : line.npos;
  if (text_end == line.npos)
    return std::nullopt;
  const auto after = line.substr(text_end + stream_lead.size());
  container_line found{.stream = after.substr(0, after.find('"')),
                       .time = string_after(after, R"("time":")"),
                       .prefix = prefix,
                       .text = line.substr(prefix.size(), text_end - prefix.size()),
                       .is_escaped = true};
  found.is_partial = !ends_with_escape(found.text, 'n');
  for (const char letter : {'n', 'r'})
    if (ends_with_escape(found.text, letter))
      found.text.remove_suffix(2);
  return is_container_stream(found.stream) ? std::optional{found} : std::nullopt;
}

} // namespace

std::string container_line::message() const {
  std::string written{text};
  if (is_escaped && text.find('\\') != text.npos)
    if (auto parsed = schema::json::parse('"' + written + '"', schema::json::input::record))
      return std::move(parsed->text);
  return written;
}

std::optional<container_line> parse_cri_line(std::string_view line) {
  auto rest = line;
  const auto time = take_cri_word(rest);
  const auto stream = take_cri_word(rest);
  if (!is_container_stream(stream))
    return std::nullopt;
  const auto tags = take_cri_word(rest);
  const auto tag = tags.substr(0, tags.find(':'));
  if (tag != "F" && tag != "P")
    return std::nullopt;
  return container_line{.stream = stream,
                        .time = time,
                        .prefix = line.substr(0, line.size() - rest.size()),
                        .text = rest,
                        .is_partial = tag == "P"};
}

std::optional<container_line> parse_container_line(std::string_view line) {
  if (line.starts_with('{'))
    return parse_docker_line(line);
  const auto found = parse_cri_line(line);
  return found && rfc3339::parse_timestamp(found->time, 9) ? found : std::nullopt;
}

} // namespace troupe::builtin
