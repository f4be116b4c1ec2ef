#include "actors/builtin/lua/json_tables.hpp"

#include "actors/builtin/lua/key_order.hpp"
#include "actors/builtin/lua/read_only.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"

#include <algorithm>
#include <cmath>
#include <optional>

namespace troupe::builtin::lua {

namespace json = schema::json;

namespace {

/// Keys of a decoded table's metatable. The originals map a key to troupe.null or to the digits of a number. The
/// key -N is set if the Nth decoded item was an array.
enum layout_key : int { is_array_key = 1, originals_key, first_name_key };

constexpr auto null_type = "null";
constexpr auto long_number_type = "long number";
constexpr int table_depth_max = 128;
constexpr int slots_per_level = 12;

void push_literal(lua_State* vm, std::string_view text, const char* type) {
  text.copy(static_cast<char*>(lua_newuserdatauv(vm, text.size(), 0)), text.size());
  luaL_setmetatable(vm, type);
}

int literal_to_string(lua_State* vm) {
  push_text(vm, literal_at(vm, 1));
  return 1;
}

/// Equal numbers are one object, so that they are one key in a table.
void push_long_number(lua_State* vm, const std::string& digits) {
  luaL_checkstack(vm, slots_per_level, nullptr);
  lua_rawgetp(vm, LUA_REGISTRYINDEX, &long_number_type);
  if (lua_getfield(vm, -1, digits.c_str()) == LUA_TNIL) {
    lua_pop(vm, 1);
    push_literal(vm, digits, long_number_type);
    lua_pushvalue(vm, -1);
    lua_setfield(vm, -3, digits.c_str());
  }
  lua_remove(vm, -2);
}

/// Lua's `tonumber`, which is the upvalue, reads a long number as it reads its digits.
int any_to_number(lua_State* vm) {
  if (luaL_testudata(vm, 1, long_number_type) != nullptr) {
    push_text(vm, literal_at(vm, 1));
    lua_replace(vm, 1);
  }
  return lua_tocfunction(vm, lua_upvalueindex(1))(vm);
}

/// False if the number would be written with other digits.
bool push_decimal(lua_State* vm, const std::string& digits, double nearest) {
  std::string shortest;
  json::print_real(shortest, nearest);
  auto& call = sandbox::of(vm);
  const auto number = call.decimals().number_for(digits, nearest, shortest == digits);
  if (call.decimals().size_bytes() > call.limits().memory_bytes)
    raise_error(vm, "the decimals that this call has read need more than options.memory_limit");
  if (!number) {
    push_long_number(vm, digits);
    return true;
  }
  lua_pushnumber(vm, *number);
  // If the nearest double stands for another decimal, the field must not write these digits when it is assigned that.
  return shortest == digits || *number != nearest;
}

/// Likewise.
bool push_number(lua_State* vm, const std::string& digits) {
  if (const auto integer = strings::to_number<lua_Integer>(digits))
    lua_pushinteger(vm, *integer);
  else if (const auto real = strings::to_number<double>(digits); real && digits.find_first_of(".eE") != digits.npos)
    return push_decimal(vm, digits, *real);
  else
    push_long_number(vm, digits);
  return true;
}

/// Any assignment replaces a null field, even one of nil.
int assign_absent_field(lua_State* vm) {
  lua_getmetatable(vm, 1);
  lua_rawgeti(vm, -1, originals_key);
  lua_pushvalue(vm, 2);
  lua_pushnil(vm);
  lua_rawset(vm, -3);
  lua_settop(vm, 3);
  lua_rawset(vm, 1);
  return 0;
}

/// The stack has the metatable, the item's key and its value on top.
void note_original(lua_State* vm, const json::value& item) {
  const auto layout = lua_absindex(vm, -3);
  if (lua_rawgeti(vm, layout, originals_key) == LUA_TNIL) {
    lua_pushcfunction(vm, assign_absent_field);
    lua_setfield(vm, layout, "__newindex");
    lua_newtable(vm);
    lua_copy(vm, -1, -2);
    lua_rawseti(vm, layout, originals_key);
  }
  lua_pushvalue(vm, layout + 1);
  if (item.is(json::kind::null))
    push_null(vm);
  else
    push_text(vm, item.text);
  lua_rawset(vm, -3);
  lua_pop(vm, 1);
}

/// Pushes the future metatable of a decoded table.
void push_layout(lua_State* vm, bool is_array, int size) {
  luaL_checkstack(vm, slots_per_level, nullptr);
  lua_createtable(vm, originals_key + (is_array ? 0 : size), 0);
  lua_pushboolean(vm, is_array);
  lua_rawseti(vm, -2, is_array_key);
}

/// Pushes the parts of a table. They stay on the stack until close().
class open_table {
public:
  open_table(lua_State* vm, int index) : vm_(vm), contents_(lua_gettop(vm) + 1) {
    index = lua_absindex(vm, index);
    luaL_checkstack(vm, slots_per_level, nullptr);
    push_contents(vm, index);
    if (lua_getmetatable(vm, index) == 0)
      return;
    layout_ = lua_gettop(vm);
    originals_ = lua_rawgeti(vm, layout_, originals_key) == LUA_TTABLE ? lua_gettop(vm) : 0;
    lua_rawgeti(vm, layout_, is_array_key);
    was_array_ = lua_toboolean(vm, -1) != 0;
  }

