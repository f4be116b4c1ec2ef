#include "actors/builtin/lua/helpers.hpp"

#include "actors/builtin/lua/json_tables.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/schema_client/legacy_text.hpp"
#include "runtime/security/crypto.hpp"

namespace troupe::builtin::lua {

namespace {

constexpr std::size_t time_text_max_bytes = 200;
constexpr std::size_t cached_time_parsers_max = 64;

int write_json(lua_State* vm) {
  push_text(vm, json_at(vm, 1, "value"));
  return 1;
}

int read_json(lua_State* vm) {
  sandbox::of(vm).check_time(vm);
  const auto values = std::ranges::count_if(text_at(vm, 1), [](char c) { return c == ',' || c == '[' || c == '{'; });
  if (static_cast<std::size_t>(values) * sizeof(schema::json::value) > sandbox::of(vm).limits().memory_bytes)
    raise_error(vm, "the JSON has too many values for options.memory_limit");
  const auto converted = schema_client::converted_to_utf8(text_at(vm, 1)); // as for a record's value
  const auto parsed =
      schema::json::parse(converted ? *converted : text_at(vm, 1), schema::json::input::schemaless_record);
  if (!parsed)
    raise_error(vm, parsed.error().detail);
  push_json(vm, *parsed);
  return 1;
}

int sign_text(lua_State* vm) {
  sandbox::of(vm).ignore_gsub_count(vm, 1);
  push_text(vm, strings::hex(security::hmac(security::scram_hash::sha_256, text_at(vm, 2), text_at(vm, 1))));
  return 1;
}

/// With a second argument, it is what hmac() was called in release 0.7.0.
int hash_text(lua_State* vm) {
  sandbox::of(vm).ignore_gsub_count(vm, 1);
  if (!lua_isnone(vm, 2))
    return sign_text(vm);
  push_text(vm, strings::hex(security::digest(security::scram_hash::sha_256, text_at(vm, 1))));
  return 1;
}

int write_base64(lua_State* vm) {
  push_text(vm, security::to_base64(text_at(vm, 1)));
  return 1;
}

int read_base64(lua_State* vm) {
  std::string text{text_at(vm, 1)};
  std::erase_if(text, [](char c) { return c == '\r' || c == '\n'; });
  const auto data = security::from_base64(text);
  if (!data)
    raise_error(vm, "the text is not valid base64");
  push_text(vm, *data);
  return 1;
}

std::string_view time_argument(lua_State* vm, int index) {
  const auto text = index > 1 && lua_isnoneornil(vm, index) ? "" : text_at(vm, index);
  luaL_argcheck(vm, text.size() <= time_text_max_bytes, index, "too long");
  return text;
}

} // namespace

void helper_functions::add_to_table(lua_State* vm) {
  add_json_tables(vm);
  add_function<write_json>(vm, "to_json");
  add_function<read_json>(vm, "from_json");
  add_function<hash_text>(vm, "sha256");
  add_function<sign_text>(vm, "hmac");
  add_function<write_base64>(vm, "to_base64");
  add_function<read_base64>(vm, "from_base64");
  add_method<&helper_functions::parse_time>(vm, "parse_time", this);
  add_method<&helper_functions::format_time>(vm, "format_time", this);
  lua_newtable(vm);
  regexes_.add_to_table(vm);
  lua_setfield(vm, -2, "regex");
  lua_getglobal(vm, "string");
  patterns_.add_to_table(vm);
  lua_pop(vm, 1);
}

const time_parser& helper_functions::parser_for(lua_State* vm, std::string_view format, std::string_view zone) {
  const std::pair<std::string, std::string> key{format, zone};
  if (const auto found = time_parsers_.find(key); found != time_parsers_.end())
    return found->second;
  metadata::actor_configs options{{"time_format", key.first}, {"time_zone", key.second}};
  std::erase_if(options, [](const auto& option) { return option.second.empty(); });
  option_reader read{std::move(options)};
  time_parser parser{read};
  parser.accept_times_before_1970();
  if (!read.problems().empty())
    raise_error(vm, "the " + read.problems().front().second.substr(std::string_view{"options.time_"}.size()));
  if (time_parsers_.size() == cached_time_parsers_max)
    time_parsers_.clear();
  return time_parsers_.emplace(key, std::move(parser)).first->second;
}

int helper_functions::parse_time(lua_State* vm) {
  sandbox::of(vm).ignore_gsub_count(vm, 1);
  const auto& parser = parser_for(vm, time_argument(vm, 2), time_argument(vm, 3));
  const auto time_ms = parser.parse(time_argument(vm, 1), reference_ms_);
  if (!time_ms) {
    auto why = time_ms.error().detail;
    RE2::GlobalReplace(&why, R"(options\.\w*time_(format|zone))", R"(the \1 argument)");
    raise_error(vm, why);
  }
  lua_pushinteger(vm, *time_ms);
  return 1;
}

int helper_functions::format_time(lua_State* vm) {
  sandbox::of(vm).ignore_gsub_count(vm, 1);
  const auto time_ms = luaL_checkinteger(vm, 1);
  push_text(vm, write_time(time_ms, time_argument(vm, 2), parser_for(vm, {}, time_argument(vm, 3)).zone()));
  return 1;
}

} // namespace troupe::builtin::lua
