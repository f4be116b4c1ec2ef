#include "actors/builtin/builtin_actors.hpp"

#include "actors/builtin/aggregate_actor.hpp"
#include "actors/builtin/copy_actor.hpp"
#include "actors/builtin/delay_actor.hpp"
#include "actors/builtin/file_sink/file_sink.hpp"
#include "actors/builtin/file_source.hpp"
#include "actors/builtin/http_actor.hpp"
#include "actors/builtin/lua/lua_actor.hpp"
#include "actors/builtin/postgres/sink.hpp"
#include "actors/builtin/postgres/source.hpp"
#include "actors/builtin/postgres/source_options.hpp"
#include "runtime/metadata/own_type.hpp"

#include <troupe/application.hpp>

namespace troupe {

namespace {

using builtin::node_permissions;
using builtin::option_reader;

enum class topic_use : std::uint8_t { none, optional, required };

constexpr std::string_view script_type = "lua";

struct builtin_type {
  std::string_view name;
  topic_use inputs;
  topic_use outputs;
  void (*read_options)(option_reader& read, const metadata::actor_definition& actor);
  handler_type (*make)(const node_permissions& node);
  bool may_be_own = false; ///< as may_be_own_type()
};

handler_type file_source_type(const node_permissions& node) {
  auto type = handler_type::from([name = node.name, allowed = node.directories] {
    return builtin::file_source{name, allowed};
  });
  return type.with_traits([](handler_traits& traits, const auto&) {
    traits.reads_files = true;
    traits.ignores_event_time = true;
  });
}

void read_file_source_options(option_reader& read, const metadata::actor_definition& /*actor*/) {
  builtin::file_source_options{read};
}

const std::array<builtin_type, 9> builtin_types{{
    {"copy", topic_use::required, topic_use::required, [](auto& read, const auto&) { builtin::copy_options{read}; },
     [](const auto&) { return builtin::copy_type(); }},
    {"aggregate", topic_use::required, topic_use::optional,
     [](auto& read, const auto& actor) {
       builtin::aggregate_options{read, actor.outputs};
     },
     [](const auto&) { return builtin::aggregate_type(); }, true},
    {"http", topic_use::required, topic_use::optional, [](auto& read, const auto&) { builtin::http_options{read}; },
     builtin::http_type, true},
    {"delay", topic_use::required, topic_use::required, [](auto& read, const auto&) { builtin::delay_options{read}; },
     [](const auto&) { return builtin::delay_type(); }, true},
    {script_type, topic_use::required, topic_use::optional, builtin::read_lua_options,
     [](const auto& node) { return builtin::script_type(node.directories); }, true},
    {"file_source", topic_use::none, topic_use::required, read_file_source_options, file_source_type},
    {"file_sink", topic_use::required, topic_use::none,
     [](auto& read, const auto&) { builtin::file_sink_options{read}; }, builtin::file_sink_type},
    {"postgres_source", topic_use::none, topic_use::required,
     [](auto& read, const auto& actor) {
       builtin::postgres_source_options{read, actor.outputs};
     },
     builtin::postgres_source_type, true},
    {"postgres_sink", topic_use::required, topic_use::none,
     [](auto& read, const auto&) { builtin::postgres_sink_options{read}; }, builtin::postgres_sink_type, true},
}};

const builtin_type* find_builtin_type(std::string_view name) {
  const auto* found = std::ranges::find(builtin_types, name, &builtin_type::name);
  return found == builtin_types.end() ? nullptr : found;
}

/// Only for their traits, which do not depend on a node.
const application& builtin_catalog() {
  static const auto catalog = [] {
    const node_permissions node{config::node_options{}};
    application all;
    for (const auto& type : builtin_types)
      all.add(std::string{type.name}, type.make(node));
    return all;
  }();
  return catalog;
}

config::mistakes check_against(const builtin_type& type, const config::actor_entry& entry, option_reader& read) {
  config::mistakes found;
  auto& actor = entry.definition;
  auto add = [&](const std::string& key, const std::string& hint) {
    found.push_back({entry.places.of(key), "actor '" + actor.name + "' is invalid", hint});
  };
  for (auto [key, use, is_empty] :
       {std::tuple{"inputs", type.inputs, actor.inputs.empty()}, {"outputs", type.outputs, actor.outputs.empty()}})
    if (use == (is_empty ? topic_use::required : topic_use::none))
      add(key, actor.type + (is_empty ? " requires " : " takes no ") + key);
  // A script may tell its own keys.
  if (type.name != script_type && std::ranges::find_first_of(actor.inputs, actor.outputs) != actor.inputs.end())
    add("outputs", actor.type + " would read its own output forever");
  const auto traits = builtin_catalog().types().at(actor.type).traits_for(actor.options);
  if (actor.is_queue() && (traits.is_keyed() || traits.keeps_time || traits.acts_exactly_once))
    add("mode", actor.type + " keeps state, so it cannot be a queue");
  if (traits.acts_exactly_once && actor.guarantee.is_set()
      && actor.guarantee == metadata::actor_guarantee::at_least_once)
    add("guarantee", actor.type + " is always exactly-once; remove guarantee");
  type.read_options(read, actor);
  read.reject_unknown();
  for (const auto& [key, message] : read.problems())
    add(read.has(key) ? "options." + key : "type", message);
  return found;
}

/// Only a warning, because a node can also get the option from its environment.
void warn_of_forbidden_access(config::topology& file, const config::actor_entry& entry) {
  const auto& actor = entry.definition;
  for (const auto& node : file.nodes) {
    const auto is_named = actor.nodes.empty() || std::ranges::count(actor.nodes, node.name) > 0;
    if (!is_named || !(node.is_broker() || node.is_worker_only()))
      continue;
    const node_permissions permitted{node};
    const auto summary = "actor '" + actor.name + "' cannot run on node " + node.name;
    if (actor.options.contains("url") && !permitted.allows(actor.options.at("url")))
      return file.warnings.push_back(
          {entry.places.of("options.url"), summary, "add its URL to the node's allowed_urls"});
    if (actor.options.contains("directory") && permitted.directories.empty())
      return file.warnings.push_back(
          {entry.places.of("options.directory"), summary, "list a directory above it in the node's file_directories"});
  }
}

} // namespace

void add_builtin_actors(application& to, const config::node_options& options) {
  const node_permissions node{options};
  for (const auto& type : builtin_types)
    if (!to.types().contains(type.name) && (type.name != script_type || options.allow_scripts))
      to.add(std::string{type.name}, type.make(node));
}

void add_trial_actors(application& to, const config::node_options& options,
                      const std::shared_ptr<const builtin::lua::trial_settings>& scripts) {
  const node_permissions node{options};
  for (const auto& type : builtin_types) {
    auto made = type.name == script_type ? builtin::lua_trial_type(scripts, options) : type.make(node);
    if (made.traits_for({}).is_self_contained)
      to.add(std::string{type.name}, std::move(made));
  }
}

std::optional<handler_traits> builtin_traits(const metadata::actor_definition& actor) {
  const auto& types = builtin_catalog().types();
  const auto type = types.find(actor.type);
  if (type == types.end() || has_own_type(actor))
    return std::nullopt;
  return type->second.traits_for(actor.options);
}

std::optional<handler_traits> inspect_builtin_actor(const metadata::actor_definition& actor) {
  auto traits = builtin_traits(actor);
  if (traits && traits->runs_script && traits->takes_timers)
    traits->takes_timers = builtin::script_takes_timers(actor).value_or(true);
  return traits;
}

void continue_builtin_actor(metadata::actor_definition& actor, const metadata::actor_definition& stored) {
  if (actor.type == script_type && stored.type == script_type && !has_own_type(stored))
    builtin::keep_script_an_entity(actor, stored);
}

config::mistakes check_builtin_actor(const config::actor_entry& actor) {
  const auto* type = find_builtin_type(actor.definition.type);
  option_reader read{actor.definition.options};
  return type ? check_against(*type, actor, read) : config::mistakes{};
}

std::set<std::string> builtin_type_names() {
  std::set<std::string> names;
  for (const auto& type : builtin_types)
    names.emplace(type.name);
  return names;
}

bool may_be_own_type(const std::string& type) {
  const auto* found = find_builtin_type(type);
  return found && found->may_be_own;
}

config::mistakes prepare_builtin_actor(config::topology& file, config::actor_entry& entry, const application& program) {
  auto& actor = entry.definition;
  const auto* type = find_builtin_type(actor.type);
  if (!type || program.types().contains(actor.type) || has_own_type(actor))
    return {};
  auto completed = entry;
  if (actor.type == script_type)
    if (auto found = builtin::complete_lua_actor(completed, file); !found.empty())
      return found;
  option_reader read{completed.definition.options, file.actor_lists[actor.name]};
  if (auto found = check_against(*type, completed, read); !found.empty())
    return found;
  actor = std::move(completed.definition);
  for (const auto& [key, message] : read.warnings())
    file.warnings.push_back(
        {entry.places.of("options." + key), "actor '" + actor.name + "' has an option without effect", message, true});
  actor.options = read.stored();
  file.builtin_actors.insert(actor.name);
  file.option_levels[actor.name] = read.levels();
  if (actor.type != script_type && file.declares_nodes) // a script's options mean nothing to a node
    warn_of_forbidden_access(file, entry);
  return {};
}

config::mistakes prepare_builtin_actors(config::topology& file, const application& program) {
  config::mistakes found;
  for (auto& entry : file.actors)
    config::append(found, prepare_builtin_actor(file, entry, program));
  return found;
}

} // namespace troupe
