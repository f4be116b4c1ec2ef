#include "actors/builtin/lua/script.hpp"

#include "actors/builtin/lua/json_tables.hpp"
#include "actors/builtin/lua/key_order.hpp"
#include "actors/builtin/lua/read_only.hpp"
#include "actors/builtin/record_fields.hpp"
#include "actors/builtin/script_access.hpp"
#include "config/text/quantity.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/schema/framing.hpp"
#include "runtime/worker/asks/replies.hpp"

#include <troupe/entity.hpp>
#include <troupe/refusal.hpp>

namespace troupe::builtin::lua {

namespace {

using detail::script_access;

/// Below the context's own limit, which would stop the instance instead of failing the record.
constexpr std::size_t script_output_max_bytes = 32 << 20;
constexpr std::size_t output_overhead_bytes = 128;
constexpr int log_lines_max = 100;
constexpr std::size_t log_line_max_bytes = 4'096;

class script_error : public decode_error {
public:
  explicit script_error(std::string text) : decode_error({}, {}), text_(std::move(text)) {}
  const char* what() const noexcept override { return text_.c_str(); }

private:
  std::string text_;
};

void set_field(lua_State* vm, const char* name, std::string_view text) {
  push_text(vm, text);
  lua_setfield(vm, -2, name);
}

void set_field(lua_State* vm, const char* name, std::int64_t number) {
  lua_pushinteger(vm, number);
  lua_setfield(vm, -2, name);
}

/// A string as it is, and any other value as JSON.
std::optional<std::string> bytes_at(lua_State* vm, int index, std::string_view name) {
  if (lua_type(vm, index) == LUA_TSTRING)
    return std::string{text_at(vm, index)};
  return is_null(vm, index) ? std::nullopt : std::optional{json_at(vm, index, name)};
}

/// Empty if the script has no such global function.
std::optional<int> parameter_count(lua_State* vm, std::string_view name) {
  lua_pushglobaltable(vm);
  push_contents(vm, -1);
  push_text(vm, name);
  lua_Debug function{};
  if (lua_rawget(vm, -2) != LUA_TFUNCTION || lua_getinfo(vm, ">u", &function) == 0)
    return std::nullopt;
  return function.nparams;
}

} // namespace

// --- calls of the script ---

std::optional<script_failure> script::load() {
  if (auto failure = sandbox_.load(options_.text, [this](lua_State* vm) { add_libraries(vm); }))
    return failure;
  return sandbox_.run([this](lua_State* vm) {
    const auto parameters = parameter_count(vm, "handle");
    if (!parameters)
      raise_error(vm, "define `function handle(record)` or `function handle(record, state)`, without `local`");
    if (const auto failure = find_assignment_to_state(vm, options_.text, R"(function\s+(?:handle|expired))"))
      raise_error(vm, failure->to_string());
    has_expired_ = parameter_count(vm, "expired").has_value();
    keeps_state_ = *parameters > 1 || has_expired_;
  });
}

std::vector<script_failure> script::check(const std::string& text, const argument_check& check_argument) {
  std::vector<script_failure> found;
  if (auto failure = sandbox_.run([&](lua_State* vm) { found = check_source(vm, text, check_argument); }))
    found.push_back({0, "it was not checked, because " + failure->message});
  return found;
}

void script::add_libraries(lua_State* vm) {
  lua_newtable(vm);
  add_method<&script::read_state>(vm, fill_method, this);
  add_method<&script::get_state_field>(vm, "__index", this);
  add_method<&script::set_state_field>(vm, "__newindex", this);
  add_method<&script::get_state_length>(vm, "__len", this);
  unread_state_ = luaL_ref(vm, LUA_REGISTRYINDEX);
  add_require(vm, options_.modules);
  lua_pushglobaltable(vm);
  add_method<&script::log>(vm, "print", this);
  lua_newtable(vm);
  helpers_.add_to_table(vm);
  secrets_.add_to_table(vm);
  if (options_.trial)
    make_next_repeatable(vm);
  add_method<&script::send>(vm, "send", this);
  add_method<&script::tell>(vm, "tell", this);
  add_method<&script::tell_sender>(vm, "tell_sender", this);
  add_method<&script::reply_later>(vm, "reply_later", this);
  add_method<&script::reply>(vm, "reply", this);
  add_method<&script::refuse>(vm, "refuse", this);
  add_method<&script::check_webhook>(vm, "check_webhook", this);
  add_method<&script::lookup>(vm, "lookup", this);
  add_method<&script::decoded_key>(vm, "decoded_key", this);
  add_method<&script::schedule>(vm, "schedule", this);
  add_method<&script::schedule_at>(vm, "schedule_at", this);
  add_method<&script::unschedule>(vm, "unschedule", this);
  add_method<&script::delete_entity>(vm, "delete", this);
  add_method<&script::now>(vm, "now", this);
  add_method<&script::log>(vm, "log", this);
  lua_newtable(vm);
  for (const auto& [name, text] : options_.settings)
    set_field(vm, name.c_str(), text);
  lua_setfield(vm, -2, "settings");
  reject_missing_fields(vm, "'troupe.%s' is not defined");
  lua_setglobal(vm, "troupe");
}

void script::handle(const message& input, context& in) {
  if (!keeps_state_ && !in.has_stores() && is_ask(input, in)) { // its caller gets an error
    const std::string why = "an ask needs a script with state: write `function handle(record, state)`";
    if (in.has_dead_letter_topic())
      throw script_error{why};
    return in.warn("skipping the record, because " + why);
  }
  if (keeps_state_ && !input.has_key())
    throw script_error{"the record has no key, which a script with `state` needs"};
  const auto text =
      options_.is_raw || !input.has_value() ? std::string{input.value()} : input.value<decoded_text>().text;
  helpers_.set_reference_time(input.timestamp());
  run({&in, &input, input.key(), text}, [this](lua_State* vm) {
    push_record(vm);
    call_function(vm, "handle");
    if (!is_null(vm, -1) && detail::awaits_reply(*call_.in))
      call_.in->reply(bytes_at(vm, -1, "reply").value());
  });
}

void script::expired(const timer& due, context& in) {
  if (!has_expired_)
    throw script_error{"a timer is due, but the script no longer has `function expired(timer, state)`"};
  helpers_.set_reference_time(due.due());
  run({&in, nullptr, due.key()}, [&](lua_State* vm) {
    lua_newtable(vm);
    set_field(vm, "key", due.key());
    set_field(vm, "name", due.name());
    set_field(vm, "due", due.due());
    call_function(vm, "expired");
  });
}

void script::run(const current_call& call, const sandbox::action& body) {
  call_ = call;
  const auto failure = sandbox_.run(body);
  call_ = {};
  reader_.release(input_document_, other_document_);
  if (!failure)
    return;
  if (!failure->cause)
    throw script_error{failure->to_string()};
  try {
    std::rethrow_exception(failure->cause); // the runtime acts on the types of retry_later and decode_error
  } catch (const std::logic_error&) {
    throw std::runtime_error{failure->to_string()};
  }
}

/// Passes the first value of the stack and the key's state, saves the state, and pushes the result.
void script::call_function(lua_State* vm, const char* name) {
  constexpr int state_slot = 2;
  constexpr int usual_state_fields = 4;
  helpers_.end_call(vm); // the previous one, which may have failed
  if (keeps_state_) {
    lua_createtable(vm, 0, usual_state_fields);
    lua_rawgeti(vm, LUA_REGISTRYINDEX, unread_state_);
    lua_setmetatable(vm, state_slot);
  } else {
    lua_pushnil(vm);
  }
  lua_getglobal(vm, name);
  lua_pushvalue(vm, 1);
  lua_pushvalue(vm, state_slot);
  lua_call(vm, 2, 1);
  helpers_.end_call(vm);
  if (keeps_state_)
    save_state(vm, state_slot);
}

void script::save_state(lua_State* vm, int index) {
  auto& in = *call_.in;
  const auto is_deleted = detail::entity_rows::is_deleted(in);
  if (!is_deleted && !call_.has_read_state)
    return;
  auto rows = detail::entity_rows::of(in);
  const auto state = is_deleted ? "{}" : json_at(vm, index, "state");
  if (state == "{}" || state == "[]")
    detail::entity_rows::erase(in, call_.key);
  else if (const auto* stored = rows.find(call_.key); stored == nullptr || *stored != state)
    rows.set(call_.key, state);
}

int script::read_state(lua_State* vm) {
  auto& in = actor(vm);
  lua_pushvalue(vm, 1);
  if (const auto* stored = detail::entity_rows::of(in).find(call_.key)) {
    reader_.read(*stored, other_document_);
    if (other_document_.type < json::kind::array)
      detail::reject_use(in, "the stored state of this key is not a JSON object or array");
    fill_table(vm, other_document_);
  } else {
    lua_pushnil(vm);
    lua_setmetatable(vm, -2);
  }
  lua_pop(vm, 1);
  call_.has_read_state = true;
  return 0;
}

int script::get_state_field(lua_State* vm) {
  read_state(vm);
  lua_gettable(vm, 1);
  return 1;
}

int script::set_state_field(lua_State* vm) {
  read_state(vm);
  lua_settable(vm, 1);
  return 0;
}

int script::get_state_length(lua_State* vm) {
  read_state(vm);
  lua_len(vm, 1);
  return 1;
}

void script::push_record(lua_State* vm) {
  const auto& input = *call_.input;
  lua_createtable(vm, 0, 8);
  call_.record = lua_topointer(vm, -1);
  if (input.has_key())
    set_field(vm, "key", input.key());
  if (input.has_value()) {
    push_payload(vm, call_.text, input_document_);
    lua_setfield(vm, -2, "value");
  }
  set_field(vm, "topic", input.topic());
  set_field(vm, "partition", input.partition());
  set_field(vm, "offset", input.offset());
  set_field(vm, "timestamp", input.timestamp());
  if (const auto type = input.header(type_header))
    set_field(vm, "type", *type);
  lua_newtable(vm);
  for (const auto& header : input.forwarded().headers) {
    push_text(vm, header.key);
    if (header.value)
      push_text(vm, *header.value);
    else
      push_null(vm);
    lua_rawset(vm, -3);
  }
  lua_setfield(vm, -2, "headers");
}

/// A JSON object or array becomes a table, and anything else a string.
void script::push_payload(lua_State* vm, std::string_view text, json::value& document) {
  const auto start = strings::trim(without_byte_order_mark(text), " \t\r\n");
  if (!options_.is_raw && (start.starts_with('{') || start.starts_with('[')))
    reader_.read(text, document);
  else
    document = {};
  if (document.type < json::kind::array)
    push_text(vm, text);
  else
    push_json(vm, document);
}

// --- calls by the script ---

context& script::actor(lua_State* vm) const {
  if (call_.in == nullptr)
    raise_error(vm, "this function works only during handle() or expired()");
  return *call_.in;
}

context& script::entity(lua_State* vm) const {
  if (call_.in != nullptr && !keeps_state_)
    raise_error(vm, "this function needs state: write `function handle(record, state)`");
  return actor(vm);
}

void script::count_output(lua_State* vm, std::size_t size_bytes) {
  call_.output_bytes += size_bytes + output_overhead_bytes;
  if (call_.output_bytes > script_output_max_bytes)
    raise_error(vm, "one call may write at most " + std::to_string(script_output_max_bytes >> 20)
                        + " MiB of records and timers; look for an endless loop");
}

std::optional<std::string> script::value_for(lua_State* vm, std::string_view topic, int index) {
  if (std::ranges::count(actor(vm).outputs(), topic) == 0)
    raise_error(vm, "topic '" + std::string{topic} + "' is not among the actor's outputs");
  auto value = bytes_at(vm, index, "value");
  if (const auto schema = options_.schemas.find(topic); value && schema != options_.schemas.end())
    value = detail::record_of_json(*schema->second, *value, std::invoke(script_access::site, actor(vm), topic, false));
  count_output(vm, value ? value->size() : 0);
  return value;
}

/// The input's unchanged headers keep their order and their repeats. The values stay on the stack.
std::vector<message_header> script::headers_at(lua_State* vm, int index) {
  const auto received = call_.input != nullptr ? call_.input->forwarded().headers : std::vector<message_header>{};
  std::map<std::string_view, std::optional<std::string_view>> last_received;
  for (const auto& header : received)
    last_received[header.key] = header.value;
  std::set<std::string_view> unchanged;
  std::vector<message_header> changed;
  for (const auto name : field_names(vm, index)) {
    luaL_checkstack(vm, LUA_MINSTACK, "too many headers");
    push_text(vm, name);
    lua_gettable(vm, index);
    message_header header{name, std::nullopt};
    if (const auto value = bytes_at(vm, -1, name)) {
      push_text(vm, *value);
      header.value = text_at(vm, -1);
    }
    if (const auto last = last_received.find(name); last != last_received.end() && last->second == header.value)
      unchanged.insert(name);
    else
      changed.push_back(header);
  }
  auto headers = received;
  std::erase_if(headers, [&](const auto& header) { return !unchanged.contains(header.key); });
  headers.insert(headers.end(), changed.begin(), changed.end());
  for (const auto& header : headers)
    count_output(vm, header.key.size() + header.value.value_or("").size());
  return headers;
}

/// Reads the headers and the timestamp of the second argument, and pushes its key and value.
void script::read_record_table(lua_State* vm, outgoing_message& record) {
  constexpr std::array<std::string_view, 8> known{"key",   "value",     "headers", "timestamp",
                                                  "topic", "partition", "offset",  "type"};
  const std::string_view usage = "write send(topic, key, value) or send(topic, record)";
  const auto names = lua_istable(vm, 2) ? field_names(vm, 2) : std::vector<std::string_view>{};
  if (names.empty())
    raise_error(vm, usage);
  for (const auto name : names)
    if (std::ranges::count(known, name) == 0)
      raise_error(vm, ("a record has no field '" + std::string{name} + "'; ").append(usage));
  if (lua_getfield(vm, 2, "timestamp") != LUA_TNIL && !lua_isinteger(vm, -1))
    raise_error(vm, "a record's timestamp must be an integer, in milliseconds since 1970");
  record.timestamp = luaL_optinteger(vm, -1, -1);
  if (lua_getfield(vm, 2, "headers") != LUA_TNIL) {
    luaL_argcheck(vm, lua_istable(vm, -1) && luaL_len(vm, -1) == 0, 2, "headers must be a table of values by name");
    record.headers = headers_at(vm, lua_gettop(vm));
  }
  std::optional<std::string_view> type;
  if (lua_getfield(vm, 2, "type") == LUA_TSTRING)
    type = text_at(vm, -1);
  if (type != (lua_topointer(vm, 2) == call_.record ? call_.input->header(type_header) : std::nullopt)) {
    erase_header(record, type_header);
    if (type)
      record.headers.push_back({type_header, type});
    count_output(vm, type.value_or("").size());
  }
  lua_getfield(vm, 2, "key");
  lua_getfield(vm, 2, "value");
}

int script::send(lua_State* vm) {
  const auto topic = text_at(vm, 1);
  // gsub() as the last argument adds its count, which is ignored.
  luaL_argcheck(vm, !lua_istable(vm, 4), 4,
                "to send headers, write send(topic, {key = ..., value = ..., headers = ...})");
  outgoing_message record;
  if (lua_gettop(vm) < 3)
    read_record_table(vm, record);
  else
    lua_settop(vm, 3);
  const auto key = bytes_at(vm, -2, "key");
  const auto value = value_for(vm, topic, -1);
  record.key = key;
  record.value = value;
  if (value && lua_topointer(vm, 2) == call_.record && call_.input != nullptr && call_.input->has_value()
      && !options_.schemas.contains(topic)
      && (*value == call_.text || (lua_istable(vm, -1) && *value == to_text(input_document_))))
    record.value = call_.input->value();
  if (call_.input != nullptr && record.value != call_.input->value())
    erase_header(record, schema::value_schema_id_header);
  if (call_.input != nullptr && (options_.has_new_keys || record.key != call_.input->key()))
    erase_header(record, schema::key_schema_id_header);
  count_output(vm, record.key.value_or("").size());
  actor(vm).send(topic, record);
  return 0;
}

int script::tell_topic(lua_State* vm, std::string_view topic, std::string_view key, int value_index) {
  luaL_argcheck(vm, !is_null(vm, value_index), value_index, "the message is nil");
  sandbox::of(vm).ignore_gsub_count(vm, value_index);
  const std::string_view type = luaL_optstring(vm, value_index + 1, "");
  const auto value = value_for(vm, topic, value_index).value();
  count_output(vm, key.size() + type.size() + output_overhead_bytes);
  std::invoke(script_access::tell, actor(vm), topic, key, value, type);
  return 0;
}

int script::tell(lua_State* vm) {
  luaL_argcheck(vm, !is_null(vm, 2), 2, "the key is nil");
  const auto key = bytes_at(vm, 2, "key").value();
  return tell_topic(vm, std::invoke(script_access::input_of, actor(vm), text_at(vm, 1)), key, 3);
}

int script::tell_sender(lua_State* vm) {
  if (call_.input == nullptr || !call_.input->header(worker::sender_header))
    raise_error(vm, "tell_sender(): no actor has told this record");
  const auto [topic, key] = std::invoke(script_access::sender, actor(vm));
  return tell_topic(vm, topic, key, 1);
}

int script::reply_later(lua_State* vm) {
  push_text(vm, entity(vm).reply_later().id);
  return 1;
}

int script::reply(lua_State* vm) {
  luaL_argcheck(vm, lua_gettop(vm) > 1, 2, "write reply(id, value), or return the reply from handle()");
  const pending_reply waiting{std::string{text_at(vm, 1)}};
  lua_pushboolean(vm, entity(vm).reply(waiting, bytes_at(vm, 2, "reply").value_or("")));
  return 1;
}

int script::refuse(lua_State* vm) {
  const auto& in = actor(vm);
  const auto status = luaL_checkinteger(vm, 1);
  luaL_argcheck(vm, status >= ask_refused::status_min && status <= ask_refused::status_max, 1, "expected a 4xx status");
  lua_settop(vm, 2);
  auto body = bytes_at(vm, 2, "body").value_or("");
  if (body.size() > ask_refused::body_max_bytes)
    raise_error(vm, "the body of a refusal has at most " + std::to_string(ask_refused::body_max_bytes) + " bytes");
  const ask_refused refused{static_cast<int>(status), std::move(body)};
  if (call_.input == nullptr || !is_ask(*call_.input, in))
    raise_error(vm, refused.text());
  sandbox::of(vm).abort_call(vm, std::make_exception_ptr(refused), refused.what());
}

int script::check_webhook(lua_State* vm) {
  if (call_.input == nullptr)
    raise_error(vm, "check_webhook() works only during handle()");
  return secrets_.check_delivery(vm, *call_.input);
}

int script::lookup(lua_State* vm) {
  const auto topic = text_at(vm, 1);
  luaL_checkany(vm, 2);
  const auto key = bytes_at(vm, 2, "key");
  auto row = key ? actor(vm).table<std::string, std::string>(topic).get(*key) : std::nullopt;
  if (row && !options_.is_raw && schema::unframe(*row)) {
    const auto decoded = actor(vm).table<std::string, decoded_text>(topic).get(*key);
    row = decoded ? std::optional{decoded->text} : std::nullopt;
  }
  if (row)
    push_payload(vm, *row, other_document_);
  else
    lua_pushnil(vm);
  return 1;
}

int script::decoded_key(lua_State* vm) {
  if (const auto& input = actor(vm).input(); input.has_key())
    push_payload(vm, options_.has_new_keys ? std::string{input.key()} : input.key<decoded_text>().text,
                 other_document_);
  else
    lua_pushnil(vm);
  return 1;
}

int script::set_timer(lua_State* vm, const timer_time& when) {
  auto& in = actor(vm);
  if (!has_expired_)
    raise_error(vm, "a timer needs `function expired(timer, state)`");
  count_output(vm, in.key().size() + text_at(vm, 1).size() + output_overhead_bytes);
  if (!options_.trial || options_.trial->repeats_timers || call_.input != nullptr)
    in.schedule_named(text_at(vm, 1), when);
  return 0;
}

int script::schedule(lua_State* vm) {
  const std::int64_t delay_ms =
      lua_isnumber(vm, 2) ? luaL_checkinteger(vm, 2) : config::parse_duration_ms(text_at(vm, 2)).value_or(-1);
  luaL_argcheck(vm, delay_ms >= 0 || lua_isnumber(vm, 2), 2, "expected milliseconds, or a duration such as \"5m\"");
  return set_timer(vm, std::chrono::milliseconds{delay_ms});
}

int script::schedule_at(lua_State* vm) { return set_timer(vm, wall_time{luaL_checkinteger(vm, 2)}); }

int script::unschedule(lua_State* vm) {
  entity(vm).unschedule_named(text_at(vm, 1));
  return 0;
}

int script::delete_entity(lua_State* vm) {
  luaL_argcheck(vm, lua_gettop(vm) == 0, 1, "it takes no arguments, and deletes the current key");
  entity(vm).delete_entity();
  return 0;
}

int script::now(lua_State* vm) {
  lua_pushinteger(vm, actor(vm).now());
  return 1;
}

int script::log(lua_State* vm) {
  if (call_.log_lines > log_lines_max)
    return 0;
  std::string line;
  for (int index = 1; index <= lua_gettop(vm) && line.size() < log_line_max_bytes; ++index)
    line.append(index > 1 ? " " : "").append(description_at(vm, index, log_line_max_bytes));
  actor(vm).log(++call_.log_lines > log_lines_max ? "further lines of this call are left out" : line);
  return 0;
}

} // namespace troupe::builtin::lua
