// The limits of a configuration file, which bound the time, memory and stack that reading it takes.
#pragma once

#include "config/text/toml_text.hpp"

#include <optional>

namespace troupe::config {

constexpr std::size_t file_lines_max = 500'000;
/// Keys and table headers; each part of a dotted one counts.
constexpr std::size_t file_keys_max = 200'000;
/// Of the top of a file, or of one entry such as a [[node]].
constexpr std::size_t entry_keys_max = 1'000;
/// With all its dotted parts.
constexpr std::size_t key_max_bytes = 1'000;

/// Runs before toml++, which recurses for each part of a dotted key and is quadratic in the number of tables.
std::optional<mistake> check_toml_text(std::string_view text, const std::string& source);

/// The limits that need the parsed file.
std::optional<mistake> check_toml_tree(const toml::table& top, const std::string& source);

} // namespace troupe::config
