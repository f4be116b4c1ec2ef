// find, match, gmatch and gsub on RE2. Lua's own matcher can backtrack for hours, and nothing can interrupt it.
#pragma once

#include "actors/builtin/lua/sandbox.hpp"

#include <map>

#include <re2/re2.h>

namespace troupe::builtin::lua {

class pattern_functions {
public:
  enum class syntax : std::uint8_t { lua, re2 };

  explicit pattern_functions(syntax kind) : syntax_(kind) {}

  /// Adds them to the table on top of the stack. This object must outlive their calls.
  void add_to_table(lua_State* vm);

private:
  class search;

  std::shared_ptr<const RE2> compile(lua_State* vm, std::string_view pattern);
  int find(lua_State* vm);
  int match(lua_State* vm);
  int gmatch(lua_State* vm);
  int next_match(lua_State* vm);
  int gsub(lua_State* vm);

  syntax syntax_;
  std::map<std::string, std::shared_ptr<const RE2>, std::less<>> compiled_;
};

} // namespace troupe::builtin::lua
