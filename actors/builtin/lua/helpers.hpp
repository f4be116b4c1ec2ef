// The functions of a script that need no actor: JSON, patterns, times and hashes.
#pragma once

#include "actors/builtin/lua/patterns.hpp"
#include "actors/builtin/time_parser.hpp"

namespace troupe::builtin::lua {

class helper_functions {
public:
  /// Adds them to the table on top of the stack, and to `string`. This object must outlive their calls.
  void add_to_table(lua_State* vm);
  /// It supplies the year or date that a parsed time lacks.
  void set_reference_time(std::int64_t time_ms) { reference_ms_ = time_ms; }
  void end_call(lua_State* vm) { regexes_.end_call(vm); }

private:
  const time_parser& parser_for(lua_State* vm, std::string_view format, std::string_view zone);
  int parse_time(lua_State* vm);
  int format_time(lua_State* vm);

  pattern_functions patterns_{pattern_functions::syntax::lua};
  pattern_functions regexes_{pattern_functions::syntax::re2};
  std::map<std::pair<std::string, std::string>, time_parser> time_parsers_;
  std::int64_t reference_ms_ = 0;
};

} // namespace troupe::builtin::lua
