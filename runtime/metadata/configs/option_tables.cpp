#include "runtime/metadata/configs/option_tables.hpp"

#include "runtime/metadata/configs/node/option_rows.hpp"
#include "runtime/metadata/configs/topic_config.hpp"

#include <algorithm>
#include <deque>

namespace troupe::metadata {

namespace {

std::string with_separator(std::string_view name, char from, char to) {
  std::string text{name};
  std::replace(text.begin(), text.end(), from, to);
  return text;
}

struct node_table {
  std::deque<std::string> names;
  std::vector<node_row> all;

  node_table() {
    for (auto part : {rows::general_options(), rows::network_options(), rows::security_options()})
      all.insert(all.end(), part.begin(), part.end());
    for (const auto& topic : topic_rows())
      if (!std::holds_alternative<std::monostate>(topic.node_member))
        add_topic_default(topic);
    for (auto part : {rows::storage_options(), rows::tier_options(), rows::coordinator_options()})
      all.insert(all.end(), part.begin(), part.end());
  }

  /// A file may state the default even where a topic cannot, as with 0 for a majority of the replicas.
  void add_topic_default(const topic_row& topic) {
    const auto& is = topic.is;
    all.emplace_back(names.emplace_back(with_underscores(topic.broker_name)), written_kind(is), topic.node_member,
                     std::min(is.least, to_int64(is.default_value).value_or(is.least)), is.most, is.choices,
                     is.documentation);
  }
};

} // namespace

option_kind written_kind(const config_option& option) {
  if (option.type == option_type::boolean)
    return option_kind::boolean;
  if (option.type == option_type::list)
    return option_kind::list;
  if (option.type == option_type::text)
    return option.choices.empty() ? option_kind::text : option_kind::choice;
  if (option.name.ends_with(".ms"))
    return option_kind::duration;
  return option.name.ends_with(".bytes") ? option_kind::size : option_kind::integer;
}

std::span<const node_row> node_option_table() noexcept {
  static const auto* const table = new node_table; // threads may still read it while the process exits
  return table->all;
}

const node_row* find_node_row(std::string_view name) {
  auto table = node_option_table();
  auto found = std::ranges::find(table, name, [](const node_row& row) { return row.name; });
  return found == table.end() ? nullptr : &*found;
}

metadata_level level_of_config(std::string_view name) {
  if (const auto* topic = find_topic_option(name))
    return topic_rows()[static_cast<std::size_t>(topic - topic_options_table().data())].since;
  const auto* broker = find_broker_option(name);
  return broker ? source_of(*broker).since : metadata_level{};
}

std::string with_underscores(std::string_view name) { return with_separator(name, '.', '_'); }

std::string with_dots(std::string_view name) { return with_separator(name, '_', '.'); }

} // namespace troupe::metadata
