#include "actors/builtin/lua/key_order.hpp"

#include "actors/builtin/lua/read_only.hpp"
#include "actors/builtin/lua/sandbox.hpp"

#include <algorithm>
#include <tuple>
#include <vector>

namespace troupe::builtin::lua {

namespace {

bool is_key_before(lua_State* vm, int left, int right) {
  const auto type = lua_type(vm, left);
  if (type == lua_type(vm, right) && (type == LUA_TSTRING || type == LUA_TNUMBER))
    return lua_compare(vm, left, right, LUA_OPLT) != 0;
  auto rank = [vm](int index) {
    const auto literal = lua_type(vm, index) == LUA_TUSERDATA ? literal_at(vm, index) : std::string_view{};
    return std::tuple{lua_type(vm, index), lua_toboolean(vm, index), literal.size(), literal, lua_topointer(vm, index)};
  };
  return rank(left) < rank(right);
}

int next_by_key(lua_State* vm) {
  enum stack_slot : int { previous = 2, contents, least };
  luaL_checktype(vm, 1, LUA_TTABLE);
  sandbox::of(vm).check_time(vm);
  lua_settop(vm, previous);
  push_contents(vm, 1);
  lua_pushnil(vm);
  for (lua_pushnil(vm); lua_next(vm, contents) != 0; lua_pop(vm, 1))
    if (is_key_before(vm, previous, -2) && (lua_isnil(vm, least) || is_key_before(vm, -2, least)))
      lua_copy(vm, -2, least);
  lua_pushvalue(vm, least);
  return lua_rawget(vm, contents) == LUA_TNIL ? 1 : 2;
}

} // namespace

void append_other_keys(lua_State* vm, int index) {
  const auto list = lua_gettop(vm);
  const auto unsorted = list + 1;
  index = lua_absindex(vm, index);
  lua_newtable(vm);
  std::vector<lua_Integer> order;
  for (lua_pushnil(vm); lua_next(vm, index) != 0; lua_pop(vm, 1))
    if (lua_type(vm, -2) != LUA_TSTRING && !lua_isinteger(vm, -2)) {
      lua_pushvalue(vm, -2);
      lua_rawseti(vm, unsorted, order.emplace_back(std::ssize(order) + 1));
    }
  std::ranges::sort(order, [&](lua_Integer left, lua_Integer right) {
    lua_rawgeti(vm, unsorted, left);
    lua_rawgeti(vm, unsorted, right);
    const auto is_before = is_key_before(vm, -2, -1);
    lua_pop(vm, 2);
    return is_before;
  });
  auto count = static_cast<lua_Integer>(lua_rawlen(vm, list));
  for (const auto at : order) {
    lua_rawgeti(vm, unsorted, at);
    lua_rawseti(vm, list, ++count);
  }
  lua_pop(vm, 1);
}

void make_next_repeatable(lua_State* vm) { lua_register(vm, "next", next_by_key); }

} // namespace troupe::builtin::lua
