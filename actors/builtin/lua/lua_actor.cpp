#include "actors/builtin/lua/lua_actor.hpp"

#include "actors/builtin/http_endpoint.hpp"
#include "actors/builtin/lua/script.hpp"
#include "actors/builtin/record_fields.hpp"
#include "config/text/quantity.hpp"
#include "runtime/base/input_file.hpp"
#include "runtime/base/random.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/schema_client/legacy_text.hpp"

#include <filesystem>

namespace troupe::builtin {

namespace {

constexpr std::chrono::seconds script_time_max{20};
constexpr std::int64_t script_memory_min_bytes = 1 << 20;
constexpr std::int64_t script_memory_max_bytes = 1 << 30;
constexpr std::string_view module_prefix = "modules.";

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

std::vector<field_path> script_key_of(option_reader& read) {
  auto fields = read.fields("key");
  if (read.has("key") && fields.empty())
    read.reject("key", "is an empty list; remove it");
  return fields;
}

lua::script_options script_options_of(option_reader& read, const std::vector<std::string>& outputs) {
  // Without a schema of their own, they write with the subject's latest version.
  static const std::map<std::string, detail::record_type> formats{{"avro", {detail::record_format::avro}},
                                                                  {"json", {detail::record_format::json_schema}},
                                                                  {"protobuf", {detail::record_format::protobuf}}};
  constexpr std::string_view setting_prefix = "settings.";
  constexpr std::string_view secret_prefix = "secret_files.";
  lua::script_options options;
  if (!read.has("script"))
    read.reject("script", "or options.script_file is required");
  options.text = read.text("script");
  if (!read.text("script_file").empty())
    read.reject("script_file", "cannot be combined with options.script");
  options.limits = script_limits_of(read);
  options.is_raw = script_flag(read, "raw");
  script_flag(read, "keeps_state");
  metadata::actor_configs modules;
  for (const auto& [key, text] : read.stored())
    if (key.starts_with(setting_prefix)) {
      options.settings[key.substr(setting_prefix.size())] = read.text(key);
    } else if (key.starts_with(secret_prefix)) {
      options.secrets.paths[key.substr(secret_prefix.size())] = read.required_text(key);
      read.since(metadata_level::script_secrets, {key});
    } else if (key.starts_with(module_prefix)) {
      modules[key.substr(module_prefix.size())] = read.text(key);
    }
  options.modules = [modules](const std::string& name) -> result<std::string> {
    if (const auto found = modules.find(name); found != modules.end())
      return found->second;
    return fail(errc::not_found, "the definition has no options.modules." + name);
  };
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

  lua_actor(std::shared_ptr<const lua::trial_settings> trial, std::vector<std::string> directories)
      : trial_(std::move(trial)), directories_(std::move(directories)) {}

  void start(context& in) {
    option_reader read{in.options()};
    auto options = script_options_of(read, in.outputs());
    key_ = script_key_of(read);
    read.require_valid();
    options.has_new_keys = !key_.empty();
    options.trial = trial_;
    options.secrets.directories = directories_;
    options.seed = trial_ ? std::hash<std::string>{}(in.name()) : system_seed();
    if (trial_)
      options.schemas.clear();
    if (const auto failure = script_.emplace(std::move(options)).load())
      throw std::invalid_argument{failure->to_string()};
    script_->check_secrets();
    if (script_->keeps_state() && !in.has_stores())
      throw std::invalid_argument{"the script has state, so its definition needs options.keeps_state = true"};
  }
  new_key key_of(const message& input) {
    if ((!input.has_value() || is_blank_line(input)) && std::ranges::any_of(key_, is_inside_value))
      return {std::string{detail::excluded_key}};
    const auto releaser = fields_.releaser();
    fields_.reset(input);
    for (const auto& field : key_)
      if (fields_.get(field).is(json::kind::null))
        fields_.reject(field, "it is null, so the record has no key");
    return {fields_.key_from(key_)};
  }
  void operator()(const message& input, context& in) { script_->handle(input, in); }
  void expired(const timer& due, context& in) { script_->expired(due, in); }

private:
  std::shared_ptr<const lua::trial_settings> trial_;
  std::vector<std::string> directories_;
  std::vector<field_path> key_;
  record_fields fields_{message{}};
  std::optional<lua::script> script_;
};

handler_type script_type_for(const std::shared_ptr<const lua::trial_settings>& trial,
                             const std::vector<std::string>& directories) {
  return handler_type::from([trial, directories] {
           return lua_actor{trial, directories};
         })
      .with_traits([](handler_traits& traits, const auto& options) {
        option_reader read{options};
        traits.is_entity = traits.keeps_time = script_flag(read, "keeps_state");
        traits.is_stateless = !traits.is_entity;
        traits.repartitions = traits.is_entity && read.has("key");
        traits.takes_timers = traits.is_entity; // only script_takes_timers() can tell for sure
        traits.passes_time_on = true;
        traits.ignores_event_time = true;
        traits.is_self_contained = true;
        traits.runs_script = true;
        traits.key_option = "key";
      })
      .for_options({{"keeps_state", "true"}}); // so that a node reports the type as one that can be rescaled
}

/// The script of an entry of a topology file, with the files that it reads.
class script_files {
public:
  explicit script_files(config::actor_entry& entry)
      : entry_(entry), options_(entry.definition.options),
        folder_(entry.places.of(options_.contains("script") ? "options.script" : "options.script_file").source) {
    folder_ = folder_.parent_path();
  }

