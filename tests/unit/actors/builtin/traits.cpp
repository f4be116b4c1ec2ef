#define CAF_SUITE traits

#include "actors/builtin/builtin_actors.hpp"
#include "actors/worker/any_thread/reported_traits.hpp"
#include "actors/worker/any_thread/topology_view.hpp"
#include "runtime/metadata/own_type.hpp"

#include <troupe/application.hpp>

#include "caf/test/unit_test.hpp"

using namespace troupe;

namespace {

metadata::actor_definition script_with_state(const std::string& text) {
  return {.name = "a", .type = "lua", .inputs = {"in"}, .options = {{"script", text}, {"keeps_state", "true"}}};
}

struct own_delay {
  static constexpr bool delays_records = true;
  static constexpr bool ignores_event_time = true;

  void operator()(const message& /*input*/, context& /*in*/) {}
  void expired(const timer& /*due*/, context& /*in*/) {}
};

} // namespace

CAF_TEST(a script takes timers if it defines the function whatever its text mentions) {
  const auto takes_timers = [](const std::string& text) {
    return inspect_builtin_actor(script_with_state("function handle(r, s) end " + text)).value().takes_timers;
  };
  CAF_CHECK(takes_timers("function expired(t, s) end"));
  CAF_CHECK(takes_timers("_G['exp' .. 'ired'] = function(t, s) end"));
  CAF_CHECK(!takes_timers("local reason = 'expired' -- function expired(t, s) end"));
}

CAF_TEST(a script that had state stays an entity unless its options say otherwise) {
  const auto stored = script_with_state("function handle(r, s) end");
  auto declared = stored;
  declared.options = {{"script", "function handle(r) end"}};
  CAF_CHECK(builtin_traits(declared).value().is_stateless);
  continue_builtin_actor(declared, stored);
  CAF_CHECK(builtin_traits(declared).value().is_entity);
  declared.options["keeps_state"] = "false";
  continue_builtin_actor(declared, stored);
  CAF_CHECK(builtin_traits(declared).value().is_stateless);
}

CAF_TEST(a name gives a type of another program no traits) {
  for (const auto& type : builtin_type_names()) {
    CAF_CHECK(builtin_traits({.name = "a", .type = type}).has_value());
    CAF_CHECK(!builtin_traits({.name = "a", .type = type, .options = {{metadata::own_type_option, "true"}}}));
  }
}

CAF_TEST(other nodes treat an own type like the built in one with its traits) {
  const auto program = application{}.add<own_delay>("handler").add_entity<own_delay>("entity");
  for (const auto& [name, type] : program.types()) {
    const metadata::actor_definition actor{.name = "a", .type = name};
    const auto sent = worker::encode_report({.traits = {{name, worker::trait_names(type.traits())}}});
    const auto traits = worker::reported_traits(actor, worker::decode_report(sent).value());
    CAF_CHECK(traits.value().takes_timers);
    const auto builtin = builtin_traits({.name = "a", .type = "delay"});
    for (const auto& seen : {worker::graph_actor_of(actor, traits), worker::graph_actor_of(actor, builtin)})
      CAF_CHECK(seen.is_delay && !seen.may_have_windows);
    CAF_CHECK(worker::graph_actor_of(actor, std::nullopt).may_have_windows);
  }
}
