#include "config/node/node_reading.hpp"

#include "config/kafka/kafka_keys.hpp"
#include "config/kafka/kafka_network.hpp"
#include "config/node/data_directories.hpp"
#include "config/node/listener.hpp"
#include "config/node/listener_security.hpp"
#include "config/node/store_checks.hpp"
#include "config/text/quantity.hpp"
#include "config/text/text.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/metadata/configs/broker_config.hpp"
#include "runtime/security/properties.hpp"

#include <array>
#include <charconv>
#include <utility>

namespace troupe::config {

namespace {

constexpr std::size_t address_list_max_bytes = 32'000;

void set_broker_config(node_options& options, const std::string& name, std::string value) {
  std::erase_if(options.broker_configs, [&](auto& config) { return config.first == name; });
  options.broker_configs.emplace_back(name, std::move(value));
}

/// Whether a file may set this broker config even if node_options has no member for it.
bool is_accepted_in_files(const metadata::broker_option& option) {
  return option.topic != nullptr || option.is.name.starts_with("errors.deadletterqueue.");
}

/// A time in hours or minutes is a plain number, although its option is a duration.
option_kind kind_under(std::string_view name, const option<node_options>& row) {
  auto* alias = find_kafka_alias(name);
  return alias && alias->unit_ms != 0 ? option_kind::integer : row.kind;
}

std::expected<raw_value, refusal> id_from_host_name(std::string_view name) {
  if (auto id = number_at_end(name.substr(0, name.find('.'))))
    return raw_value{std::int64_t{*id}};
  return std::unexpected(refusal{"the host name " + quoted_value(name) + " gives no node id",
                                 "its first label must end in a number, as in kafka-2"});
}

} // namespace

place place_of(const toml::source_region& region, const std::string& source) {
  return {region.path ? *region.path : source, region.begin.line, region.begin.column};
}

std::string_view kind_of(const toml::node& node) {
  if (node.is_table())
    return "a table";
  if (node.is_array())
    return "an array";
  return node.is_floating_point() ? "a floating-point number" : "a date or time";
}

std::optional<raw_value> to_raw(const toml::node& node) {
  if (auto boolean = node.as_boolean())
    return raw_value{boolean->get()};
  if (auto integer = node.as_integer())
    return raw_value{integer->get()};
  if (auto text = node.as_string())
    return raw_value{text->get()};
  return std::nullopt;
}

std::optional<std::string> to_config_text(const toml::node& node) {
  if (auto raw = to_raw(node))
    return raw->text();
  if (auto* fraction = node.as_floating_point()) {
    std::array<char, 32> digits{};
    return std::string(digits.data(), std::to_chars(digits.data(), digits.data() + digits.size(), fraction->get()).ptr);
  }
  if (!node.is_array())
    return std::nullopt;
  std::string joined;
  for (auto& entry : *node.as_array()) {
    if (!entry.is_string())
      return std::nullopt;
    joined.append(joined.empty() ? "" : ",").append(entry.as_string()->get());
  }
  return joined;
}

const option<node_options>* find_node_option(std::string_view name) {
  auto* alias = find_kafka_alias(name);
  return find_option(node_option_table(), alias ? alias->option : name);
}

bool reject_port(mistakes& found, const place& where, std::string_view key, const std::string& host,
                 std::string_view advice) {
  auto address = parse_address(host);
  if (address)
    found.push_back(
        {where, "'" + std::string{key} + "' takes no port",
         "write " + std::string{key} + " = " + quoted_value(address->host) + " and " + std::string{advice}});
  return address.has_value();
}

raw_value to_raw(std::string_view text, option_kind kind) {
  if (kind == option_kind::boolean && find_choice({"true", "false"}, text))
    return raw_value{metadata::to_flag(text)};
  if (kind == option_kind::size && text == "1.7976931348623157E308") // how Kafka writes an unlimited rate
    return raw_value{std::int64_t{INT64_MAX}};
  if (kind == option_kind::integer)
    if (auto number = parse_integer(text))
      return raw_value{*number};
  return raw_value{std::string{text}};
}

mistake unknown_key(const std::string& source, const toml::key& key, const toml::node& node,
                    const std::vector<std::string_view>& known) {
  std::string name{key.str()};
  return {place_of(key.source(), source), "unknown key '" + name + "'",
          suggestion(name, known, to_config_text(node).value_or(""))};
}

std::vector<const toml::table*> tables_of(mistakes& found, const std::string& source, std::string_view name,
                                          std::string_view under, const toml::node& node) {
  std::vector<const toml::table*> tables;
  if (auto array = node.as_array())
    for (auto& entry : *array)
      tables.push_back(entry.as_table());
  if (!tables.empty() && std::find(tables.begin(), tables.end(), nullptr) == tables.end())
    return tables;
  found.push_back(
      {place_of(node.source(), source), "'" + std::string{name} + "' is not an array of tables",
       "write [[" + std::string{name} + "]] on a line of its own, and " + std::string{under} + " under it"});
  return {};
}

place node_reading::where(std::string_view option) const {
  for (auto* places : {&set_at, &inherited})
    if (auto entry = places->find(option); entry != places->end())
      return entry->second;
  return {};
}

bool node_reading::take(const toml::key& key, const toml::node& value) {
  auto at = place_of(value.source(), source);
  auto text = to_config_text(value);
  if (key.str() == "listen") {
    take_listen(text.value_or(""), at);
    return true;
  }
  if (key.str() == "listeners" && text.value_or("").find("://") == std::string::npos) {
    if (has("listen"))
      found.push_back({where("listen"), "'listen' and [[listeners]] are both set", "remove one of them"});
    take_listeners(value);
    superseded.insert("listeners");
    set_at["listeners"] = place_of(value.source(), source);
    return true;
  }
  auto* row = find_node_option(key.str());
  if (!row) {
    // The patterns for Kafka's keys must not swallow a mistyped option of Troupe's.
    std::string name{key.str()};
    auto is_typo = name.find('.') == name.npos && !is_kafka_network_key(with_dots(name))
                   && find_kafka_key_rule(with_dots(name))
                   && !suggest_option(name, {}, names(node_option_table())).name.empty();
    return take_topic_default(name, text, at) || (text && !is_typo && take_kafka_key({name, *text, at}));
  }
  auto kind = kind_under(key.str(), *row);
  auto takes_list = kind == option_kind::list || (kind != option_kind::integer && find_kafka_alias(key.str()));
  if (auto raw = takes_list && value.is_array() && text ? raw_value{*text} : to_raw(value))
    take_option(key.str(), *raw, at);
  else
    found.push_back({at, "'" + std::string{key.str()} + "' is " + std::string{kind_of(value)},
                     "it must be " + std::string{describe(kind)}});
  return true;
}

std::vector<std::string_view> node_reading::known_keys() const {
  auto known = names(node_option_table());
  for (auto& alias : kafka_aliases())
    known.push_back(alias.name);
  for (const auto& option : metadata::broker_options_table())
    if (is_accepted_in_files(option))
      known.push_back(option.is.name);
  for (auto& key : kafka_network_keys())
    known.push_back(key.name);
  known.push_back("listen");
  return known;
}

void node_reading::take_option(std::string_view name, const raw_value& value, const place& at) {
  auto* alias = find_kafka_alias(name);
  auto row = *find_node_option(name);
  auto own_name = std::exchange(row.name, name); // errors name the key as it was written
  auto changed = options;
  auto translated = alias ? translate(*alias, name, value) : value;
  if (own_name == "node_id" && strings::lower(value.text()) == "hostname")
    translated = id_from_host_name(host_name);
  if (auto wrong = translated ? assign(changed, row, *translated) : translated.error()) {
    found.push_back({at, std::move(wrong->what), std::move(wrong->hint)});
    set_at[own_name] = at;
    return;
  }
  auto sets_directories = alias && own_name == "data_directory";
  if (sets_directories) {
    set_data_directories(changed, std::string{changed.data_directory});
    if (changed.extra_data_directories.empty() && ranks.contains({"extra_data_directories", 0}))
      changed.extra_data_directories = options.extra_data_directories;
  }
  auto [entry, is_first] = ranks.emplace(own_name, alias ? alias->rank : 0);
  if (entry == ranks.lower_bound({own_name, 0})) {
    // On the command line the last value wins.
    if (!is_first && at.line > 0 && changed != options)
      found.push_back({at, "'" + std::string{name} + "' is set twice",
                       "line " + std::to_string(where(own_name).line) + " gives it another value under another name"});
    if (sets_directories && changed.extra_data_directories != options.extra_data_directories)
      set_at["extra_data_directories"] = at;
    options = std::move(changed);
    set_at[own_name] = at;
  }
  if (alias && alias->unit_ms != 0) {
    auto ms = std::get<std::int64_t>(translated->content);
    set_broker_config(options, with_dots(name), std::to_string(ms < 0 ? ms : ms / alias->unit_ms));
  }
}

bool node_reading::take_topic_default(std::string_view name, const std::optional<std::string>& value, const place& at) {
  const auto* known = metadata::find_broker_option(with_dots(name));
  if (!known || !is_accepted_in_files(*known))
    return false;
  auto subject = "'" + std::string{name} + "'";
  const std::string key{known->is.name};
  set_at[known->is.name] = at;
  if (!ranks.emplace(known->is.name, 0).second && at.line > 0)
    found.push_back({at, subject + " is set twice", "remove one of the spellings"});
  else if (!value)
    found.push_back(
        {at, subject + " has the wrong type", "write a string, a list of strings, a number, true or false"});
  else if (auto plain = plain_config_value(key, *value); metadata::validate_value(known->is, plain))
    set_broker_config(options, key, std::move(plain));
  else if (known->is.effect == metadata::option_effect::none)
    found.push_back({at, "unsupported value of " + subject, metadata::validate_value(known->is, plain).error().detail});
  else
    found.push_back({at, "'" + key + "' is \"" + *value + '"', "it must be " + metadata::allowed_values(known->is)});
  return true;
}

void node_reading::take_listen(const std::string& text, const place& at) {
  set_at["listen"] = at;
  set_at.erase("listeners");
  superseded.insert("listeners");
  if (auto listener = parse_listener(text, {})) {
    options.listeners = {*listener};
    listener_places = {at};
  } else {
    for (auto& wrong : listener.error())
      found.push_back({at, wrong.what, wrong.hint});
  }
}

void node_reading::take_listeners(const toml::node& node) {
  options.listeners.clear();
  listener_places.clear();
  for (auto* table : tables_of(found, source, "listeners", "host = \"...\" and port = ...", node)) {
    if (options.listeners.size() > listeners_max || found.size() > errors_max)
      break;
    listener_options listener;
    auto before = found.size();
    for (auto& [key, value] : flatten(*table, names(listener_option_table())))
      if (auto row = find_option(listener_option_table(), key.str()))
        take_value(found, source, listener, *row, *value);
      else
        found.push_back(unknown_key(source, key, *value, names(listener_option_table())));
    auto at = place_of(table->source(), source);
    reject_port(found, at, "host", listener.host, "set 'port'");
    reject_port(found, at, "advertised_host", listener.advertised_host, "set 'advertised_port'");
    // A listener with a mistake in it would only cause others.
    if (found.size() != before)
      continue;
    options.listeners.push_back(std::move(listener));
    listener_places.push_back(at);
  }
}

void node_reading::supersede_kafka_listeners() { superseded = {"listeners", "advertised.listeners"}; }

// Errors do not quote the value: it may be a password.
bool node_reading::take_kafka_key(const setting& given) {
  auto key = with_dots(given.name);
  if (is_kafka_network_key(key) && !is_inline_pem(given.value) && given.value.size() > address_list_max_bytes) {
    found.push_back({given.at, "'" + given.name + "' is too long",
                     "the limit is " + std::to_string(address_list_max_bytes) + " bytes"});
    return true;
  }
  if (is_kafka_network_key(key)) {
    kafka_network[key] = given;
    superseded.erase(key);
    return true;
  }
  if (matches_any("sasl.jaas.config listener.name.*.plain.sasl.jaas.config", key))
    if (const auto users = security::parse_jaas_users("KafkaServer {" + given.value); !users.empty()) {
      std::ranges::copy(users, std::back_inserter(options.bootstrap_users));
      return true;
    }
  auto* rule = find_kafka_key_rule(key);
  if (!rule)
    return false;
  if (rule->ignores(given.value)) {
    note_kafka_store_key(*this, key, given);
    ignored.push_back({given.at, key, std::string{rule->reason}});
    return true;
  }
  std::string hint{rule->reason};
  if (auto near = suggest_option(given.name, {}, known_keys()); !near.name.empty())
    hint += "; " + near.question("'");
  found.push_back({given.at,
                   (rule->ignored_values.empty() ? "unsupported key '" : "unsupported value of '") + given.name + "'",
                   hint});
  return true;
}

bool node_reading::take_text(const setting& given) {
  auto& [name, value, at] = given;
  if (name == "listeners")
    options.wildcards_accept_ipv6 = true;
  if (auto* row = find_node_option(name))
    take_option(name, to_raw(value, kind_under(name, *row)), at);
  else if (name == "listen")
    take_listen(value, at);
  else if (with_underscores(name) == "tls_directory")
    tls_directory = value;
  else
    return take_topic_default(name, value, at) || take_kafka_key(given);
  return true;
}

void node_reading::take(const setting_list& settings, unknown_keys policy) {
  ranks.clear();
  if (std::ranges::count(settings, "listen", &setting::name) > 0)
    supersede_kafka_listeners();
  for (auto& given : settings) {
    if (take_text(given))
      continue;
    if (policy == unknown_keys::warn_of_typos
        && (given.name.find('.') == std::string::npos || suggest_option(given.name, {}, known_keys()).name.empty()))
      continue;
    auto hint = find_option(listener_option_table(), given.name) ? "write --listen HOST:PORT for a listener"
                                                                 : suggestion(given.name, known_keys(), given.value);
    if (policy == unknown_keys::refuse)
      found.push_back({given.at, "unknown key '" + given.name + "'", hint});
    else
      warnings.push_back({given.at, "ignoring the unknown key '" + given.name + "'", hint});
  }
  ranks.clear();
}

void node_reading::take(const overrides& changes) {
  setting_list settings;
  for (auto& text : changes.settings) {
    if (auto equals = text.find('='); equals != text.npos)
      settings.push_back({std::string{trim(text.substr(0, equals))}, text.substr(equals + 1), {"--set"}});
    else
      found.push_back({{"--set"}, "'" + text + "' has no value", "write --set NAME=VALUE"});
  }
  take(settings, unknown_keys::refuse);
  if (changes.data_directory) {
    options.data_directory = *changes.data_directory;
    if (where("extra_data_directories").source != "--set")
      options.extra_data_directories.clear();
    set_at["data_directory"] = {"--data", 0, 0};
  }
  if (changes.listeners.empty())
    return;
  options.listeners.clear();
  listener_places.clear();
  set_at["listeners"] = {"--listen", 0, 0};
  supersede_kafka_listeners();
  for (const auto& given : settings)
    if (superseded.contains(with_dots(given.name)))
      warnings.push_back({given.at, "--listen overrides the client listeners of '" + given.name + "'",
                          "use one form; --listen takes HOST:PORT,advertised=HOST:PORT"});
  for (auto& text : changes.listeners) {
    if (auto listener = parse_listener(text, "--listen"))
      options.listeners.push_back(std::move(*listener));
    else
      append(found, std::move(listener.error()));
  }
}

} // namespace troupe::config
