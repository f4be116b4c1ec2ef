#include "config/kafka/kafka_names.hpp"

#include "config/node/listener_security.hpp"
#include "config/text/quantity.hpp"
#include "config/text/text.hpp"

#include <algorithm>

namespace troupe::config {

namespace {

constexpr std::int64_t minute_ms = 60'000;
constexpr std::int64_t hour_ms = 60 * minute_ms;

constexpr kafka_alias alias_rows[] = {
    {"authorizer_class_name", "authorizer_enable", 0, 0,
     "Sets authorizer_enable if it names Kafka's StandardAuthorizer or AclAuthorizer."},
    {"broker_id", "node_id", 0, 0, "Sets node_id."},
    {"broker_rack", "rack", 0, 0, "Sets rack."},
    {"log4j_root_loglevel", "log_level", 1, 0, "Sets log_level, unless that is given."},
    {"log_dir", "data_directory", 1, 0, "Sets data_directory, unless that or log.dirs is given."},
    {"log_dirs", "data_directory", 0, 0, "Sets data_directory; one directory only."},
    {"log_retention_hours", "log_retention_ms", 2, hour_ms,
     "Sets log_retention_ms, unless that or log.retention.minutes is given; -1 keeps records forever."},
    {"log_retention_minutes", "log_retention_ms", 1, minute_ms,
     "Sets log_retention_ms, unless that is given; -1 keeps records forever."},
    {"log_roll_hours", "log_roll_ms", 1, hour_ms, "Sets log_roll_ms, unless that is given."},
    {"log_roll_jitter_hours", "log_roll_jitter_ms", 1, hour_ms, "Sets log_roll_jitter_ms, unless that is given."},
    {"max_connections", "connections_max", 0, 0, "Sets connections_max."},
    {"process_roles", "roles", 0, 0, "Sets roles; \"broker,controller\" is both."},
    {"ssl_keystore_certificate_chain", "ssl_certificate_file", 0, 0, "Sets ssl_certificate_file to PEM text."},
    {"ssl_keystore_key", "ssl_key_file", 0, 0, "Sets ssl_key_file to PEM text."},
    {"ssl_keystore_location", "ssl_certificate_file", 0, 0,
     "Sets ssl_certificate_file: a store with the chain and the key."},
    {"ssl_truststore_certificates", "ssl_ca_file", 0, 0, "Sets ssl_ca_file to PEM text."},
    {"ssl_truststore_location", "ssl_ca_file", 0, 0, "Sets ssl_ca_file."},
};

tl::expected<raw_value, refusal> to_milliseconds(const kafka_alias& alias, const std::string& text, std::string what) {
  auto is_retention = alias.option == "log_retention_ms";
  auto least = alias.option == "log_roll_jitter_ms" ? 0 : 1;
  auto number = parse_integer(text);
  if (number && *number < 0 && is_retention)
    return raw_value{std::int64_t{-1}};
  if (number && *number >= least && *number <= INT32_MAX)
    return raw_value{*number * alias.unit_ms};
  auto unit = alias.name.substr(alias.name.rfind('_') + 1);
  return tl::unexpected(refusal{std::move(what), "it must be a whole number of " + std::string{unit} + " from "
                                                     + std::to_string(least) + " to " + std::to_string(INT32_MAX)
                                                     + (is_retention ? ", or -1 for no limit" : "")});
}

std::string with_separator(std::string_view name, char from, char to) {
  std::string text{name};
  std::replace(text.begin(), text.end(), from, to);
  return text;
}

} // namespace

std::span<const kafka_alias> kafka_aliases() noexcept { return alias_rows; }

const kafka_alias* find_kafka_alias(std::string_view name) {
  auto wanted = with_underscores(name);
  for (auto& alias : alias_rows)
    if (alias.name == wanted)
      return &alias;
  return nullptr;
}

tl::expected<raw_value, refusal> translate(const kafka_alias& alias, std::string_view written_name,
                                           const raw_value& value) {
  auto text = value.text();
  auto what = "'" + std::string{written_name} + "' is " + (text.empty() ? "empty" : text);
  if (alias.unit_ms != 0)
    return to_milliseconds(alias, text, std::move(what));
  if (alias.option == "data_directory" && text.find(',') != std::string::npos)
    return tl::unexpected(refusal{std::move(what), "a node has one data directory"});
  text = lower_case(text);
  if (alias.option == "authorizer_enable") {
    if (text.empty() || matches_any("org.apache.kafka.*.standardauthorizer kafka.security.*.aclauthorizer", text))
      return raw_value{!text.empty()};
    return tl::unexpected(refusal{std::move(what), "Java plug-ins cannot run; set authorizer_enable to use ACLs"});
  }
  // Other text would be taken for a path, which errors and listings show.
  if (alias.name.starts_with("ssl_") && !alias.name.ends_with("_location") && !text.empty()
      && !is_inline_pem(value.text()))
    return tl::unexpected(refusal{"'" + std::string{written_name} + "' is not PEM text", "include its BEGIN line"});
  std::erase(text, ' ');
  if (alias.option == "roles" && (text == "broker,controller" || text == "controller,broker"))
    return raw_value{std::string{"both"}};
  return value;
}

std::string with_underscores(std::string_view name) { return with_separator(name, '.', '_'); }

std::string with_dots(std::string_view name) { return with_separator(name, '_', '.'); }

} // namespace troupe::config
