#include "actors/builtin/lua/patterns.hpp"

#include "actors/builtin/lua/pattern_syntax.hpp"
#include "runtime/base/text.hpp"
#include "runtime/schema_client/legacy_text.hpp"

#include <algorithm>
#include <cstring>
#include <span>

namespace troupe::builtin::lua {

namespace {

constexpr std::size_t pattern_max_bytes = 8'192;
constexpr std::int64_t cached_patterns_max_bytes = 64 << 20;
/// A pattern that does not fit gets RE2's default, as those of `copy` do.
constexpr std::int64_t usual_pattern_max_bytes = 512 << 10;
constexpr std::size_t long_text_min_bytes = 4'096;
constexpr int captures_max = 32;
/// The size of the text times that of the compiled pattern bounds the time of one search.
constexpr std::size_t search_steps_max = 1 << 28;

/// The offset that the third argument names in the first.
std::size_t start_argument(lua_State* vm) {
  const auto start = luaL_optinteger(vm, 3, 1);
  return static_cast<std::size_t>(std::max<lua_Integer>(start < 0 ? std::ssize(text_at(vm, 1)) + start : start - 1, 0));
}

int push_no_match(lua_State* vm) {
  lua_pushnil(vm);
  return 1;
}

int push_span(lua_State* vm, std::size_t begin, std::size_t end) {
  lua_pushinteger(vm, static_cast<lua_Integer>(begin) + 1);
  lua_pushinteger(vm, static_cast<lua_Integer>(end));
  return 2;
}

std::shared_ptr<const RE2> compile_regex(const std::string& source, RE2::Options options) {
  options.set_log_errors(false);
  auto usual = options;
  usual.set_max_mem(usual_pattern_max_bytes);
  auto regex = std::make_shared<const RE2>(source, usual);
  return regex->error_code() == RE2::ErrorPatternTooLarge ? std::make_shared<const RE2>(source, options) : regex;
}

} // namespace

/// RE2 matches no byte that is not UTF-8. So it searches a copy in which such bytes are read as Windows-1252, and its
/// positions are mapped back.
class pattern_functions::converted_text {
public:
  converted_text(std::string_view original, std::string converted) : text_(std::move(converted)) {
    for (std::size_t at = 0; at < original.size();) {
      const auto size = first_character(std::string_view{text_}.substr(at + added_.size())).value().size_bytes;
      const auto is_kept = first_character(original.substr(at)).has_value();
      at += is_kept ? size : 1;
      added_.insert(added_.end(), is_kept ? 0 : size - 1, static_cast<std::uint32_t>(at));
    }
  }

  bool match(const RE2& regex, std::string_view original, std::size_t start, std::span<re2::StringPiece> groups) const {
    start += static_cast<std::size_t>(std::ranges::upper_bound(added_, start) - added_.begin());
    if (!regex.Match(text_, start, text_.size(), RE2::UNANCHORED, groups.data(), static_cast<int>(groups.size())))
      return false;
    for (auto& group : groups)
      if (group.data() != nullptr) {
        const auto begin = original_offset(group.data());
        group = {original.data() + begin, original_offset(group.data() + group.size()) - begin};
      }
    return true;
  }

private:
  std::size_t original_offset(const char* position) const {
    const auto offset = position - text_.data();
    auto is_before = [&](const std::uint32_t& after) { return after + (&after - added_.data()) < offset; };
    return static_cast<std::size_t>(offset - (std::ranges::partition_point(added_, is_before) - added_.begin()));
  }

  std::string text_;
  /// For each byte that the copy has gained: the original offset after its character.
  std::vector<std::uint32_t> added_;
};

class pattern_functions::search {
public:
  search(pattern_functions& owner, lua_State* vm, int text_index = 1, int pattern_index = 2)
      : vm_(vm), text_(text_at(vm, text_index)), is_lua_(owner.syntax_ == syntax::lua),
        // As in Lua, '^' is an ordinary character for gmatch(), which has its pattern in an upvalue.
        is_anchored_(is_lua_ && pattern_index > 0 && text_at(vm, pattern_index).starts_with('^')),
        pattern_(owner.compile(vm, text_at(vm, pattern_index).substr(is_anchored_ ? 1 : 0))),
        captures_(pattern_.regex->NumberOfCapturingGroups()) {
    if (text_.size() * pattern_.steps_per_byte > search_steps_max)
      raise_error(vm, "the pattern is too complex for a text of " + std::to_string(text_.size()) + " bytes");
    if (!is_lua_ && text_at(vm, pattern_index).find("\\C") == std::string_view::npos) // which matches a single byte
      converted_ = owner.convert(vm, text_index);
  }

