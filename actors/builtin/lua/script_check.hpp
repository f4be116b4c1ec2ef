// Finds the mistakes of a loaded script that need no record.
#pragma once

#include "actors/builtin/lua/sandbox.hpp"

#include <vector>

namespace troupe::builtin::lua {

/// `state = {...}` saves nothing. Finds it in the functions whose text before the parameters matches `heading`.
std::optional<script_failure> find_assignment_to_state(lua_State* vm, std::string text, const std::string& heading);

/// Gets the name of a function of `troupe`, and a literal first argument. Returns what is wrong, or nothing.
using argument_check = std::function<std::string(std::string_view function, const std::string& argument)>;

/// `text` is the script or one of its modules. `check_argument` may be empty.
std::vector<script_failure> check_source(lua_State* vm, const std::string& text, const argument_check& check_argument);

} // namespace troupe::builtin::lua
