// An order of a table's keys that is the same in each process, which Lua's own is not.
//
// Keys go by their type, and then by their value. Only tables and functions go by their address.
#pragma once

#include <troupe_lua.h>

namespace troupe::builtin::lua {

/// Sorts the keys of the table at `index` that are neither strings nor integers, and appends them to the list on top of
/// the stack.
void append_other_keys(lua_State* vm, int index);

/// Replaces next() by one that has this order, and looks at all keys in each step.
void make_next_repeatable(lua_State* vm);

} // namespace troupe::builtin::lua