  bool find_from(std::size_t start) {
    sandbox::of(vm_).check_time(vm_);
    if (start > text_.size())
      return false;
    if (converted_)
      return converted_->match(*pattern_.regex, text_, start, {groups_, groups_ + captures_ + 1});
    return pattern_.regex->Match(text_, start, text_.size(), is_anchored_ ? RE2::ANCHOR_START : RE2::UNANCHORED,
                                 groups_, captures_ + 1);
  }

  /// Skips an empty match at the end of the previous one.
  bool find_after(std::size_t previous_end) {
    if (is_anchored_ || !find_from(previous_end))
      return false;
    const auto next = is_lua_ ? std::nullopt : first_character(text_.substr(previous_end));
    return end() > previous_end || find_from(previous_end + (next ? next->size_bytes : 1));
  }

  std::size_t begin() const { return static_cast<std::size_t>(groups_[0].data() - text_.data()); }
  std::size_t end() const { return begin() + groups_[0].size(); }
  bool has_captures() const { return captures_ > 0; }

  /// Pushes the whole match if the pattern has no captures.
  int push_captures() const {
    luaL_checkstack(vm_, captures_ + 1, nullptr);
    for (int number = 1; number <= std::max(captures_, 1); ++number)
      push_capture(number);
    return std::max(captures_, 1);
  }

  /// For gsub(), whose third argument is the replacement.
  void add_replacement(luaL_Buffer& out) const {
    if (lua_isstring(vm_, 3))
      return add_template(out, text_at(vm_, 3));
    if (lua_istable(vm_, 3)) {
      push_capture(1);
      lua_gettable(vm_, 3);
    } else {
      lua_pushvalue(vm_, 3);
      lua_call(vm_, push_captures(), 1);
    }
    if (!lua_toboolean(vm_, -1)) {
      lua_pop(vm_, 1);
      push_capture(0);
    }
    if (!lua_isstring(vm_, -1))
      luaL_error(vm_, "a replacement must be a string, not a %s", luaL_typename(vm_, -1));
    luaL_addvalue(&out);
  }

private:
  void push_capture(int number) const {
    const auto& group = groups_[has_captures() ? number : 0];
    if (is_lua_ && group.empty() && pattern_.regex->CapturingGroupNames().contains(number))
      lua_pushinteger(vm_, group.data() - text_.data() + 1);
    else
      lua_pushlstring(vm_, group.data(), group.size());
  }

  void add_template(luaL_Buffer& out, std::string_view text) const {
    for (std::size_t at = 0; at < text.size(); ++at) {
      if (text[at] != '%' || text.substr(++at).starts_with('%')) {
        luaL_addchar(&out, text[at]);
        continue;
      }
      if (at == text.size() || text[at] < '0' || text[at] > '0' + std::clamp(captures_, 1, 9))
        raise_error(vm_, "in a replacement, '%' must be followed by '%' or the number of a capture");
      push_capture(text[at] - '0');
      luaL_addvalue(&out);
    }
  }

