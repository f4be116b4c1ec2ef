#include "config/kafka/kafka_names.hpp"
#include "config/kafka/kafka_network.hpp"
#include "config/options/option_table.hpp"

#include <algorithm>

namespace troupe::config {

namespace {

template <class Struct>
std::vector<listed_option> list_rows(std::span<const option<Struct>> table) {
  std::vector<listed_option> all;
  for (auto& row : table)
    all.push_back({std::string{row.name}, default_text(row), std::string{unit_name(row.kind)},
                   allowed_text(row, row.kind), std::string{row.documentation}});
  return all;
}

} // namespace

std::string_view unit_name(option_kind kind) {
  switch (kind) {
  case option_kind::boolean:
    return "true or false";
  case option_kind::integer:
    return "number";
  case option_kind::size:
    return "bytes";
  case option_kind::duration:
    return "ms";
  case option_kind::text:
    return "text";
  case option_kind::choice:
    return "word";
  case option_kind::list:
    return "words";
  }
  return {};
}

std::vector<listed_option> list_node_options() {
  auto all = list_rows(node_option_table());
  // The stored default applies only to a node without peers.
  std::ranges::find(all, "default_replication_factor", &listed_option::name)->default_value = "automatic";
  return all;
}

std::vector<listed_option> list_listener_options() { return list_rows(listener_option_table()); }

std::vector<listed_option> list_cluster_options() { return list_rows(cluster_option_table()); }

std::vector<listed_option> list_member_options() { return list_rows(member_option_table()); }

std::vector<listed_option> list_topic_entry_options() { return list_rows(topic_entry_table()); }

std::vector<listed_option> list_kafka_aliases() {
  auto options = list_node_options();
  std::vector<listed_option> all;
  for (auto& alias : kafka_aliases()) {
    auto row = *std::find_if(options.begin(), options.end(), [&](auto& one) { return one.name == alias.option; });
    row.name = with_dots(alias.name);
    row.sentence = alias.sentence;
    if (alias.unit_ms != 0) {
      row.default_value = "none";
      row.unit = row.name.substr(row.name.rfind('.') + 1);
      row.allowed = "a whole number";
    }
    if (alias.option == "authorizer_enable")
      row = {row.name, "none", "text", "", row.sentence};
    all.push_back(std::move(row));
  }
  all.insert(all.end(), kafka_network_keys().begin(), kafka_network_keys().end());
  return all;
}

} // namespace troupe::config
