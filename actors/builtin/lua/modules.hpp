// require(), for the files that several scripts share.
#pragma once

#include "actors/builtin/lua/sandbox.hpp"
#include <troupe/error.hpp>

namespace troupe::builtin::lua {

/// Returns the text of a module with a name such as "lib.money".
using module_source = std::function<result<std::string>(const std::string& name)>;

/// "lib/money.lua" for "lib.money". Errors have it before their line.
std::string module_file(std::string name);

/// `source` must outlive the loading of the script.
void add_require(lua_State* vm, module_source& source);

} // namespace troupe::builtin::lua
