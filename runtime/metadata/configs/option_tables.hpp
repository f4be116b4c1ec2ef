// The declarations of node and topic options. The table of broker configs is derived from them.
#pragma once

#include "runtime/metadata/configs/option_row.hpp"
#include <troupe/node_options.hpp>

#include <span>

namespace troupe::metadata {

struct broker_option;
struct topic_options;

using node_row = option_row<config::node_options>;

/// With underscores in the names. Includes the topic defaults that have a member in node_options.
std::span<const node_row> node_option_table() noexcept;
/// Null if there is none.
const node_row* find_node_row(std::string_view name);

/// Kafka's name for a node option, where it differs by more than dots for underscores.
struct kafka_alias {
  std::string_view name;   ///< with underscores
  std::string_view option; ///< the node option that it sets
  int rank;                ///< Kafka's precedence: the lowest wins, and the option's own name has 0
  std::int64_t unit_ms;    ///< 0 unless the value is a time in minutes or hours
  std::string_view sentence;
  config_access access = config_access::hidden; ///< of the broker config with this name
};

std::span<const kafka_alias> kafka_aliases() noexcept;

struct topic_row {
  config_option is;
  /// The broker config and node option that give topics their default. Empty: there is none.
  std::string_view broker_name = {};
  option_member<topic_options> member = {};
  /// Only for the options that node_options has a member for. That member holds the default.
  option_member<config::node_options> node_member = {};
  /// The metadata.version from which every node knows the option. Zero: at every level that is served.
  metadata_level since = {};
};

/// In the order of topic_options_table().
std::span<const topic_row> topic_rows();

/// What a broker config is derived from.
struct broker_source {
  const node_row* node = nullptr; ///< holds its value in a node's configuration
  config_access access = config_access::read_only;
  metadata_level since = {};
};

/// `option` is an element of broker_options_table().
const broker_source& source_of(const broker_option& option);

/// The metadata.version from which every node knows this topic or broker config.
metadata_level level_of_config(std::string_view name);

std::string with_underscores(std::string_view name);
std::string with_dots(std::string_view name);

} // namespace troupe::metadata