  struct key_lists {
    std::vector<lua_Integer> positions;
    std::vector<std::string_view> names;
    bool has_other_types = false;
  };

  key_lists keys() const {
    sandbox::of(vm_).check_time(vm_);
    key_lists found;
    found.names.reserve(usual_fields);
    for (lua_pushnil(vm_); lua_next(vm_, contents_) != 0; lua_pop(vm_, 1))
      if (lua_type(vm_, -2) == LUA_TSTRING)
        found.names.push_back(text_at(vm_, -2));
      else if (lua_isinteger(vm_, -2))
        found.positions.push_back(lua_tointeger(vm_, -2));
      else
        found.has_other_types = true;
    std::ranges::sort(found.positions);
    if (layout_ != 0)
      found.names = in_decoded_order(std::move(found.names));
    else
      std::ranges::sort(found.names);
    return found;
  }

  /// Pushes a list of the keys, in the order of pairs().
  void push_keys() const {
    const auto [positions, names, has_other_types] = keys();
    lua_createtable(vm_, static_cast<int>(positions.size() + names.size()), 0);
    lua_Integer count = 0;
    for (const auto position : positions) {
      lua_pushinteger(vm_, position);
      lua_rawseti(vm_, -2, ++count);
    }
    for (const auto name : names) {
      push_text(vm_, name);
      lua_rawseti(vm_, -2, ++count);
    }
    if (has_other_types)
      append_other_keys(vm_, contents_);
  }

  /// Pushes the value for the key on top of the stack; troupe.null for a null field. False if there is no entry.
  bool push_value() const {
    lua_pushvalue(vm_, -1);
    if (lua_rawget(vm_, contents_) != LUA_TNIL)
      return true;
    if (original() == null_type) {
      lua_pop(vm_, 1);
      push_null(vm_);
    }
    return false;
  }

  /// The noted JSON text for the key below the top of the stack, or nothing.
  std::string_view original() const {
    if (originals_ == 0)
      return {};
    lua_pushvalue(vm_, -2);
    const auto text = lua_rawget(vm_, originals_) == LUA_TSTRING ? text_at(vm_, -1) : literal_at(vm_, -1);
    lua_pop(vm_, 1);
    return text;
  }

  bool was_array() const { return was_array_; }
  bool has_layout() const { return layout_ != 0; }

  /// Where the key at this index was among the decoded items, from 1. Nothing if the script has added the field.
  std::optional<lua_Integer> decoded_position(int key) const {
    if (layout_ == 0)
      return std::nullopt;
    if (lua_isinteger(vm_, key))
      return lua_tointeger(vm_, key);
    for (lua_Integer at = first_name_key;; ++at) {
      const auto is_end = lua_rawgeti(vm_, layout_, at) == LUA_TNIL;
      const auto is_found = lua_rawequal(vm_, key, -1) != 0;
      lua_pop(vm_, 1);
      if (is_end)
        return std::nullopt;
      if (is_found)
        return at - first_name_key + 1;
    }
  }