  config::mistakes read_script() {
    const auto path = (folder_ / options_.at("script_file")).string();
    auto text = read_text(path);
    if (!text)
      return {
          {entry_.places.of("options.script_file"), "cannot read the script " + printable(path), text.error().detail}};
    options_.erase("script_file");
    options_["script"] = std::move(*text);
    entry_.places.keys["options_script"] = {path, 1, 1};
    return {};
  }

  /// Also adds it to the definition.
  result<std::string> read_module(const std::string& name) {
    const auto key = std::string{module_prefix} + name;
    if (options_.contains(key))
      return options_[key];
    const auto path = (folder_ / lua::module_file(name)).string();
    auto text = read_text(path);
    if (!text)
      return fail(text.error().code, path + ": " + text.error().detail);
    module_places_[lua::module_file(name)] = {path, 1, 1};
    return options_[key] = std::move(*text);
  }

  config::mistake locate(const lua::script_failure& failure, const std::string& verdict = "is invalid") const {
    auto where = failure.file == lua::main_file          ? entry_.places.of("options.script")
                 : module_places_.contains(failure.file) ? module_places_.at(failure.file)
                                                         : config::place{entry_.places.entry.source};
    if (where.column == 1 && failure.line > 0) // otherwise the script is on the line of its key
      where.line += failure.line - 1;
    return {where, "the script of actor '" + entry_.definition.name + "' " + verdict, printable(failure.to_string())};
  }

private:
  static result<std::string> read_text(const std::string& path) {
    auto text = read_input_file(path);
    if (text && schema_client::converted_to_utf8(*text))
      return fail(errc::wrong_format, "it is not UTF-8");
    if (text)
      RE2::GlobalReplace(&*text, R"(^\x{FEFF}|\r(\n))", R"(\1)");
    return text;
  }

  config::actor_entry& entry_;
  metadata::actor_configs& options_;
  std::filesystem::path folder_;
  std::map<std::string, config::place> module_places_; ///< by file
};

/// An actor that the file does not declare may be in another one.
std::string check_script_argument(const metadata::actor_definition& actor, const config::topology& file,
                                  std::string_view function, const std::string& argument) {
  auto topic = argument;
  if (function != "send" && function != "lookup" && function != "tell")
    return {};
  if (function == "tell") {
    const auto told = std::ranges::find(file.actors, argument, [](const auto& one) { return one.definition.name; });
    if (told == file.actors.end() || told->definition.inputs.empty())
      return {};
    topic = told->definition.inputs.front();
  }
  if (std::ranges::count(function == "lookup" ? actor.tables : actor.outputs, topic) > 0)
    return {};
  return "topic '" + topic + "' is not among the actor's " + (function == "lookup" ? "tables" : "outputs");
}

} // namespace

handler_type script_type(const std::vector<std::string>& directories) { return script_type_for(nullptr, directories); }

handler_type lua_trial_type(const std::shared_ptr<const lua::trial_settings>& trial, const config::node_options& node) {
  return script_type_for(trial, node_permissions{node}.directories);
}

void read_lua_options(option_reader& read, const metadata::actor_definition& actor) {
  script_options_of(read, actor.outputs);
  if (!script_key_of(read).empty() && read.problems().empty() && !script_flag(read, "keeps_state"))
    read.reject("key", "needs a script with state: write `function handle(record, state)`");
}

std::optional<bool> script_takes_timers(const metadata::actor_definition& actor) {
  option_reader read{actor.options};
  auto options = script_options_of(read, actor.outputs);
  if (!read.problems().empty())
    return std::nullopt;
  lua::script loaded{std::move(options)};
  if (loaded.load())
    return std::nullopt;
  return loaded.takes_timers();
}

void keep_script_an_entity(metadata::actor_definition& actor, const metadata::actor_definition& stored) {
  option_reader read{stored.options};
  if (script_flag(read, "keeps_state"))
    actor.options.try_emplace("keeps_state", "true");
}

config::mistakes complete_lua_actor(config::actor_entry& entry, config::topology& file) {
  auto& actor = entry.definition;
  script_files files{entry};
  if (actor.options.contains("script_file") && !actor.options.contains("script"))
    if (auto found = files.read_script(); !found.empty())
      return found;
  option_reader read{actor.options};
  auto options = script_options_of(read, actor.outputs);
  if (!read.problems().empty())
    return {}; // read_lua_options() reports them
  options.modules = std::bind_front(&script_files::read_module, &files);
  lua::script loaded{std::move(options)};
  if (const auto failure = loaded.load())
    return {files.locate(*failure)};
  if (loaded.keeps_state())
    actor.options["keeps_state"] = "true";
  if (const auto valid = metadata::parse_actor(actor.name, to_configs(actor)); !valid)
    return {files.locate({0, valid.error().detail})};
  // A module may have functions for the topics of other scripts.
  auto findings = loaded.check(actor.options.at("script"),
                               std::bind_front(check_script_argument, std::cref(actor), std::cref(file)));
  for (const auto& [key, text] : actor.options)
    if (key.starts_with(module_prefix))
      for (auto& found : loaded.check(text, {}))
        findings.emplace_back(std::move(found)).file = lua::module_file(key.substr(module_prefix.size()));
  for (const auto& found : findings)
    file.warnings.emplace_back(files.locate(found, "has a likely mistake")).is_note = true;
  return {};
}

} // namespace troupe::builtin
