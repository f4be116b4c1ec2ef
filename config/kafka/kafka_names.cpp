#include "config/kafka/kafka_names.hpp"

#include "config/node/listener_security.hpp"
#include "config/text/quantity.hpp"
#include "config/text/text.hpp"
#include "runtime/base/strings.hpp"

namespace troupe::config {

namespace {

std::expected<raw_value, refusal> to_milliseconds(const kafka_alias& alias, const std::string& text, std::string what) {
  auto is_retention = alias.option == "log_retention_ms";
  auto least = alias.option == "log_roll_jitter_ms" ? 0 : 1;
  auto number = parse_integer(text);
  if (number && *number < 0 && is_retention)
    return raw_value{std::int64_t{-1}};
  if (number && *number >= least && *number <= INT32_MAX)
    return raw_value{*number * alias.unit_ms};
  auto unit = alias.name.substr(alias.name.rfind('_') + 1);
  return std::unexpected(refusal{std::move(what), "it must be a whole number of " + std::string{unit} + " from "
                                                      + std::to_string(least) + " to " + std::to_string(INT32_MAX)
                                                      + (is_retention ? ", or -1 for no limit" : "")});
}

} // namespace

const kafka_alias* find_kafka_alias(std::string_view name) {
  auto wanted = with_underscores(name);
  for (auto& alias : kafka_aliases())
    if (alias.name == wanted)
      return &alias;
  return nullptr;
}

std::expected<raw_value, refusal> translate(const kafka_alias& alias, std::string_view written_name,
                                            const raw_value& value) {
  auto text = value.text();
  auto what = "'" + std::string{written_name} + "' is " + (text.empty() ? "empty" : text);
  if (alias.unit_ms != 0)
    return to_milliseconds(alias, text, std::move(what));
  text = strings::lower(text);
  if (alias.option == "authorizer_enable") {
    if (text.empty() || matches_any("org.apache.kafka.*.standardauthorizer kafka.security.*.aclauthorizer", text))
      return raw_value{!text.empty()};
    return std::unexpected(refusal{std::move(what), "Java plug-ins cannot run; set authorizer_enable to use ACLs"});
  }
  // Other text would be taken for a path, which errors and listings show.
  if (alias.name.starts_with("ssl_") && !alias.name.ends_with("_location") && !text.empty()
      && !is_inline_pem(value.text()))
    return std::unexpected(refusal{"'" + std::string{written_name} + "' is not PEM text", "include its BEGIN line"});
  std::erase(text, ' ');
  if (alias.option == "roles" && (text == "broker,controller" || text == "controller,broker"))
    return raw_value{std::string{"both"}};
  return value;
}

} // namespace troupe::config
