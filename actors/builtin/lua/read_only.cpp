#include "actors/builtin/lua/read_only.hpp"

#include <cmath>
#include <set>

namespace troupe::builtin::lua {

namespace {

/// Its address is the registry's key of a list with a function, an index and a value for each upvalue.
const char upvalues_key = 0;

int reject_read(lua_State* vm) {
  return luaL_error(vm, lua_tostring(vm, lua_upvalueindex(1)), luaL_tolstring(vm, 2, nullptr));
}

int reject_write(lua_State* vm) {
  return luaL_error(vm, "cannot set '%s', because globals and top-level tables are read-only%s",
                    luaL_tolstring(vm, 2, nullptr), read_only_hint);
}

int length_of_contents(lua_State* vm) {
  push_contents(vm, 1);
  lua_len(vm, -1);
  return 1;
}

class read_only_walk {
public:
  explicit read_only_walk(lua_State* vm) : vm_(vm) {}

  void run() {
    lua_settop(vm_, 0);
    lua_newtable(vm_);
    lua_newtable(vm_);
    lua_pushglobaltable(vm_);
    enqueue(current);
    lua_pop(vm_, 1);
    for (lua_Integer next = 1; lua_rawgeti(vm_, queue, next) != LUA_TNIL; ++next) {
      if (lua_istable(vm_, current))
        protect_table();
      else
        note_upvalues();
      lua_settop(vm_, upvalues);
    }
    lua_settop(vm_, upvalues);
    lua_rawsetp(vm_, LUA_REGISTRYINDEX, &upvalues_key);
  }

private:
  enum stack_slot : int { queue = 1, upvalues, current, contents, metatable };

  void append(int list, int index) {
    lua_pushvalue(vm_, index);
    lua_rawseti(vm_, list, list == queue ? ++queued_ : ++noted_);
  }

  void enqueue(int index) {
    if ((lua_istable(vm_, index) || lua_isfunction(vm_, index)) && seen_.insert(lua_topointer(vm_, index)).second)
      append(queue, index);
  }

  void protect_table() {
    lua_newtable(vm_);
    for (lua_pushnil(vm_); lua_next(vm_, current) != 0;) {
      enqueue(-1);
      enqueue(-2);
      lua_pushvalue(vm_, -2);
      lua_insert(vm_, -2);
      lua_rawset(vm_, contents);
      lua_pushvalue(vm_, -1);
      lua_pushnil(vm_);
      lua_rawset(vm_, current);
    }
    if (luaL_getmetafield(vm_, current, "__index") != LUA_TNIL) { // from reject_missing_fields()
      lua_getmetatable(vm_, current);
      lua_setmetatable(vm_, contents);
      lua_pop(vm_, 1);
      lua_newtable(vm_);
    } else if (lua_getmetatable(vm_, current) == 0) {
      lua_newtable(vm_);
    }
    constexpr luaL_Reg methods[] = {{"__newindex", reject_write}, {"__len", length_of_contents}, {}};
    luaL_setfuncs(vm_, methods, 0);
    lua_pushvalue(vm_, contents);
    lua_setfield(vm_, metatable, "__index");
    lua_setmetatable(vm_, current);
  }

  void note_upvalues() {
    for (int index = 1; lua_getupvalue(vm_, current, index) != nullptr; ++index, lua_settop(vm_, current)) {
      enqueue(-1);
      // Of the upvalues of C functions, only the position of an iterator changes.
      if ((lua_iscfunction(vm_, current) && !lua_isinteger(vm_, -1))
          || !seen_.insert(lua_upvalueid(vm_, current, index)).second)
        continue;
      lua_pushinteger(vm_, index);
      for (const int slot : {int{current}, -1, -2})
        append(upvalues, slot);
    }
  }

  lua_State* vm_;
  std::set<const void*> seen_;
  lua_Integer queued_ = 0;
  lua_Integer noted_ = 0;
};

} // namespace

void reject_missing_fields(lua_State* vm, const char* format) {
  lua_newtable(vm);
  lua_pushstring(vm, format);
  lua_pushcclosure(vm, reject_read, 1);
  lua_setfield(vm, -2, "__index");
  lua_setmetatable(vm, -2);
}

void make_globals_read_only(lua_State* vm) { read_only_walk{vm}.run(); }

const char* restore_top_level_variables(lua_State* vm) {
  const char* changed = nullptr;
  const auto is_loaded = lua_rawgetp(vm, LUA_REGISTRYINDEX, &upvalues_key) == LUA_TTABLE;
  const auto list = lua_gettop(vm);
  const auto function = list + 1;
  for (lua_Integer at = 1; is_loaded && lua_rawgeti(vm, list, at) != LUA_TNIL; at += 3, lua_settop(vm, list)) {
    lua_rawgeti(vm, list, at + 1);
    const auto index = static_cast<int>(lua_tointeger(vm, -1));
    lua_getupvalue(vm, function, index);
    lua_rawgeti(vm, list, at + 2);
    if (!lua_rawequal(vm, -1, -2) && !(std::isnan(lua_tonumber(vm, -1)) && std::isnan(lua_tonumber(vm, -2))))
      changed = lua_setupvalue(vm, function, index);
  }
  lua_settop(vm, list - 1);
  return changed;
}

void push_contents(lua_State* vm, int index) {
  index = lua_absindex(vm, index);
  const auto type = luaL_getmetafield(vm, index, "__index");
  if (type == LUA_TFUNCTION)
    lua_pop(vm, luaL_callmeta(vm, index, fill_method) != 0 ? 2 : 1);
  if (type != LUA_TTABLE)
    lua_pushvalue(vm, index);
}

} // namespace troupe::builtin::lua
