// Options as a file writes them. The declarations of node options are in runtime/metadata/configs.
#pragma once

#include "config/cluster_options.hpp"
#include "runtime/metadata/configs/option_tables.hpp"
#include <troupe/node_options.hpp>

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace troupe::config {

using metadata::node_option_table;
using metadata::option_kind;

/// The words for a kind: "an integer", "a size in bytes, such as 1048576 or \"1MiB\"".
std::string_view describe(option_kind kind) noexcept;

/// A value as it was written, before it is known which option it is for.
struct raw_value {
  std::variant<bool, std::int64_t, std::string> content;

  /// Without quotation marks.
  std::string text() const;
};

template <class Struct>
using option = metadata::option_row<Struct>;

raw_value value_in(const option<node_options>& row, const node_options& values);
/// With a unit, or in quotation marks.
template <class Struct>
std::string text_in(const option<Struct>& row, const Struct& values);
template <class Struct>
std::string default_text(const option<Struct>& row) {
  static const Struct defaults;
  return text_in(row, defaults);
}
/// "from 4KiB to 1GiB", "CreateTime or LogAppendTime"; empty if everything goes.
std::string allowed_text(const metadata::config_option& row, option_kind kind);
/// As listed_option::unit.
std::string_view unit_name(option_kind kind);

std::span<const option<listener_options>> listener_option_table() noexcept;
std::span<const option<cluster_options>> cluster_option_table() noexcept;
std::span<const option<member_options>> member_option_table() noexcept;
/// Without the options of a topic, which have their own table and names: runtime/metadata.
std::span<const option<topic_entry>> topic_entry_table() noexcept;

/// What is wrong with a value: "'num_partitions' is 0" and "it must be from 1 to 20000".
struct refusal {
  std::string what;
  std::string hint;
};

/// Puts the value into its member, or says why not and changes nothing.
template <class Struct>
std::optional<refusal> assign(Struct& target, const option<Struct>& which, const raw_value& value);

/// A row in words, as listings show it.
struct listed_option {
  std::string name;
  std::string default_value; // "7d", "\"info\""
  std::string unit;          // "ms", "bytes", "true or false", "number", "text" or "word"
  std::string allowed;       // as allowed_text(): empty if everything goes
  std::string sentence;

  bool operator==(const listed_option&) const = default;
};

/// Those at the top of the file, of a listener, of a cluster, of a [[node]] and of a [[topic]].
std::vector<listed_option> list_node_options();
std::vector<listed_option> list_listener_options();
std::vector<listed_option> list_cluster_options();
std::vector<listed_option> list_member_options();
std::vector<listed_option> list_topic_entry_options();
/// Kafka's names that differ from those of the node options.
std::vector<listed_option> list_kafka_aliases();

template <class Struct>
std::vector<std::string_view> names(std::span<const option<Struct>> table) {
  std::vector<std::string_view> all;
  for (auto& row : table)
    all.push_back(row.name);
  return all;
}

} // namespace troupe::config
