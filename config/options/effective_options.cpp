#include "config/options/effective_options.hpp"

#include "config/node/broker_settings.hpp"
#include "config/node/listener.hpp"
#include "config/node/listener_security.hpp"
#include "config/node/node_reading.hpp"
#include "runtime/base/secrets.hpp"
#include "runtime/metadata/configs/broker_config.hpp"

namespace troupe::config {

namespace {

/// What the option table does not cover, by name.
std::map<std::string, std::string> composite_values(const node_options& node) {
  std::map<std::string, std::string> values;
  auto add = [&](const std::string& name, const std::string& entry) {
    values[name] += (values[name].empty() ? "" : ",") + entry;
  };
  for (const auto& [name, value] : listener_configs(node))
    if (!value.empty())
      values[with_underscores(name)] = value;
  for (const auto& voter : node.voters)
    add("controller_quorum_voters", std::to_string(voter.node_id) + '@' + written_address(voter.host, voter.port));
  for (const auto& option : metadata::broker_options_table())
    if (option.topic && !find_node_option(option.is.name))
      values[with_underscores(option.is.name)] = option.is.default_value;
  for (const auto& [name, value] : node.broker_configs)
    if (!find_node_option(name))
      values[with_underscores(name)] = value;
  return values;
}

} // namespace

std::string to_string(const place& where) {
  return where.source + (where.line > 0 ? ':' + std::to_string(where.line) : "");
}

std::vector<effective_option> effective_options(const topology& file, const node_options& node) {
  const auto& places = file.sources.at(node.name);
  std::vector<effective_option> all;
  auto add = [&](const std::string& name, const raw_value& value, const std::string& text, bool is_default) {
    auto source = places.contains(name) ? to_string(places.at(name)) : is_default ? "default" : "derived";
    if (is_inline_pem(text) || (name.ends_with("_password") && !text.empty()))
      all.push_back({name, {std::string{"(hidden)"}}, "(hidden)", source});
    else if (auto masked = without_credentials(text); masked != text)
      all.push_back({name, {masked}, masked, source});
    else
      all.push_back({name, value, text, source});
  };
  for (const auto& row : node_option_table()) {
    auto value = value_in(row, node);
    auto text = text_in(row, node);
    add(std::string{row.name}, value, text.starts_with('"') ? value.text() : text, text == default_text(row));
  }
  auto defaults = composite_values({});
  for (const auto& [name, value] : composite_values(node))
    add(name, {value}, value, value == defaults[name]);
  std::ranges::sort(all, {}, &effective_option::name);
  return all;
}

} // namespace troupe::config
