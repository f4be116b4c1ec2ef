// The type `lua`, whose handler is a script in its definition.
#pragma once

#include "actors/builtin/lua/trial_settings.hpp"
#include "actors/builtin/option_reader.hpp"

#include <troupe/handler.hpp>

namespace troupe::builtin {

/// `directories` are the node's file_directories, for options.secret_files.
handler_type script_type(const std::vector<std::string>& directories = {});
/// For `troupe try`, which has no schema registry, and gives the same results in each run.
handler_type lua_trial_type(const std::shared_ptr<const lua::trial_settings>& trial, const config::node_options& node);

/// Checks the options, but not the script's text.
void read_lua_options(option_reader& read, const metadata::actor_definition& actor);

/// Loads the script to see whether it defines expired(). Nothing if it does not load.
std::optional<bool> script_takes_timers(const metadata::actor_definition& actor);

/// An actor that has state stays an entity under a script without state, unless its options say otherwise. Only an
/// entity knows which records it has handled ahead of its committed offsets, and reads those that it has forwarded.
void keep_script_an_entity(metadata::actor_definition& actor, const metadata::actor_definition& stored);

/// Turns an entry of a topology file into the definition to store: reads options.script_file and the modules, loads the
/// script, and sets options.keeps_state. Adds its notes to the warnings of `file`.
config::mistakes complete_lua_actor(config::actor_entry& entry, config::topology& file);

} // namespace troupe::builtin
