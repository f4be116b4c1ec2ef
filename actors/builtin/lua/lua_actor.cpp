#include "actors/builtin/lua/lua_actor.hpp"

#include "actors/builtin/lua/script.hpp"
#include "config/text/quantity.hpp"
#include "runtime/base/input_file.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/schema_client/legacy_text.hpp"

#include <filesystem>

namespace troupe::builtin {

namespace {

constexpr std::chrono::seconds script_time_max{20};
constexpr std::int64_t script_memory_min_bytes = 1 << 20;
constexpr std::int64_t script_memory_max_bytes = 1 << 30;

bool script_flag(option_reader& read, const std::string& key) {
  const auto text = strings::lower(read.text(key, "false"));
  if (text != "true" && text != "false")
    read.reject(key, "must be true or false");
  return text == "true";
}

lua::script_limits script_limits_of(option_reader& read) {
  lua::script_limits limits;
  if (const auto time = read.duration("time_limit", limits.cpu_time); time <= script_time_max)
    limits.cpu_time = time;
  else
    read.reject("time_limit", "must be at most 20s");
  const auto size = config::parse_size_bytes(read.text("memory_limit", std::to_string(limits.memory_bytes)));
  if (size && *size >= script_memory_min_bytes && *size <= script_memory_max_bytes)
    limits.memory_bytes = static_cast<std::size_t>(*size);
  else
    read.reject("memory_limit", "must be a size from \"1MiB\" to \"1GiB\"");
  return limits;
}

lua::script_options script_options_of(option_reader& read, const std::vector<std::string>& outputs) {
  // Without a schema of their own, they write with the subject's latest version.
  static const std::map<std::string, detail::record_type> formats{{"avro", {detail::record_format::avro}},
                                                                  {"json", {detail::record_format::json_schema}},
                                                                  {"protobuf", {detail::record_format::protobuf}}};
  constexpr std::string_view setting_prefix = "settings.";
  lua::script_options options;
  if (!read.has("script"))
    read.reject("script", "or options.script_file is required");
  options.text = read.text("script");
  if (!read.text("script_file").empty())
    read.reject("script_file", "cannot be combined with options.script");
  options.limits = script_limits_of(read);
  options.is_raw = script_flag(read, "raw");
  script_flag(read, "keeps_state");
  for (const auto& [key, text] : read.stored())
    if (key.starts_with(setting_prefix))
      options.settings[key.substr(setting_prefix.size())] = read.text(key);
  for (const auto& topic : outputs) {
    const auto key = "schemas." + topic;
    if (const auto format = formats.find(strings::lower(read.text(key))); format != formats.end())
      options.schemas[topic] = &format->second;
    else if (read.has(key))
      read.reject(key, "must be avro, json or protobuf");
  }
  return options;
}

class lua_actor {
public:
  static constexpr bool survives_bad_records = true;

  explicit lua_actor(bool is_trial) : is_trial_(is_trial) {}

  void start(context& in) {
    option_reader read{in.options()};
    auto options = script_options_of(read, in.outputs());
    read.require_valid();
    options.repeats_timers = !is_trial_;
    if (is_trial_)
      options.schemas.clear();
    if (const auto failure = script_.emplace(std::move(options)).load())
      throw std::invalid_argument{failure->to_string()};
    if (script_->keeps_state() && !in.has_stores())
      throw std::invalid_argument{"the script has state, so its definition needs options.keeps_state = true"};
  }
  void operator()(const message& input, context& in) { script_->handle(input, in); }
  void expired(const timer& due, context& in) { script_->expired(due, in); }

private:
  bool is_trial_;
  std::optional<lua::script> script_;
};

handler_type script_type_for(bool is_trial) {
  return handler_type::from([is_trial] { return lua_actor{is_trial}; })
      .with_traits([](handler_traits& traits, const auto& options) {
        option_reader read{options};
        traits.is_entity = traits.keeps_time = script_flag(read, "keeps_state");
        traits.is_stateless = !traits.is_entity;
        traits.passes_time_on = true;
      })
      .for_options({{"keeps_state", "true"}}); // so that a node reports the type as one that can be rescaled
}

config::mistakes read_script_file(config::actor_entry& entry) {
  auto& options = entry.definition.options;
  const auto where = entry.places.of("options.script_file");
  const auto path = (std::filesystem::path{where.source}.parent_path() / options.at("script_file")).string();
  auto text = read_input_file(path);
  if (!text || schema_client::converted_to_utf8(*text))
    return {{where, "cannot read the script " + printable(path), text ? "it is not UTF-8" : text.error().detail}};
  RE2::GlobalReplace(&*text, R"(^\x{FEFF}|\r(\n))", R"(\1)");
  options.erase("script_file");
  options["script"] = std::move(*text);
  entry.places.keys["options_script"] = {path, 1, 1};
  return {};
}

} // namespace

handler_type script_type() { return script_type_for(false); }
handler_type lua_trial_type() { return script_type_for(true); }

void read_lua_options(option_reader& read, const metadata::actor_definition& actor) {
  script_options_of(read, actor.outputs);
}

config::mistakes complete_lua_actor(config::actor_entry& entry) {
  auto& actor = entry.definition;
  if (actor.options.contains("script_file") && !actor.options.contains("script"))
    if (auto found = read_script_file(entry); !found.empty())
      return found;
  option_reader read{actor.options};
  lua::script loaded{script_options_of(read, actor.outputs)};
  if (!read.problems().empty())
    return {}; // read_lua_options() reports them
  auto where = entry.places.of("options.script");
  const auto what = "the script of actor '" + actor.name + "' is invalid";
  if (const auto failure = loaded.load()) {
    if (where.column == 1 && failure->line > 0) // otherwise the script is on the line of its key
      where.line += failure->line - 1;
    return {{where, what, printable(failure->to_string())}};
  }
  if (loaded.keeps_state())
    actor.options["keeps_state"] = "true";
  if (!entry.places.keys.contains("guarantee") && !actor.is_queue())
    actor.guarantee = metadata::actor_guarantee::exactly_once;
  if (const auto valid = metadata::parse_actor(actor.name, to_configs(actor)); !valid)
    return {{where, what, valid.error().detail}};
  return {};
}

} // namespace troupe::builtin
