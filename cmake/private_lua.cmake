# Copies Debian's static Lua and puts troupe_ before each of its symbols, so that a program can link Troupe beside its own
# Lua of any version. Sets TROUPE_LUA to the library, and generates <troupe_lua.h>, which declares Lua's API with these names.
find_library(TROUPE_LUA_ARCHIVE liblua5.4-c++.a REQUIRED)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${TROUPE_LUA_ARCHIVE})
execute_process(COMMAND ${CMAKE_NM} --extern-only --defined-only ${TROUPE_LUA_ARCHIVE}
  OUTPUT_VARIABLE symbols COMMAND_ERROR_IS_FATAL ANY)
string(REGEX MATCHALL " [BDRT] [A-Za-z0-9_]+" symbols "${symbols}")
list(SORT symbols)
list(TRANSFORM symbols REPLACE " . (.+)" "\\1 troupe_\\1\n")
string(CONCAT renames ${symbols})
file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/lua_symbols.txt CONTENT "${renames}")

set(archive ${PROJECT_BINARY_DIR}/libtroupe_lua.a)
execute_process(COMMAND ${CMAKE_OBJCOPY} -D --redefine-syms=${PROJECT_BINARY_DIR}/lua_symbols.txt ${TROUPE_LUA_ARCHIVE} ${archive}.new
  COMMAND_ERROR_IS_FATAL ANY)
file(COPY_FILE ${archive}.new ${archive} ONLY_IF_DIFFERENT)
install(FILES ${archive} DESTINATION ${CMAKE_INSTALL_LIBDIR})
set(installed ${CMAKE_INSTALL_LIBDIR}/libtroupe_lua.a)
if(NOT IS_ABSOLUTE ${installed})
  string(PREPEND installed "$<INSTALL_PREFIX>/")
endif()
set(TROUPE_LUA $<BUILD_INTERFACE:${archive}> $<INSTALL_INTERFACE:${installed}>)

list(FILTER symbols INCLUDE REGEX "^lua")
list(TRANSFORM symbols PREPEND "#define ")
string(CONCAT header "#pragma once\n" ${symbols} "#include <lua5.4/lua.hpp>\n")
file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/generated/troupe_lua.h CONTENT "${header}")
