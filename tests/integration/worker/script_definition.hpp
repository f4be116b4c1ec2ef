// The definition of an actor that runs a script.
#pragma once

#include <troupe/test_cluster.hpp>

namespace troupe::test {

/// It keeps state if a function of the script has `state` as its last parameter.
inline actor_definition script_actor(std::string name, std::vector<std::string> inputs,
                                     std::vector<std::string> outputs, const std::string& text) {
  actor_definition actor{.name = std::move(name),
                         .type = "lua",
                         .inputs = std::move(inputs),
                         .outputs = std::move(outputs),
                         .options = {{"script", text}}};
  if (text.find("state)") != std::string::npos)
    actor.options["keeps_state"] = "true";
  return actor;
}

} // namespace troupe::test