  /// Whether the key at this index had an array when the table was decoded.
  bool had_array_at(int key) const {
    const auto position = decoded_position(key).value_or(0);
    if (position <= 0)
      return false;
    const auto is_array = lua_rawgeti(vm_, layout_, -position) != LUA_TNIL;
    lua_pop(vm_, 1);
    return is_array;
  }

  void close() const { lua_settop(vm_, contents_ - 1); }

private:
  static constexpr std::size_t usual_fields = 16;

  std::vector<std::string_view> in_decoded_order(std::vector<std::string_view> present) const {
    std::vector<std::string_view> ordered;
    ordered.reserve(present.size());
    auto added = present.size();
    for (lua_Integer at = first_name_key; lua_rawgeti(vm_, layout_, at) != LUA_TNIL; ++at, lua_pop(vm_, 2)) {
      added -= push_value() ? 1 : 0;
      if (!lua_isnil(vm_, -1))
        ordered.push_back(text_at(vm_, -2));
    }
    lua_pop(vm_, 1);
    if (added > 0) {
      auto decoded = ordered;
      std::ranges::sort(decoded);
      std::ranges::sort(present);
      std::ranges::set_difference(present, decoded, std::back_inserter(ordered));
    }
    return ordered;
  }

  lua_State* vm_;
  int contents_;
  int layout_ = 0; ///< 0: it has none, and likewise below
  int originals_ = 0;
  bool was_array_ = false;
};

class table_printer {
public:
  /// With `described_bytes`, it rejects nothing, and leaves out the values that begin after so many bytes.
  table_printer(lua_State* vm, std::string_view name, std::string& out, std::size_t described_bytes = 0)
      : vm_(vm), name_(name), out_(out), described_bytes_(described_bytes) {}

  /// `parent` has the value under the key of print_entry().
  void print(int index, const open_table* parent = nullptr) {
    if (is_describing() && out_.size() > described_bytes_)
      return;
    if (const auto type = lua_type(vm_, index); type == LUA_TTABLE)
      print_table(index, parent);
    else if (type == LUA_TSTRING)
      print_text(text_at(vm_, index));
    else if (lua_isinteger(vm_, index))
      out_ += std::to_string(lua_tointeger(vm_, index));
    else if (type == LUA_TNUMBER && (is_describing() || std::isfinite(lua_tonumber(vm_, index))))
      print_decimal(lua_tonumber(vm_, index));
    else if (type == LUA_TBOOLEAN)
      out_ += lua_toboolean(vm_, index) != 0 ? "true" : "false";
    else if (type == LUA_TUSERDATA)
      out_ += literal_at(vm_, index);
    else if (lua_isnoneornil(vm_, index))
      out_ += "null";
    else if (is_describing())
      out_ += "function";
    else
      reject(type == LUA_TNUMBER ? "it is infinite or not a number" : "it is a function");
    if (out_.size() > sandbox::of(vm_).limits().memory_bytes)
      reject("the text would be larger than options.memory_limit");
  }

private:
  bool is_describing() const { return described_bytes_ > 0; }

  void print_text(std::string_view text) {
    const auto size_before = out_.size();
    if (json::print_string(out_, text))
      return;
    if (!is_describing())
      reject("it has text that is not UTF-8");
    out_.resize(size_before);
    json::print_string(out_, printable(text));
  }

  /// `original` is the text that its field had when it was decoded.
  void print_decimal(double value, std::string_view original = {}) {
    if (const auto* digits = sandbox::of(vm_).decimals().digits_of(value))
      out_ += *digits;
    else if (!original.empty() && strings::to_number<double>(original) == value)
      out_ += original;
    else
      json::print_real(out_, value);
  }

  /// An empty table that the script has made takes the kind of the field that it replaces.
  bool is_empty_array(const open_table& table, const open_table* parent) const {
    if (table.has_layout())
      return table.was_array();
    return parent != nullptr && parent->had_array_at(key_slots_[depth_ - 1]);
  }

