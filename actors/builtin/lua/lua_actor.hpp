// The type `lua`, whose handler is a script in its definition.
#pragma once

#include "actors/builtin/option_reader.hpp"

#include <troupe/handler.hpp>

namespace troupe::builtin {

handler_type script_type();
/// For `troupe try`: it has no schema registry, and must end although a timer sets itself again.
handler_type lua_trial_type();

/// Checks the options, but not the script's text.
void read_lua_options(option_reader& read, const metadata::actor_definition& actor);

/// Turns an entry of a topology file into the definition to store: reads options.script_file, loads the script, and
/// sets options.keeps_state and the default guarantee.
config::mistakes complete_lua_actor(config::actor_entry& entry);

} // namespace troupe::builtin
