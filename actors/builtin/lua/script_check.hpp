// Finds the mistakes of a loaded script that need no record.
#pragma once

#include "actors/builtin/lua/sandbox.hpp"

#include <vector>

namespace troupe::builtin::lua {

constexpr auto replaced_state_hint = ", which always is a table; set its fields, or call troupe.delete()";

struct script_finding {
  script_failure failure;
  bool loses_state = false; ///< silently, whereas the other mistakes fail a record
};

/// Gets the name of a function of `troupe`, and a literal first argument. Returns what is wrong, or nothing.
using argument_check = std::function<std::string(std::string_view function, const std::string& argument)>;

/// `text` is the script or one of its modules. `check_argument` may be empty.
std::vector<script_finding> check_source(lua_State* vm, const std::string& text, const argument_check& check_argument);

} // namespace troupe::builtin::lua