  void print_table(int index, const open_table* parent) {
    if (depth_ == table_depth_max && is_describing())
      return void(out_ += "...");
    if (depth_ == table_depth_max)
      reject("it contains itself, or has more than " + std::to_string(table_depth_max) + " levels");
    const open_table table{vm_, index};
    const auto [positions, names, has_other_types] = table.keys();
    if (has_other_types
        || (!positions.empty() && (!names.empty() || positions[0] != 1 || positions.back() != std::ssize(positions)))) {
      if (!is_describing())
        reject("its keys must be all strings, or 1 to n without gaps; use tostring() for a key that is a number");
      return describe_any_keys(table);
    }
    const auto is_array = !positions.empty() || (names.empty() && is_empty_array(table, parent));
    out_ += is_array ? '[' : '{';
    for (const auto position : positions) {
      lua_pushinteger(vm_, position);
      print_entry(table);
    }
    for (const auto name : names) {
      print_text(name);
      out_ += ':';
      push_text(vm_, name);
      print_entry(table);
    }
    if (out_.back() == ',')
      out_.pop_back();
    out_ += is_array ? ']' : '}';
    table.close();
  }

  void describe_any_keys(const open_table& table) {
    out_ += '{';
    table.push_keys();
    for (lua_Integer at = 1; lua_rawgeti(vm_, -1, at) != LUA_TNIL; ++at) {
      ++depth_; // the key may be this table
      print(-1);
      --depth_;
      out_ += ':';
      print_entry(table);
    }
    out_.back() = '}';
    table.close();
  }

  /// Pops the key.
  void print_entry(const open_table& table) {
    key_slots_[depth_++] = lua_gettop(vm_);
    table.push_value();
    const auto digits = lua_type(vm_, -1) == LUA_TNUMBER && !lua_isinteger(vm_, -1) ? table.original() : "";
    if (!digits.empty() && std::isfinite(lua_tonumber(vm_, -1)))
      print_decimal(lua_tonumber(vm_, -1), digits);
    else
      print(-1, &table);
    out_ += ',';
    --depth_;
    lua_pop(vm_, 2);
  }

  [[noreturn]] void reject(const std::string& why) const {
    constexpr int shown_levels = 6;
    std::string path{name_};
    for (int level = 0; level < std::min(depth_, shown_levels); ++level)
      path.append(".").append(text_at(vm_, key_slots_[level]).substr(0, 40));
    raise_error(vm_, "cannot write " + path + " as JSON: " + why);
  }

