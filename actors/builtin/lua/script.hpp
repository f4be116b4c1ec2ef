// A loaded script: calls its handle() and expired(), and gives it the functions of an actor's context.
#pragma once

#include "actors/builtin/json_reader.hpp"
#include "actors/builtin/lua/helpers.hpp"
#include "actors/builtin/lua/modules.hpp"
#include "actors/builtin/lua/script_check.hpp"
#include "actors/builtin/lua/secrets.hpp"
#include "actors/builtin/lua/trial_settings.hpp"

#include <troupe/schema_codec.hpp>

namespace troupe::builtin::lua {

struct script_options {
  std::string text;
  script_limits limits{};
  bool is_raw = false;
  bool has_new_keys = false; ///< from options.key, so a schema id in a header is that of the former key
  std::uint64_t seed = 0;
  std::shared_ptr<const trial_settings> trial{}; ///< null on a node
  module_source modules{};
  metadata::actor_configs settings{};
  secret_files secrets{};
  std::map<std::string, const detail::record_type*, std::less<>> schemas{}; ///< by output topic
};

class script {
public:
  explicit script(script_options options)
      : options_(std::move(options)), secrets_(options_.secrets), sandbox_(options_.limits, options_.seed) {}

  /// Must succeed before any other call.
  std::optional<script_failure> load();
  /// Whether handle() has a second parameter, or there is an expired().
  bool keeps_state() const { return keeps_state_; }
  bool takes_timers() const { return has_expired_; }
  /// Throws std::runtime_error unless this node can read each of the secret files.
  void check_secrets() const { secrets_.check_access(); }
  /// See check_source().
  std::vector<script_failure> check(const std::string& text, const argument_check& check_argument);

  /// An error of the script is a decode_error, because it would happen again and leaves the script intact.
  void handle(const message& input, context& in);
  void expired(const timer& due, context& in);

private:
  /// What belongs to one call of handle() or expired().
  struct current_call {
    context* in = nullptr;
    const message* input = nullptr;
    std::string_view key{};
    std::string_view text{};      ///< of the input's value, after decoding by its schema
    const void* record = nullptr; ///< the table that handle() has got
    std::size_t output_bytes = 0;
    int log_lines = 0;
    bool has_read_state = false;
  };

  void add_libraries(lua_State* vm);
  void run(const current_call& call, const sandbox::action& body);
  void call_function(lua_State* vm, const char* name);
  void save_state(lua_State* vm, int index);
  void push_record(lua_State* vm);
  void push_payload(lua_State* vm, std::string_view text, json::value& document);
  context& actor(lua_State* vm) const;
  context& entity(lua_State* vm) const;
  void count_output(lua_State* vm, std::size_t size_bytes);
  std::optional<std::string> value_for(lua_State* vm, std::string_view topic, int index);
  std::vector<message_header> headers_at(lua_State* vm, int index);
  void read_record_table(lua_State* vm, outgoing_message& record);
  int tell_topic(lua_State* vm, std::string_view topic, std::string_view key, int value_index);
  int set_timer(lua_State* vm, const timer_time& when);

  // The metamethods of a state that has not been read yet.
  int read_state(lua_State* vm);
  int get_state_field(lua_State* vm);
  int set_state_field(lua_State* vm);
  int get_state_length(lua_State* vm);

  // The functions of the table `troupe`.
  int send(lua_State* vm);
  int tell(lua_State* vm);
  int tell_sender(lua_State* vm);
  int reply_later(lua_State* vm);
  int reply(lua_State* vm);
  int refuse(lua_State* vm);
  int check_webhook(lua_State* vm);
  int lookup(lua_State* vm);
  int decoded_key(lua_State* vm);
  int schedule(lua_State* vm);
  int schedule_at(lua_State* vm);
  int unschedule(lua_State* vm);
  int delete_entity(lua_State* vm);
  int now(lua_State* vm);
  int log(lua_State* vm);

  script_options options_;
  helper_functions helpers_;
  secret_functions secrets_;
  sandbox sandbox_;
  bool keeps_state_ = false;
  bool has_expired_ = false;
  int unread_state_ = LUA_NOREF; ///< that metatable, in the registry
  current_call call_;
  json_reader reader_;
  json::value input_document_;
  json::value other_document_; ///< only keeps its memory
};

} // namespace troupe::builtin::lua
