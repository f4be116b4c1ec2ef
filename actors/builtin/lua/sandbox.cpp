#include "actors/builtin/lua/sandbox.hpp"

#include "actors/builtin/lua/json_tables.hpp"
#include "actors/builtin/lua/read_only.hpp"
#include <troupe/check.hpp>

#include <cstdlib>
#include <cstring>
#include <ctime>
#include <stdexcept>
#include <utility>

#include <re2/re2.h>

namespace troupe::builtin::lua {

namespace {

constexpr int instructions_per_check = 100;
constexpr std::size_t error_max_bytes = 1'000;
/// Lua collects only while it runs, so the garbage of a large record would stay until further records arrive.
constexpr std::size_t garbage_max_bytes = 512 << 10;

std::chrono::nanoseconds read_clock(clockid_t clock) {
  timespec now{};
  ::clock_gettime(clock, &now);
  return std::chrono::seconds{now.tv_sec} + std::chrono::nanoseconds{now.tv_nsec};
}

int compare_in_time(lua_State* vm) {
  sandbox::of(vm).check_time(vm);
  lua_pushboolean(vm, lua_compare(vm, 1, 2, LUA_OPLT));
  return 1;
}

lua_Number steps_of_rep(lua_State* vm) { return luaL_checknumber(vm, 2); }
lua_Number steps_of_move(lua_State* vm) { return luaL_checknumber(vm, 3) - luaL_checknumber(vm, 2); }
lua_Number steps_of_shift(lua_State* vm) { return static_cast<lua_Number>(lua_rawlen(vm, 1)); }

lua_Number steps_of_sort(lua_State* vm) {
  if (lua_isnoneornil(vm, 2)) {
    lua_settop(vm, 1);
    lua_pushcfunction(vm, compare_in_time);
  }
  return steps_of_shift(vm);
}

template <auto Steps>
int call_bounded(lua_State* vm) {
  auto& box = sandbox::of(vm);
  box.check_time(vm);
  if (Steps(vm) > static_cast<lua_Number>(box.limits().memory_bytes))
    raise_error(vm, "the string or table would be larger than options.memory_limit");
  return lua_tocfunction(vm, lua_upvalueindex(1))(vm);
}

/// For a function of Lua's library that can loop for long without allocating or running an instruction.
template <auto Steps>
void bound_function(lua_State* vm, const char* library, const char* name) {
  lua_getglobal(vm, library);
  lua_getfield(vm, -1, name);
  lua_pushcclosure(vm, call_bounded<Steps>, 1);
  lua_setfield(vm, -2, name);
  lua_pop(vm, 1);
}

void open_library(lua_State* vm, const char* name, lua_CFunction open, std::initializer_list<const char*> removed) {
  luaL_requiref(vm, name, open, 1);
  for (const auto* function : removed) {
    lua_pushnil(vm);
    lua_setfield(vm, -2, function);
  }
  lua_pop(vm, 1);
}

/// Lua's own seed is the time in seconds and an address, which a restarted instance may well have again.
void seed_random(lua_State* vm, std::uint64_t seed) {
  lua_getglobal(vm, "math");
  lua_getfield(vm, -1, "randomseed");
  lua_pushinteger(vm, static_cast<lua_Integer>(seed));
  lua_call(vm, 1, 0);
  lua_pushnil(vm);
  lua_setfield(vm, -2, "randomseed");
  lua_pop(vm, 1);
}

int describe_value(lua_State* vm) {
  push_text(vm, description_at(vm, 1, error_max_bytes));
  return 1;
}

void open_safe_libraries(lua_State* vm) {
  open_library(vm, LUA_GNAME, luaopen_base,
               {"collectgarbage", "dofile", "getmetatable", "load", "loadfile", "print", "rawget", "rawlen", "rawset",
                "setmetatable", "warn", "xpcall"});
  open_library(vm, "string", luaopen_string, {"dump", "find", "gmatch", "gsub", "match"}); // see patterns.hpp
  open_library(vm, "math", luaopen_math, {});
  open_library(vm, "table", luaopen_table, {});
  open_library(vm, "utf8", luaopen_utf8, {});
  bound_function<steps_of_rep>(vm, "string", "rep");
  bound_function<steps_of_move>(vm, "table", "move");
  bound_function<steps_of_shift>(vm, "table", "insert");
  bound_function<steps_of_shift>(vm, "table", "remove");
  bound_function<steps_of_sort>(vm, "table", "sort");
  lua_getglobal(vm, "string");
  reject_missing_fields(vm, "a string has no field '%s'; only a valid JSON object or array becomes a table");
  lua_pushglobaltable(vm);
  reject_missing_fields(vm, "'%s' is not defined");
  lua_pop(vm, 2);
}

} // namespace

std::string script_failure::to_string() const {
  return file + ':' + (line > 0 ? std::to_string(line) + ": " : " ") + message;
}

void raise_error(lua_State* vm, std::string_view message) {
  push_text(vm, message);
  lua_error(vm);
  std::abort(); // lua_error() does not return
}

void push_compiled(lua_State* vm, std::string_view text, const std::string& file) {
  if (luaL_loadbufferx(vm, text.data(), text.size(), ('=' + file).c_str(), "t") != LUA_OK)
    lua_error(vm);
}

sandbox::sandbox(script_limits limits, std::uint64_t seed)
    : limits_(limits), seed_(seed), main_(lua_newstate(allocate, this), lua_close) {
  CHECK(main_ != nullptr, "the memory limit applies only during a call");
  *static_cast<sandbox**>(lua_getextraspace(main_.get())) = this;
  replace_thread();
}

void sandbox::replace_thread() {
  lua_settop(main_.get(), 0);
  thread_ = lua_newthread(main_.get());
  const lua_Hook hook = [](lua_State* vm, lua_Debug*) { of(vm).check_time(vm); };
  lua_sethook(thread_, hook, LUA_MASKCOUNT, instructions_per_check);
}

void* sandbox::allocate(void* self, void* block, std::size_t old_bytes, std::size_t new_bytes) {
  auto& box = *static_cast<sandbox*>(self);
  const auto total_bytes = box.used_bytes_ - (block != nullptr ? old_bytes : 0) + new_bytes;
  // If an object is refused, Lua collects its garbage and tries again. A string buffer does not, so other blocks may
  // exceed the limit until the next object. For a new object, `old_bytes` is its type.
  const auto limit_bytes = box.limits_.memory_bytes * (block == nullptr && old_bytes != 0 ? 1 : 2);
  if (box.running_ != nullptr && total_bytes > std::max(box.used_bytes_, limit_bytes))
    return nullptr;
  void* resized = nullptr;
  if (new_bytes == 0)
    std::free(block);
  else if (resized = std::realloc(block, new_bytes); resized == nullptr)
    return nullptr;
  box.used_bytes_ = total_bytes;
  return resized;
}

void sandbox::check_time(lua_State* vm) {
  if (used_bytes_ > limits_.memory_bytes) { // see allocate()
    lua_newtable(vm);
    lua_pop(vm, 1);
  }
  // Reading the CPU time is a system call, so it is done only once per tick of the coarse clock.
  if (const auto now = read_clock(CLOCK_MONOTONIC_COARSE); std::exchange(checked_at_, now) == now)
    return;
  const auto used = read_clock(CLOCK_THREAD_CPUTIME_ID);
  cpu_deadline_ = cpu_deadline_.value_or(used + limits_.cpu_time);
  if (used <= *cpu_deadline_)
    return;
  const std::length_error cause{"the call took more than " + std::to_string(limits_.cpu_time.count())
                                + " ms of CPU time; look for an endless loop, or raise options.time_limit"};
  abort_call(vm, std::make_exception_ptr(cause), cause.what());
}

void sandbox::abort_call(lua_State* vm, std::exception_ptr cause, std::string_view message) {
  abort_cause_ = std::move(cause);
  raise_error(vm, message);
}

void sandbox::note_gsub_results(lua_State* vm) { gsub_results_ = {lua_topointer(vm, -2), lua_tointeger(vm, -1)}; }

void sandbox::ignore_gsub_count(lua_State* vm, int required) const {
  if (lua_gettop(vm) > required && lua_isinteger(vm, -1) && lua_type(vm, -2) == LUA_TSTRING
      && gsub_results_ == std::pair{lua_topointer(vm, -2), lua_tointeger(vm, -1)})
    lua_pop(vm, 1);
}

int sandbox::protected_call(lua_State* vm) {
  luaL_checkany(vm, 1);
  const auto status = lua_pcall(vm, lua_gettop(vm) - 1, LUA_MULTRET, 0);
  if (status == LUA_ERRMEM || of(vm).abort_cause_)
    return lua_error(vm);
  luaL_checkstack(vm, 1, nullptr);
  lua_pushboolean(vm, status == LUA_OK);
  lua_insert(vm, 1);
  return lua_gettop(vm);
}

std::optional<script_failure> sandbox::load(std::string_view script, const action& add_libraries) {
  return run([&](lua_State* vm) {
    open_safe_libraries(vm);
    seed_random(vm, seed_);
    lua_register(vm, "pcall", protected_call);
    add_libraries(vm);
    push_compiled(vm, script, main_file);
    lua_call(vm, 0, 0);
    make_globals_read_only(vm);
  });
}

int sandbox::enter(lua_State* vm) {
  (*of(vm).running_)(vm);
  return 0;
}

std::optional<script_failure> sandbox::run(const action& body) {
  checked_at_ = read_clock(CLOCK_MONOTONIC_COARSE);
  cpu_deadline_.reset();
  abort_cause_ = nullptr;
  gsub_results_ = {};
  decimals_.clear();
  lua_pushcfunction(thread_, guarded<enter>);
  int results = 0;
  running_ = &body;
  const auto status = lua_resume(thread_, nullptr, 0, &results);
  if (status != LUA_OK && lua_type(thread_, -1) != LUA_TSTRING && !lua_isnil(thread_, -1))
    describe_error_value();
  running_ = nullptr;
  std::optional<script_failure> failure;
  if (const auto* changed = restore_top_level_variables(main_.get()))
    failure = script_failure{0, "cannot change the top-level variable '" + std::string{changed} + "'" + read_only_hint};
  if (status != LUA_OK) {
    failure = describe_failure(status);
    replace_thread();
  }
  if (status == LUA_ERRMEM || used_bytes_ > std::min(limits_.memory_bytes / 2, 2 * live_bytes_ + garbage_max_bytes)) {
    lua_gc(main_.get(), LUA_GCCOLLECT);
    live_bytes_ = used_bytes_;
  }
  return failure;
}

/// Replaces it by a string, even if that fails. The coroutine can no longer run a function.
void sandbox::describe_error_value() {
  lua_pushcfunction(main_.get(), guarded<describe_value>);
  lua_xmove(thread_, main_.get(), 1);
  lua_pcall(main_.get(), 1, 1, 0);
  lua_xmove(main_.get(), thread_, 1);
}

script_failure sandbox::describe_failure(int status) const {
  script_failure failure{0, "error() was called without a message", abort_cause_};
  lua_Debug frame{};
  for (int level = 0; failure.line == 0 && lua_getstack(thread_, level, &frame) != 0; ++level)
    if (lua_getinfo(thread_, "Sl", &frame) != 0 && frame.currentline > 0) {
      failure.line = static_cast<unsigned>(frame.currentline);
      failure.file = frame.short_src;
    }
  if (status == LUA_ERRMEM) {
    failure.message = "the script needs more than " + std::to_string(limits_.memory_bytes >> 20)
                      + " MiB of memory; look for an endless loop or recursion, or raise options.memory_limit";
  } else if (lua_type(thread_, -1) == LUA_TSTRING) {
    static const RE2 position{R"((script|[\w/-]+\.lua):(\d{1,9}): )"};
    const auto text = text_at(thread_, -1).substr(0, error_max_bytes);
    re2::StringPiece rest{text.data(), text.size()};
    RE2::Consume(&rest, position, &failure.file, &failure.line);
    failure.message.assign(rest.data(), rest.size());
  }
  return failure;
}

} // namespace troupe::builtin::lua
