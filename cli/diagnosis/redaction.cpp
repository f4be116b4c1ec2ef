#include "cli/diagnosis/redaction.hpp"

#include "cli/common/json.hpp"
#include "runtime/base/secrets.hpp"
#include "runtime/base/strings.hpp"

#include <re2/re2.h>

namespace troupe::command {

namespace {

std::string redacted_text(std::string text) {
  static const RE2 start_of_private_text{
      R"((?s)(\b(?:actor|queue) [^\s:]+: (?:instance \d+ ?)?|\b(?:actor_|placed_actor)[^:(]* failed |exception: )"
      R"(|-----BEGIN |(?i:password|secret|token|jaas.config) ?= ?).+)",
      RE2::Latin1};
  RE2::Replace(&text, start_of_private_text, "\\1(hidden)");
  return without_credentials(std::move(text));
}

/// A bundle goes to others, whatever its author may read. Nodes of 0.9.0 also quote records in their events.
bool is_text_of_actor(std::string_view key) { return key == "last_error" || key == "call_error" || key == "why"; }

void redact_json(json& value, const std::string& key) {
  if (auto* text = value.get_ptr<std::string*>(); text && !text->empty())
    *text = (is_secret_key(key) && !key.starts_with("confluent.key.")) || is_text_of_actor(key)
                ? std::string{hidden_text}
                : redacted_text(*text);
  if (!value.is_structured())
    return;
  auto setting = value.contains("name") && value["name"].is_string() ? value["name"].get<std::string>() : "";
  if (value.contains("instances"))
    value.erase("configs"); // an actor's settings may be secret under any name
  for (auto child = value.begin(); child != value.end(); ++child)
    redact_json(*child, value.is_array() ? key : child.key() == "value" ? setting : child.key());
}

std::string redacted_line(std::string_view line) {
  auto value = line.starts_with('{') ? json::parse(line, nullptr, false) : json{};
  if (!value.is_object())
    return redacted_text(std::string{line});
  redact_json(value, {});
  return dump(value);
}

} // namespace

std::string redacted(std::string_view lines) { return strings::join(strings::split(lines, '\n'), "\n", redacted_line); }

std::string redacted_log(std::string_view lines) {
  // journalctl and container runtimes put their own fields in front. A node that ends may write past its log.
  static const RE2 entry{R"((\{"time":"[^"]+","level":"\w+","node":.*|\d{4}-\d\d-\d\dT[\d:]{8}\.\d{3}Z )"
                         R"((?:trace|debug|info|warning|error|critical) .*)"
                         R"(|\btroupe(?: node)?: [^{\d].*|\S+:\d+: CHECK\(.*|terminate called .*)"
                         R"(|Main process exited, .*|Failed with result .*|killed by the OOM killer))",
                         RE2::Latin1};
  std::string kept;
  for (auto line : strings::split(lines, '\n'))
    if (std::string found; RE2::PartialMatch({line.data(), line.size()}, entry, &found))
      kept += redacted_line(found) + '\n';
  return kept;
}

} // namespace troupe::command
