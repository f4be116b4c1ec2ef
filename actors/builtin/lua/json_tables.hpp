// Converts between JSON and Lua values, so that what a script does not change is written as it was read.
//
// The metatable of a decoded table holds what a Lua table cannot: the order of the fields, whether it is an array, its
// null fields, which of its items were arrays, and the digits of numbers such as 1.50. troupe.null and numbers beyond
// Lua's range are userdata with their JSON text. long_decimals.hpp has the digits of decimals that a script moves.
#pragma once

#include "actors/builtin/lua/sandbox.hpp"
#include "runtime/schema/json/value.hpp"

#include <vector>

namespace troupe::builtin::lua {

/// Adds `null` and `array` to the table on top of the stack. Replaces pairs() by one with the order of JSON output.
void add_json_tables(lua_State* vm);

void push_json(lua_State* vm, const schema::json::value& value);
/// Puts the items of an object or array into the table on top of the stack, and replaces its metatable.
void fill_table(lua_State* vm, const schema::json::value& value);
void push_null(lua_State* vm);
/// Whether the value is nil or troupe.null.
bool is_null(lua_State* vm, int index);

/// Raises an error for a value that JSON cannot hold, with a path that starts at `name`.
std::string json_at(lua_State* vm, int index, std::string_view name);
/// For a log or an error: a table as JSON, as far as it can be, and any other value as by tostring().
std::string description_at(lua_State* vm, int index, std::size_t max_bytes);

/// The string keys of a table: the decoded ones in their order, and then the others sorted.
std::vector<std::string_view> field_names(lua_State* vm, int index);

} // namespace troupe::builtin::lua
