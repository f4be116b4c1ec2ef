#include "config/node_reading.hpp"

#include "config/listener.hpp"
#include "config/quantity.hpp"
#include "config/text.hpp"

#include <array>
#include <charconv>
#include <climits>
#include <set>
#include <utility>

namespace troupe::config {

namespace {

void set_broker_config(node_options& options, const std::string& name, std::string value) {
  std::erase_if(options.broker_configs, [&](auto& config) { return config.first == name; });
  options.broker_configs.emplace_back(name, std::move(value));
}

/// A time in hours or minutes is a plain number, although its option is a duration.
option_kind kind_under(std::string_view name, const option<node_options>& row) {
  auto* alias = find_kafka_alias(name);
  return alias && alias->unit_ms != 0 ? option_kind::integer : row.kind;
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
  if (kind == option_kind::boolean && (text == "true" || text == "false"))
    return raw_value{text == "true"};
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
  if (key.str() == "listen") {
    take_listen(value);
    return true;
  }
  if (key.str() == "listeners") {
    if (has("listen"))
      found.push_back({where("listen"), "'listen' and [[listeners]] are both set", "remove one of them"});
    take_listeners(value);
    set_at["listeners"] = place_of(value.source(), source);
    return true;
  }
  auto at = place_of(value.source(), source);
  auto text = to_config_text(value);
  auto* row = find_node_option(key.str());
  if (!row)
    return take_topic_default(key.str(), text, at);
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
  known.insert(known.end(), topic_defaults.names.begin(), topic_defaults.names.end());
  known.insert(known.end(), {"listeners", "listen"});
  return known;
}

void node_reading::take_option(std::string_view name, const raw_value& value, const place& at) {
  auto* alias = find_kafka_alias(name);
  auto row = *find_node_option(name);
  auto own_name = std::exchange(row.name, name); // errors name the key as it was written
  auto changed = options;
  auto translated = alias ? translate(*alias, name, value) : value;
  if (auto wrong = translated ? assign(changed, row, *translated) : translated.error()) {
    found.push_back({at, std::move(wrong->what), std::move(wrong->hint)});
    set_at[own_name] = at;
    return;
  }
  auto [entry, is_first] = ranks.emplace(own_name, alias ? alias->rank : 0);
  if (entry == ranks.lower_bound({own_name, 0})) {
    // On the command line the last value wins.
    if (!is_first && at.line > 0 && changed != options)
      found.push_back({at, "'" + std::string{name} + "' is set twice",
                       "line " + std::to_string(where(own_name).line) + " gives it another value under another name"});
    options = std::move(changed);
    set_at[own_name] = at;
  }
  if (alias && alias->unit_ms != 0) {
    auto ms = std::get<std::int64_t>(translated->content);
    set_broker_config(options, with_dots(name), std::to_string(ms < 0 ? ms : ms / alias->unit_ms));
  }
}

bool node_reading::take_topic_default(std::string_view name, const std::optional<std::string>& value, const place& at) {
  auto known = std::find(topic_defaults.names.begin(), topic_defaults.names.end(), with_dots(name));
  if (known == topic_defaults.names.end())
    return false;
  auto subject = "'" + std::string{name} + "'";
  if (!ranks.emplace(*known, 0).second && at.line > 0)
    found.push_back({at, subject + " is set twice", "remove one of the spellings"});
  else if (!value)
    found.push_back(
        {at, subject + " has the wrong type", "write a string, a list of strings, a number, true or false"});
  else if (auto plain = topic_defaults.read(*known, *value))
    set_broker_config(options, std::string{*known}, std::move(*plain));
  else
    found.push_back({at, plain.error().what, plain.error().hint});
  return true;
}

void node_reading::take_listen(const toml::node& node) {
  auto at = set_at["listen"] = place_of(node.source(), source);
  if (auto listener = parse_listener(to_config_text(node).value_or(""), {})) {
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

void node_reading::take_setting(std::string_view setting) {
  place at{"--set", 0, 0};
  auto equals = setting.find('=');
  auto name = trim(setting.substr(0, equals));
  if (equals == std::string_view::npos) {
    found.push_back({at, "'" + std::string{setting} + "' has no value", "write --set NAME=VALUE"});
    return;
  }
  auto value = setting.substr(equals + 1);
  if (auto* row = find_node_option(name)) {
    take_option(name, to_raw(value, kind_under(name, *row)), at);
  } else if (!take_topic_default(name, std::string{value}, at)) {
    auto of_listener = name == "listen" || name == "listeners" || with_dots(name) == "advertised.listeners"
                       || find_option(listener_option_table(), name);
    found.push_back({at, "unknown key '" + std::string{name} + "'",
                     of_listener ? "write --listen HOST:PORT for a listener" : suggestion(name, known_keys(), value)});
  }
}

void node_reading::take(const overrides& changes) {
  ranks.clear();
  for (auto& setting : changes.settings)
    take_setting(setting);
  if (changes.data_directory) {
    options.data_directory = *changes.data_directory;
    set_at["data_directory"] = {"--data", 0, 0};
  }
  if (changes.listeners.empty())
    return;
  options.listeners.clear();
  listener_places.clear();
  set_at["listeners"] = {"--listen", 0, 0};
  for (auto& text : changes.listeners) {
    if (auto listener = parse_listener(text, "--listen"))
      options.listeners.push_back(std::move(*listener));
    else
      append(found, std::move(listener.error()));
  }
}

void put_in_order(mistakes& found) {
  std::stable_sort(found.begin(), found.end(), [](const mistake& a, const mistake& b) {
    auto order = [](const mistake& m) {
      return std::pair{m.where.line == 0 ? UINT_MAX : m.where.line, m.where.column};
    };
    return order(a) < order(b);
  });
  // What is wrong at the top of a file is wrong for each of its nodes.
  std::set<std::string> said;
  std::erase_if(found, [&](auto& wrong) { return !said.insert(wrong.message()).second; });
}

} // namespace troupe::config
