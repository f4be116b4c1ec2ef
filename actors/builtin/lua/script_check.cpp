// Expressions find the suspects in the text. Lua's compiler then says which of them are globals, so that comments,
// strings and local variables need no second parser.
#include "actors/builtin/lua/script_check.hpp"

#include "actors/builtin/lua/json_tables.hpp"
#include "actors/builtin/lua/read_only.hpp"
#include "config/text/mistake.hpp"

#include <algorithm>
#include <array>
#include <map>

#include <re2/re2.h>

namespace troupe::builtin::lua {

namespace {

/// Finds the calls that run without an error, but seldom do what was meant. `rest` is the text after the name.
std::string misuse_of(const std::string& function, re2::StringPiece rest) {
  static const std::string argument = R"((?:[^(),]|\((?:[^()]|\([^()]*\))*\))+)";
  static const RE2 has_optional_arguments{R"(troupe\.(sha256|parse_time|format_time|tell|tell_sender))"};
  static const RE2 ends_with_assert{R"(\s*\((?:)" + argument + R"(,)*\s*assert\s*\()" + argument + ',' + argument
                                    + R"(\)\s*\))"};
  static const RE2 value_as_record{R"(\s*\()" + argument + R"(,\s*\w+\.value\s*\))"};
  if (RE2::FullMatch(function, has_optional_arguments) && RE2::Consume(&rest, ends_with_assert))
    return "the message of assert() becomes a further argument of " + function + "; write (assert(...))";
  if (function == "troupe.send" && RE2::Consume(&rest, value_as_record))
    return "send() takes this value for a whole record; write send(topic, key, value)";
  return {};
}

class source_checker {
public:
  source_checker(lua_State* vm, const std::string& text, const argument_check& check_argument)
      : vm_(vm), text_(text), check_argument_(check_argument), code_(compile_with(0, "")) {}

  std::vector<script_failure> run() {
    static const RE2 name{R"(\b([A-Za-z_]\w*))"};
    re2::StringPiece found;
    for (re2::StringPiece rest{text_}; RE2::FindAndConsume(&rest, name, &found); lua_settop(vm_, 0)) {
      at_ = static_cast<std::size_t>(found.data() - text_.data());
      const auto before = std::string_view{text_}.substr(0, at_);
      const std::string word{found.data(), found.size()};
      if ((!before.ends_with('.') || before.ends_with("..")) && may_be_global(word))
        check_name(word, rest);
    }
    return found_;
  }

private:
  /// Empty after a syntax error.
  std::string compile_with(std::size_t at, const std::string& inserted) const {
    const auto text = std::string{text_}.insert(at, inserted);
    const lua_Writer append = [](lua_State*, const void* data, std::size_t size, void* to) {
      static_cast<std::string*>(to)->append(static_cast<const char*>(data), size);
      return 0;
    };
    std::string code;
    if (luaL_loadbufferx(vm_, text.data(), text.size(), "=", "t") == LUA_OK)
      lua_dump(vm_, append, &code, 1);
    lua_pop(vm_, 1);
    return code;
  }

  /// Spares most names a compilation for each of their uses. The code has each global as a string constant, after a
  /// byte with its size. A local constant of that name changes the code only if it hides a global.
  bool may_be_global(const std::string& name) {
    const auto [known, is_new] = may_be_global_.try_emplace(name);
    if (is_new)
      known->second = code_.find(static_cast<char>(0x81 + name.size()) + name) != std::string::npos
                      && compile_with(0, "local " + name + " <const> = nil;") != code_;
    return known->second;
  }

  /// A global compiles to the same as a field of _ENV. In a comment, anything does.
  bool is_global() const { return compile_with(at_, "_ENV.") == code_ && compile_with(at_, "_ENV._") != code_; }

  void note(const std::string& message) {
    const auto line = 1 + std::ranges::count(std::string_view{text_}.substr(0, at_), '\n');
    found_.push_back({static_cast<unsigned>(line), message});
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
        const std::string meant{key.size() > 2 ? config::nearest(key, field_names(vm_, table)) : ""};
        return note("'" + path + "' is not defined" + (meant.empty() ? "" : "; did you mean '" + meant + "'?"));
      }
      if (!lua_istable(vm_, -1) || !RE2::Consume(&rest, field, &key))
        break;
    }
    if (const auto why = misuse_of(path, rest); !why.empty() && is_global())
      note(why);
    if (std::array<std::string, 2> arguments; check_argument_ && path.starts_with("troupe.")
                                              && RE2::Consume(&rest, literals, arguments.data(), &arguments[1]))
      for (const auto& argument : arguments)
        if (const auto why = argument.empty() ? "" : check_argument_(path.substr(path.find('.') + 1), argument);
            !why.empty() && is_global())
          note(why);
  }

  lua_State* vm_;
  const std::string& text_;
  const argument_check& check_argument_;
  std::string code_;
  std::map<std::string, bool> may_be_global_;
  std::size_t at_ = 0; ///< of the current name
  std::vector<script_failure> found_;
};

} // namespace

/// Lua's compiler finds it in a copy of the text where the parameter is constant.
std::optional<script_failure> find_assignment_to_state(lua_State* vm, std::string text, const std::string& heading) {
  script_failure found;
  if (RE2::GlobalReplace(&text, heading + R"(\s*\(\s*\w+\s*,\s*(\w+)\s*\))", R"(\0 local \1 <const> = \1;)") == 0
      || luaL_loadbufferx(vm, text.data(), text.size(), "=", "t") != LUA_ERRSYNTAX
      || !RE2::FullMatch(std::string{text_at(vm, -1)}, R"(:(\d+): attempt to assign to const variable ('\w+'))",
                         &found.line, &found.message))
    return std::nullopt;
  found.message =
      "cannot replace " + found.message + ", which always is a table; set its fields, or call troupe.delete()";
  return found;
}

std::vector<script_failure> check_source(lua_State* vm, const std::string& text, const argument_check& check_argument) {
  auto found = source_checker{vm, text, check_argument}.run();
  // Release 0.7.0 ran `handle = function`, so script::load() must not refuse that form.
  if (const auto failure = find_assignment_to_state(
          vm, text, R"((?:function\s+(?:handle|expired)|\b(?:handle|expired)\s*=\s*function))"))
    found.push_back(*failure);
  return found;
}

} // namespace troupe::builtin::lua
