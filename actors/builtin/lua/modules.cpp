#include "actors/builtin/lua/modules.hpp"

#include <algorithm>

#include <re2/re2.h>

namespace troupe::builtin::lua {

namespace {

/// Lua would shorten a longer file name in errors.
constexpr std::size_t module_name_max_bytes = LUA_IDSIZE - sizeof ".lua";

/// Its upvalues are the source and the table of loaded modules, which becomes read-only with the script's own tables.
int require_module(lua_State* vm) {
  constexpr int loaded = lua_upvalueindex(2);
  const std::string written{text_at(vm, 1)};
  lua_settop(vm, 1);
  if (lua_getfield(vm, loaded, written.c_str()) != LUA_TNIL) {
    if (!lua_toboolean(vm, -1))
      raise_error(vm, "module '" + written + "' requires itself, or has failed before");
    return 1;
  }
  if (lua_getmetatable(vm, loaded) != 0)
    raise_error(vm, "call require() at the top level of the script, outside its functions");
  if (written.size() > module_name_max_bytes || !RE2::FullMatch(written, R"([\w-]+([./][\w-]+)*)"))
    raise_error(vm, "a module's name has up to " + std::to_string(module_name_max_bytes)
                        + " letters, digits, '_' and '-', with '.' after a folder: \"lib.money\" is lib/money.lua");
  auto name = written;
  std::ranges::replace(name, '/', '.');
  const auto text = (*static_cast<module_source*>(lua_touserdata(vm, lua_upvalueindex(1))))(name);
  if (!text)
    raise_error(vm, "cannot require '" + written + "': " + text.error().detail);
  lua_pushboolean(vm, false);
  lua_setfield(vm, loaded, written.c_str());
  push_compiled(vm, *text, module_file(name));
  lua_pushvalue(vm, 1);
  lua_call(vm, 1, 1);
  if (!lua_toboolean(vm, -1))
    lua_pushboolean(vm, true);
  lua_pushvalue(vm, -1);
  lua_setfield(vm, loaded, written.c_str());
  return 1;
}

} // namespace

std::string module_file(std::string name) {
  std::ranges::replace(name, '.', '/');
  return name + ".lua";
}

void add_require(lua_State* vm, module_source& source) {
  lua_pushlightuserdata(vm, &source);
  lua_getfield(vm, LUA_REGISTRYINDEX, LUA_LOADED_TABLE);
  lua_pushcclosure(vm, guarded<require_module>, 2);
  lua_setglobal(vm, "require");
}

} // namespace troupe::builtin::lua
