// Expressions find the suspects in the text. Lua's compiler then says which of them are globals, so that comments,
// strings and local variables need no second parser.
#include "actors/builtin/lua/script_check.hpp"

#include "actors/builtin/lua/json_tables.hpp"
#include "actors/builtin/lua/read_only.hpp"
#include "config/text/mistake.hpp"

#include <array>

#include <re2/re2.h>

namespace troupe::builtin::lua {

namespace {

class source_checker {
public:
  source_checker(lua_State* vm, const std::string& text, const argument_check& check_argument)
      : vm_(vm), text_(text), check_argument_(check_argument), code_(compile_with(0, "")) {}

  std::vector<script_finding> run() {
    static const RE2 name{R"(\b([A-Za-z_]\w*))"};
    re2::StringPiece found;
    for (re2::StringPiece rest{text_}; RE2::FindAndConsume(&rest, name, &found); lua_settop(vm_, 0)) {
      at_ = static_cast<std::size_t>(found.data() - text_.data());
      const auto before = std::string_view{text_}.substr(0, at_);
      const std::string word{found.data(), found.size()};
      // Each suspect costs a compilation. The code has each global as a string constant, after a byte with its size.
      if ((!before.ends_with('.') || before.ends_with(".."))
          && code_.find(static_cast<char>(0x81 + word.size()) + word) != std::string::npos)
        check_name(word, rest);
    }
    return found_;
  }

private:
  /// Empty after a syntax error, which is then on top of the stack.
  std::string compile_with(std::size_t at, const std::string& inserted) const {
    const auto text = std::string{text_}.insert(at, inserted);
    const lua_Writer append = [](lua_State*, const void* data, std::size_t size, void* to) {
      static_cast<std::string*>(to)->append(static_cast<const char*>(data), size);
      return 0;
    };
    std::string code;
    if (luaL_loadbufferx(vm_, text.data(), text.size(), "=", "t") == LUA_OK)
      lua_dump(vm_, append, &code, 1);
    return code;
  }

  /// A global compiles to the same as a field of _ENV. In a comment, anything does.
  bool is_global() const { return compile_with(at_, "_ENV.") == code_ && compile_with(at_, "_ENV._") != code_; }

  void note(const std::string& message) {
    const auto line = 1 + std::ranges::count(std::string_view{text_}.substr(0, at_), '\n');
    found_.push_back({{static_cast<unsigned>(line), message}});
  }

  /// Follows the fields in `rest`, as far as they are known.
  void check_name(std::string path, re2::StringPiece rest) {
    static const RE2 field{R"(\s*\.\s*([A-Za-z_]\w*))"};
    static const RE2 call{R"(\s*[("'{])"};
    static const RE2 literals{R"(\s*\(\s*(?:[^,()]*\band\s*["']([^"'\\]+)["']\s*or\s*)?["']([^"'\\]+)["']\s*,)"};
    lua_pushglobaltable(vm_);
    for (auto key = path;; path += '.' + key) {
      const auto table = lua_gettop(vm_);
      luaL_checkstack(vm_, LUA_MINSTACK, nullptr);
      push_contents(vm_, table);
      push_text(vm_, key);
      if (lua_rawget(vm_, -2) == LUA_TNIL && (lua_getmetatable(vm_, -2) != 0 || RE2::Consume(&rest, call))) {
        if (!is_global())
          return;
        const std::string meant{config::nearest(key, field_names(vm_, table))};
        return note("'" + path + "' is not defined" + (meant.empty() ? "" : "; did you mean '" + meant + "'?"));
      }
      if (!lua_istable(vm_, -1) || !RE2::Consume(&rest, field, &key))
        break;
    }
    if (path == "handle" || path == "expired")
      check_state(rest);
    if (std::array<std::string, 2> arguments; check_argument_ && path.starts_with("troupe.")
                                              && RE2::Consume(&rest, literals, arguments.data(), &arguments[1]))
      for (const auto& argument : arguments)
        if (const auto why = argument.empty() ? "" : check_argument_(path.substr(path.find('.') + 1), argument);
            !why.empty() && is_global())
          note(why);
  }

  /// As reject_assignment_to_state(), for `handle = function(record, state)`. Release 0.7.0 ran that form, so only a
  /// new table counts as a loss, and not if the script tests for a state that is nil.
  void check_state(re2::StringPiece rest) {
    std::string state;
    unsigned line = 0;
    if (!RE2::Consume(&rest, R"(\s*=\s*function\s*\(\s*\w+\s*,\s*(\w+)\s*\))", &state) || !is_global()
        || !compile_with(text_.size() - rest.size(), " local " + state + " <const> = " + state + ';').empty()
        || !RE2::PartialMatch(std::string{text_at(vm_, -1)}, R"(^:(\d+):)", &line))
      return;
    const auto is_lost =
        RE2::PartialMatch(rest, R"([\s;])" + state + R"(\s*=\s*\{)")
        && !RE2::PartialMatch(rest, R"((not\s+|type\W+))" + state + R"([\s)]|\b)" + state + R"(\s*==)");
    found_.push_back({{line, "cannot replace '" + state + "'" + replaced_state_hint}, is_lost});
  }

  lua_State* vm_;
  const std::string& text_;
  const argument_check& check_argument_;
  std::string code_;
  std::size_t at_ = 0; ///< of the current name
  std::vector<script_finding> found_;
};

} // namespace

std::vector<script_finding> check_source(lua_State* vm, const std::string& text, const argument_check& check_argument) {
  return source_checker{vm, text, check_argument}.run();
}

} // namespace troupe::builtin::lua
