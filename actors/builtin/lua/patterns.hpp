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
  /// Frees what it has kept of the texts of a call.
  void end_call(lua_State* vm);

private:
  class search;
  class converted_text;
  struct compiled_pattern {
    std::shared_ptr<const RE2> regex;
    std::size_t steps_per_byte = 0; ///< of a search, at worst
  };

  compiled_pattern compile(lua_State* vm, std::string_view pattern);
  /// Null if the text is UTF-8.
  std::shared_ptr<const converted_text> convert(lua_State* vm, int index);
  int find(lua_State* vm);
  int match(lua_State* vm);
  int gmatch(lua_State* vm);
  int next_match(lua_State* vm);
  int gsub(lua_State* vm);

  syntax syntax_;
  std::map<std::string, compiled_pattern, std::less<>> compiled_;
  std::int64_t compiled_bytes_ = 0; ///< that they may take
  const char* long_text_ = nullptr; ///< the last one that convert() has got; the registry keeps it alive
  std::shared_ptr<const converted_text> converted_;
};

} // namespace troupe::builtin::lua
