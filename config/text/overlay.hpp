// Merges one configuration file into another.
#pragma once

#include "config/text/toml_text.hpp"

namespace troupe::config {

/// A value replaces that of the same key, in either spelling. An entry of [[node]], [[topic]] and so on is merged into
/// the one with its name, or else appended. Values keep the file and line that they came from.
void merge_overlay(toml::table& base, toml::table overlay);

} // namespace troupe::config
