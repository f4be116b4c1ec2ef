// A Lua state with limits on memory and time, which reaches nothing outside itself and keeps nothing between calls.
//
// Lua is compiled as C++, so its errors are exceptions and run destructors.
#pragma once

#include "actors/builtin/lua/long_decimals.hpp"

#include <troupe_lua.h>

#include <chrono>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::builtin::lua {

struct script_limits {
  std::size_t memory_bytes = 32 << 20;
  std::chrono::milliseconds cpu_time{1'000}; ///< of one call
};

/// What errors call the script itself, as opposed to its modules.
constexpr auto main_file = "script";

struct script_failure {
  unsigned line = 0; ///< 0: unknown
  std::string message{};
  std::exception_ptr cause{}; ///< if a C++ exception or the time limit has ended the call
  std::string file = main_file;

  std::string to_string() const;
};

/// For one thread at a time.
class sandbox {
public:
  using action = std::function<void(lua_State*)>;

  /// `seed` is for math.random().
  explicit sandbox(script_limits limits, std::uint64_t seed = 0);
  sandbox(const sandbox&) = delete;

  static sandbox& of(lua_State* vm) { return **static_cast<sandbox**>(lua_getextraspace(vm)); }

  /// Runs `add_libraries` and the script's top level. All that they have defined is read-only afterwards.
  std::optional<script_failure> load(std::string_view script, const action& add_libraries);
  /// Runs `body` under the limits, on an empty stack. The sandbox stays usable after a failure.
  std::optional<script_failure> run(const action& body);

  const script_limits& limits() const { return limits_; }
  /// Of the current call.
  long_decimals& decimals() { return decimals_; }
  /// Ends the call if its time is over. A loop in C++ must call this, because Lua's hook does not run there.
  void check_time(lua_State* vm);
  /// Ends the call with an error that pcall() does not catch.
  [[noreturn]] void abort_call(lua_State* vm, std::exception_ptr cause, std::string_view message);

  /// gsub() calls this with its two results on top of the stack.
  void note_gsub_results(lua_State* vm);
  /// For a function with optional arguments after `required` ones. Lua passes both results of a gsub() that is the last
  /// argument, so this removes its count.
  void ignore_gsub_count(lua_State* vm, int required) const;

private:
  static int enter(lua_State* vm);
  static void* allocate(void* self, void* block, std::size_t old_bytes, std::size_t new_bytes);
  static int protected_call(lua_State* vm);
  void describe_error_value();
  script_failure describe_failure(int status) const;
  void replace_thread();

  script_limits limits_;
  std::uint64_t seed_;
  std::size_t used_bytes_ = 0;
  std::size_t live_bytes_ = 0; ///< after the last full collection
  const action* running_ = nullptr;
  std::chrono::nanoseconds checked_at_{};
  std::optional<std::chrono::nanoseconds> cpu_deadline_;
  std::exception_ptr abort_cause_;
  long_decimals decimals_;
  std::pair<const void*, lua_Integer> gsub_results_{}; ///< the latest of this call
  std::unique_ptr<lua_State, void (*)(lua_State*)> main_;
  lua_State* thread_ = nullptr; ///< calls run in a coroutine, whose stack still shows the line after any error
};

/// Raises a Lua error.
[[noreturn]] void raise_error(lua_State* vm, std::string_view message);

/// Pushes the text as a function, or raises its syntax error.
void push_compiled(lua_State* vm, std::string_view text, const std::string& file);

inline void push_text(lua_State* vm, std::string_view text) { lua_pushlstring(vm, text.data(), text.size()); }

/// Raises an error unless the value is a string or a number. The view is valid as long as the value.
inline std::string_view text_at(lua_State* vm, int index) {
  std::size_t size = 0;
  const auto* data = luaL_checklstring(vm, index, &size);
  return {data, size};
}

/// The JSON text of troupe.null or of a long number, which are the only userdata.
inline std::string_view literal_at(lua_State* vm, int index) {
  return {static_cast<const char*>(lua_touserdata(vm, index)), static_cast<std::size_t>(lua_rawlen(vm, index))};
}

/// Lua would swallow a C++ exception, so each function that it calls needs this wrapper.
template <lua_CFunction Function>
int guarded(lua_State* vm) {
  try {
    return Function(vm);
  } catch (const std::exception& thrown) {
    sandbox::of(vm).abort_call(vm, std::current_exception(), thrown.what());
  }
}

template <auto Method, class Owner>
int call_method(lua_State* vm) {
  return (static_cast<Owner*>(lua_touserdata(vm, lua_upvalueindex(1)))->*Method)(vm);
}

/// These add a function to the table on top of the stack.
template <lua_CFunction Function>
void add_function(lua_State* vm, const char* name) {
  lua_pushcfunction(vm, guarded<Function>);
  lua_setfield(vm, -2, name);
}
template <auto Method, class Owner>
void add_method(lua_State* vm, const char* name, Owner* owner) {
  lua_pushlightuserdata(vm, owner);
  lua_pushcclosure(vm, guarded<call_method<Method, Owner>>, 1);
  lua_setfield(vm, -2, name);
}

} // namespace troupe::builtin::lua
