// Reads the options of a built-in actor. The same code checks a topology file and configures a running actor.
//
// A definition holds only text. It has a list as a JSON array, and a list of expressions as their alternation.
#pragma once

#include "config/topology.hpp"
#include "runtime/metadata/metadata_version.hpp"
#include "runtime/schema_client/record_filter.hpp"

#include <chrono>

#include <re2/re2.h>

namespace troupe::builtin {

using metadata::metadata_level;
using schema_client::field_condition;
using schema_client::field_path;

/// A getter notes an invalid value as a problem and returns a harmless one.
class option_reader {
public:
  /// Of an option's key, and a message that names it.
  using problem_list = std::vector<std::pair<std::string, std::string>>;

  explicit option_reader(metadata::actor_configs options, config::option_lists lists = {})
      : options_(std::move(options)), lists_(std::move(lists)) {}

  /// Declares that these options are newer than their type, so that a node of an earlier release would not obey them.
  void since(metadata_level release, std::initializer_list<std::string_view> keys);
  /// Of the declared options that are set.
  const std::map<std::string, std::int16_t>& levels() const { return levels_; }

  bool has(std::string_view key) const { return options_.contains(key); }
  std::string text(const std::string& key, const std::string& by_default = {});
  std::string required_text(const std::string& key);
  std::chrono::milliseconds duration(const std::string& key, std::chrono::milliseconds by_default,
                                     std::int64_t least_ms = 1);
  /// Null if the option is not set. A list matches what any of its items matches.
  std::unique_ptr<RE2> pattern(const std::string& key);
  /// Likewise, but the groups are those of the first item that matches, wherever in the text.
  std::unique_ptr<RE2> ordered_pattern(const std::string& key);
  /// Without repeated items, unless `keeps_repeats`.
  std::vector<std::string> list(const std::string& key, bool keeps_repeats = false);
  /// An option such as `columns = { a = "x" }`, which a definition holds as "columns.a". Empty if it is not set.
  std::map<std::string, std::string> table(const std::string& key);
  std::vector<field_path> fields(const std::string& key);
  /// Refuses a field of the record's key.
  std::vector<field_path> value_fields(const std::string& key);
  std::vector<field_condition> conditions(const std::string& key);

  /// `why` continues "options.KEY".
  void reject(const std::string& key, const std::string& why);
  void warn(const std::string& key, const std::string& why);
  /// If the option is an empty list, warns and replaces it by `replacement`, or removes it.
  void ignore_empty_list(const std::string& key, const std::optional<std::string>& replacement);
  /// Rejects the options that no getter has asked for.
  void reject_unknown();
  const problem_list& problems() const { return problems_; }
  const problem_list& warnings() const { return warnings_; }
  /// Throws std::invalid_argument with the first problem.
  void require_valid() const;
  /// The options as a definition holds them.
  const metadata::actor_configs& stored() const { return options_; }

private:
  template <class Item>
  std::vector<Item> parsed_list(const std::string& key);

  metadata::actor_configs options_;
  config::option_lists lists_;
  std::vector<std::string> known_;
  std::map<std::string, std::int16_t> levels_;
  problem_list problems_;
  problem_list warnings_;
};

} // namespace troupe::builtin
