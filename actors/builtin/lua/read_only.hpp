// Keeps a script from carrying anything from one call to the next, because a restart would lose it.
//
// A read-only table is empty, and its metatable's __index has the contents. No two tables share a metatable.
#pragma once

#include <troupe_lua.h>

namespace troupe::builtin::lua {

constexpr auto read_only_hint = "; declare a local inside the function, or use `state` to keep a value";

/// Makes reading a missing field of the table on top of the stack an error. `format` has one %s, for the name.
void reject_missing_fields(lua_State* vm, const char* format);

/// Also covers every table that the globals lead to, and notes the values of the functions' upvalues.
void make_globals_read_only(lua_State* vm);

/// Lua cannot intercept an assignment to an upvalue, so this undoes them. Returns the name of a changed one, or null.
const char* restore_top_level_variables(lua_State* vm);

/// A table with this metamethod is empty until that is called.
constexpr auto fill_method = "__fill";

/// Pushes the table that has the entries of the one at `index`, for raw access.
void push_contents(lua_State* vm, int index);

} // namespace troupe::builtin::lua
