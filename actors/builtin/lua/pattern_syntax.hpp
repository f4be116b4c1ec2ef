// Translates Lua's patterns into RE2's syntax.
#pragma once

#include <troupe/error.hpp>

#include <string>
#include <string_view>

namespace troupe::builtin::lua {

/// The result is for Latin-1 mode. A position capture becomes a named group. The caller removes a leading '^'.
/// Error: invalid_argument, also for %b, %f and back references. RE2 reports unbalanced parentheses.
result<std::string> pattern_to_regex(std::string_view pattern);

} // namespace troupe::builtin::lua
