// TOML with every mistake in it, not only the first: a line that cannot be read is left out and the rest
// tried again.
#pragma once

#include "config/text/mistake.hpp"

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#define TOML_EXCEPTIONS 0
// In a debug build toml++ 3.3 asserts on a malformed table header before it reports it as an error.
#define TOML_ASSERT(expression) static_cast<void>(0)
#include <toml++/toml.h>

namespace troupe::config {

struct toml_text {
  /// What could be read.
  toml::table table;
  mistakes found;
};

toml_text parse_toml(std::string_view text, const std::string& source);

/// Values with their full keys. They point into the table that they came from.
using toml_entries = std::vector<std::pair<toml::key, const toml::node*>>;

/// TOML reads `log.retention.ms = 1` as nested tables; this gives it back as one key. A [table] or {table} whose name
/// is in `known` stays whole, so that its reader can report the wrong type.
toml_entries flatten(const toml::table& table, const std::vector<std::string_view>& known);

} // namespace troupe::config