  lua_State* vm_;
  std::string_view name_;
  std::string& out_;
  std::size_t described_bytes_;
  int depth_ = 0;
  int key_slots_[table_depth_max] = {};
};

/// Its upvalues are the table, the list of its keys, and the position in that list.
int next_listed_entry(lua_State* vm) {
  const open_table table{vm, lua_upvalueindex(1)};
  for (auto at = lua_tointeger(vm, lua_upvalueindex(3)); lua_geti(vm, lua_upvalueindex(2), ++at) != LUA_TNIL;) {
    lua_pushinteger(vm, at);
    lua_replace(vm, lua_upvalueindex(3));
    if (table.push_value() || !lua_isnil(vm, -1))
      return 2;
    lua_pop(vm, 2);
  }
  return 1;
}

/// Lua's own order differs from one process to the next.
int ordered_pairs(lua_State* vm) {
  luaL_checktype(vm, 1, LUA_TTABLE);
  const open_table table{vm, 1};
  lua_pushvalue(vm, 1);
  table.push_keys();
  lua_pushinteger(vm, 0);
  lua_pushcclosure(vm, next_listed_entry, 3);
  return 1;
}

int next_of_contents(lua_State* vm) {
  luaL_checktype(vm, 1, LUA_TTABLE);
  lua_settop(vm, 2);
  push_contents(vm, 1);
  lua_replace(vm, 1);
  if (lua_next(vm, 1) != 0)
    return 2;
  lua_pushnil(vm);
  return 1;
}

int new_array(lua_State* vm) {
  luaL_argcheck(vm, lua_gettop(vm) == 0, 1, "it takes no arguments");
  lua_newtable(vm);
  push_layout(vm, true, 0);
  lua_setmetatable(vm, -2);
  return 1;
}

} // namespace

void add_json_tables(lua_State* vm) {
  for (const auto* type : {null_type, long_number_type}) {
    luaL_newmetatable(vm, type);
    add_function<literal_to_string>(vm, "__tostring");
    lua_pop(vm, 1);
  }
  lua_newtable(vm); // the long numbers that are in use, by their digits
  lua_newtable(vm);
  push_text(vm, "v");
  lua_setfield(vm, -2, "__mode");
  lua_setmetatable(vm, -2);
  lua_rawsetp(vm, LUA_REGISTRYINDEX, &long_number_type);
  push_literal(vm, "null", null_type);
  lua_pushvalue(vm, -1);
  lua_rawsetp(vm, LUA_REGISTRYINDEX, &null_type);
  lua_setfield(vm, -2, "null");
  add_function<new_array>(vm, "array");
  lua_register(vm, "pairs", guarded<ordered_pairs>);
  lua_register(vm, "next", next_of_contents);
  lua_getglobal(vm, "tonumber");
  lua_pushcclosure(vm, any_to_number, 1);
  lua_setglobal(vm, "tonumber");
}

void push_null(lua_State* vm) { lua_rawgetp(vm, LUA_REGISTRYINDEX, &null_type); }

bool is_null(lua_State* vm, int index) {
  return lua_isnoneornil(vm, index) || luaL_testudata(vm, index, null_type) != nullptr;
}

void push_json(lua_State* vm, const json::value& value) {
  if (value.is(json::kind::string)) {
    push_text(vm, value.text);
  } else if (value.is(json::kind::number)) {
    push_number(vm, value.text);
  } else if (value.is(json::kind::boolean)) {
    lua_pushboolean(vm, value.is_true());
  } else if (value.is(json::kind::null)) {
    push_null(vm);
  } else {
    const auto size = static_cast<int>(value.items.size());
    lua_createtable(vm, value.is(json::kind::array) ? size : 0, value.is(json::kind::array) ? 0 : size);
    fill_table(vm, value);
  }
}

void fill_table(lua_State* vm, const json::value& value) {
  const auto is_array = value.is(json::kind::array);
  push_layout(vm, is_array, static_cast<int>(value.items.size()));
  for (lua_Integer position = 0; const auto& item : value.items) {
    if (is_array) {
      lua_pushinteger(vm, ++position);
    } else {
      push_text(vm, item.key);
      lua_pushvalue(vm, -1);
      lua_rawseti(vm, -3, first_name_key + position++);
    }
    if (item.is(json::kind::array)) {
      lua_pushboolean(vm, 1);
      lua_rawseti(vm, -3, -position);
    }
    if (item.is(json::kind::null) && !is_array) {
      lua_pushnil(vm);
      note_original(vm, item);
    } else if (!item.is(json::kind::number)) {
      push_json(vm, item);
    } else if (!push_number(vm, item.text)) {
      note_original(vm, item);
    }
    lua_rawset(vm, -4);
  }
  lua_setmetatable(vm, -2);
}

std::string json_at(lua_State* vm, int index, std::string_view name) {
  constexpr std::size_t usual_bytes = 240;
  std::string text;
  text.reserve(usual_bytes);
  table_printer{vm, name, text}.print(index);
  return text;
}

std::string description_at(lua_State* vm, int index, std::size_t max_bytes) {
  std::string text;
  if (lua_istable(vm, index)) {
    table_printer{vm, "value", text, max_bytes}.print(index);
  } else {
    luaL_tolstring(vm, index, nullptr);
    text = text_at(vm, -1).substr(0, max_bytes);
    lua_pop(vm, 1);
  }
  return text.substr(0, max_bytes);
}

std::vector<std::string_view> field_names(lua_State* vm, int index) {
  const open_table table{vm, index};
  auto keys = table.keys();
  table.close();
  return std::move(keys.names);
}

} // namespace troupe::builtin::lua
