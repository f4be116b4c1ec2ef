// The text of a script, which is checked but not run. Each finding names one of its lines.
#include "actors/builtin/lua/script_check.hpp"
#include <troupe/check.hpp>

#include <algorithm>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace troupe::builtin::lua;
  const std::string text{reinterpret_cast<const char*>(data), size};
  const auto lines = 1 + std::ranges::count(text, '\n') + std::ranges::count(text, '\r');
  sandbox box{script_limits{}};
  CHECK(!box.load("troupe = {send = pcall, regex = {}}", [](lua_State*) {}));
  box.run([&](lua_State* vm) {
    for (const auto& found : check_source(vm, text, [](std::string_view, const std::string& topic) { return topic; }))
      CHECK(found.line >= 1 && found.line <= lines && !found.message.empty());
  });
  return 0;
}