  lua_State* vm_;
  std::string_view text_;
  bool is_lua_;
  bool is_anchored_;
  compiled_pattern pattern_; ///< a replacement function may evict it from the cache
  int captures_;
  std::shared_ptr<const converted_text> converted_;
  re2::StringPiece groups_[captures_max + 1];
};

void pattern_functions::add_to_table(lua_State* vm) {
  add_method<&pattern_functions::find>(vm, "find", this);
  add_method<&pattern_functions::match>(vm, "match", this);
  add_method<&pattern_functions::gmatch>(vm, "gmatch", this);
  add_method<&pattern_functions::gsub>(vm, "gsub", this);
}

/// A loop over the matches in a long text must not check all of it in each step.
std::shared_ptr<const pattern_functions::converted_text> pattern_functions::convert(lua_State* vm, int index) {
  const auto text = text_at(vm, index);
  if (text.data() == long_text_)
    return converted_;
  auto copy = schema_client::converted_to_utf8(text);
  auto converted = copy ? std::make_shared<const converted_text>(text, std::move(*copy)) : nullptr;
  if (text.size() >= long_text_min_bytes) {
    lua_pushvalue(vm, index);
    lua_rawsetp(vm, LUA_REGISTRYINDEX, &long_text_);
    long_text_ = text.data();
    converted_ = converted;
  }
  return converted;
}

void pattern_functions::end_call(lua_State* vm) {
  if (std::exchange(long_text_, nullptr) == nullptr)
    return;
  converted_ = nullptr;
  lua_pushnil(vm);
  lua_rawsetp(vm, LUA_REGISTRYINDEX, &long_text_);
}

pattern_functions::compiled_pattern pattern_functions::compile(lua_State* vm, std::string_view pattern) {
  if (const auto found = compiled_.find(pattern); found != compiled_.end())
    return found->second;
  const auto invalid = "invalid pattern '" + std::string{pattern.substr(0, 60)} + "': ";
  if (pattern.size() > pattern_max_bytes)
    raise_error(vm, invalid + "it has more than " + std::to_string(pattern_max_bytes) + " bytes");
  const auto source = syntax_ == syntax::lua ? pattern_to_regex(pattern) : result<std::string>{std::string{pattern}};
  if (!source)
    raise_error(vm, invalid + source.error().detail);
  const auto regex = compile_regex(*source, syntax_ == syntax::lua ? RE2::Latin1 : RE2::DefaultOptions);
  if (!regex->ok())
    raise_error(vm, invalid + regex->error().substr(0, regex->error().find(':')));
  if (regex->NumberOfCapturingGroups() > captures_max)
    raise_error(vm, invalid + "it has more than " + std::to_string(captures_max) + " captures");
  // A class such as \pL has over a thousand instructions in UTF-8, but a search is at only one of them at a time.
  auto steps = regex->ProgramSize();
  if (const auto bytewise = steps > 1'000 ? compile_regex(*source, RE2::Latin1) : regex; bytewise->ok())
    steps = std::min(steps, bytewise->ProgramSize());
  for (compiled_bytes_ += regex->options().max_mem(); compiled_bytes_ > cached_patterns_max_bytes;)
    compiled_bytes_ -= compiled_.extract(compiled_.begin()).mapped().regex->options().max_mem();
  return compiled_[std::string{pattern}] = {regex, static_cast<std::size_t>(steps)};
}

int pattern_functions::find(lua_State* vm) {
  const auto text = text_at(vm, 1);
  const auto wanted = text_at(vm, 2);
  const auto start = start_argument(vm);
  if (start > text.size())
    return push_no_match(vm);
  if (lua_toboolean(vm, 4) || (syntax_ == syntax::lua && wanted.find_first_of("^$*+?.([%-") == wanted.npos)) {
    const auto* found = ::memmem(text.data() + start, text.size() - start, wanted.data(), wanted.size());
    if (found == nullptr)
      return push_no_match(vm);
    const auto begin = static_cast<std::size_t>(static_cast<const char*>(found) - text.data());
    return push_span(vm, begin, begin + wanted.size());
  }
  search found{*this, vm};
  if (!found.find_from(start))
    return push_no_match(vm);
  const auto pushed = push_span(vm, found.begin(), found.end());
  return pushed + (found.has_captures() ? found.push_captures() : 0);
}

int pattern_functions::match(lua_State* vm) {
  search found{*this, vm};
  return found.find_from(start_argument(vm)) ? found.push_captures() : push_no_match(vm);
}

int pattern_functions::gmatch(lua_State* vm) {
  const auto start = start_argument(vm);
  text_at(vm, 1);
  text_at(vm, 2);
  lua_settop(vm, 2);
  lua_pushlightuserdata(vm, this);
  lua_insert(vm, 1);
  lua_pushinteger(vm, static_cast<lua_Integer>(start));
  lua_pushinteger(vm, -1);
  lua_pushcclosure(vm, guarded<call_method<&pattern_functions::next_match, pattern_functions>>, 5);
  return 1;
}

/// Its upvalues are this object, the text, the pattern, the start, and the end of the previous match or -1.
int pattern_functions::next_match(lua_State* vm) {
  search found{*this, vm, lua_upvalueindex(2), lua_upvalueindex(3)};
  const auto start = static_cast<std::size_t>(lua_tointeger(vm, lua_upvalueindex(4)));
  const auto previous_end = lua_tointeger(vm, lua_upvalueindex(5));
  if (previous_end < 0 ? !found.find_from(start) : !found.find_after(static_cast<std::size_t>(previous_end)))
    return 0;
  lua_pushinteger(vm, static_cast<lua_Integer>(found.end()));
  lua_replace(vm, lua_upvalueindex(5));
  return found.push_captures();
}

int pattern_functions::gsub(lua_State* vm) {
  search found{*this, vm};
  luaL_argexpected(vm, lua_isstring(vm, 3) || lua_istable(vm, 3) || lua_isfunction(vm, 3), 3,
                   "string, table or function");
  const auto text = text_at(vm, 1);
  const auto count_max = luaL_optinteger(vm, 4, LUA_MAXINTEGER);
  luaL_Buffer out;
  luaL_buffinit(vm, &out);
  lua_Integer count = 0;
  std::size_t copied = 0;
  for (; count < count_max && (count == 0 ? found.find_from(0) : found.find_after(copied)); ++count) {
    luaL_addlstring(&out, text.data() + copied, found.begin() - copied);
    found.add_replacement(out);
    copied = found.end();
  }
  luaL_addlstring(&out, text.data() + copied, text.size() - copied);
  luaL_pushresult(&out);
  lua_pushinteger(vm, count);
  sandbox::of(vm).note_gsub_results(vm);
  return 2;
}

} // namespace troupe::builtin::lua
