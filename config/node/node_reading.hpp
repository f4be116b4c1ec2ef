// A node's options while they are read from TOML and from the command line, and the mistakes on the way.
#pragma once

#include "config/kafka/kafka_names.hpp"
#include "config/load.hpp"
#include "config/options/option_table.hpp"
#include "config/text/setting.hpp"
#include "config/text/toml_text.hpp"
#include "config/topology.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::config {

place place_of(const toml::source_region& region, const std::string& source);

/// Nothing for what no option can be: a table, an array, a number with a fraction, a date.
std::optional<raw_value> to_raw(const toml::node& node);
/// The words for those: "a table".
std::string_view kind_of(const toml::node& node);

/// The value of a topic option as Kafka writes it: also a fraction, or a list of texts joined by commas.
std::optional<std::string> to_config_text(const toml::node& node);

/// The text of an option on the command line, as the value that the option's kind asks for.
raw_value to_raw(std::string_view text, option_kind kind);

/// Takes the name with dots or underscores.
template <class Struct>
const option<Struct>* find_option(std::span<const option<Struct>> table, std::string_view name) {
  auto wanted = with_underscores(name);
  auto row = std::find_if(table.begin(), table.end(), [&](auto& candidate) { return candidate.name == wanted; });
  return row == table.end() ? nullptr : &*row;
}

/// The same for a node option, also by Kafka's name for it.
const option<node_options>* find_node_option(std::string_view name);

/// Reports a host that was written with a port. False if there is none.
bool reject_port(mistakes& found, const place& where, std::string_view key, const std::string& host,
                 std::string_view advice);

/// Puts a value of the file into its member, or says what is wrong with it.
template <class Struct>
void take_value(mistakes& found, const std::string& source, Struct& target, const option<Struct>& which,
                const toml::node& node) {
  auto where = place_of(node.source(), source);
  auto raw = to_raw(node);
  if (!raw)
    found.push_back({where, "'" + std::string{which.name} + "' is " + std::string{kind_of(node)},
                     "it must be " + std::string{describe(which.kind)}});
  else if (auto wrong = assign(target, which, *raw))
    found.push_back({where, std::move(wrong->what), std::move(wrong->hint)});
}

/// "unknown key 'num_partition'", with the one that was probably meant.
mistake unknown_key(const std::string& source, const toml::key& key, const toml::node& node,
                    const std::vector<std::string_view>& known);

/// The tables of [[name]]. `under` says what to write there, for the mistake of something else.
std::vector<const toml::table*> tables_of(mistakes& found, const std::string& source, std::string_view name,
                                          std::string_view under, const toml::node& node);

struct node_reading {
  std::string source;
  node_options options;
  /// Of the listeners in the file, in their order; empty for listeners of the command line and for derived ones.
  std::vector<place> listener_places;
  /// What was said for this node itself, and where.
  std::map<std::string_view, place> set_at;
  /// What it has from the top of the file.
  std::map<std::string_view, place> inherited;
  mistakes found;
  /// The options given in the current table, or on the command line, each with the rank of the name that was used.
  std::set<std::pair<std::string_view, int>> ranks = {};
  /// By dotted key: see kafka_network.hpp.
  std::map<std::string, setting> kafka_network = {};
  /// Those of its keys that no longer apply to clients, because a later source gave listeners in Troupe's form.
  std::set<std::string> superseded = {};
  std::string tls_directory = {};
  std::string host_name = {};
  mistakes warnings = {};
  mistakes ignored = {}; ///< as topology::ignored

  /// Every key that take() accepts, in one spelling.
  std::vector<std::string_view> known_keys() const;
  bool has(std::string_view option) const { return set_at.contains(option); }
  /// For this node or at the top of the file.
  bool said(std::string_view option) const { return has(option) || inherited.contains(option); }
  /// Nowhere, if it is a default.
  place where(std::string_view option) const;
  /// Takes the option, or [[listeners]], from a table. False: it is none of a node's.
  bool take(const toml::key& key, const toml::node& value);
  /// What the command line says.
  void take(const overrides& changes);
  /// Takes one source, which overrides the earlier ones.
  void take(const setting_list& settings, unknown_keys policy);
  /// Replaces a leading ~ in every path; once everything is there.
  void expand_home(const std::optional<std::string>& home);
  /// Whoever joins a cluster is a broker of several, if nothing else is said; once everything is there.
  void derive_from_join();
  /// What no option can know alone; once everything is there. Listeners included.
  void check();

private:
  void take_option(std::string_view name, const raw_value& value, const place& at);
  bool take_topic_default(std::string_view name, const std::optional<std::string>& value, const place& at);
  bool take_kafka_key(const setting& given);
  bool take_text(const setting& given);
  void take_listen(const std::string& text, const place& at);
  void supersede_kafka_listeners();
  void take_listeners(const toml::node& node);
  void check_allowed_hosts();
  void check_allowed_urls();
  void check_cluster();
  void check_peer_address(const std::string& option, const std::string& text, bool may_be_wildcard);
  void check_join();
};

} // namespace troupe::config
