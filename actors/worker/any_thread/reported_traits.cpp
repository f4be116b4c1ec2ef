#include "actors/worker/any_thread/reported_traits.hpp"

#include "runtime/metadata/own_type.hpp"

namespace troupe::worker {

namespace {

struct reported_flag {
  const char* name;
  bool handler_traits::*member;
};

/// Those that a type can have whatever its options are.
constexpr reported_flag reported_flags[] = {
    {"is_stateless", &handler_traits::is_stateless},
    {"keeps_time", &handler_traits::keeps_time},
    {"repartitions", &handler_traits::repartitions},
    {"is_entity", &handler_traits::is_entity},
    {"has_time_of", &handler_traits::has_time_of},
    {"passes_time_on", &handler_traits::passes_time_on},
    {"takes_timers", &handler_traits::takes_timers},
    {"has_windows", &handler_traits::has_windows},
    {"has_tasks", &handler_traits::has_tasks},
    {"ignores_event_time", &handler_traits::ignores_event_time},
    {"delays_records", &handler_traits::delays_records},
    {"sends_as_calls_end", &handler_traits::sends_as_calls_end},
    {"is_self_contained", &handler_traits::is_self_contained},
    {"acts_exactly_once", &handler_traits::acts_exactly_once},
    {"retires", &handler_traits::retires},
};

} // namespace

std::vector<std::string> trait_names(const handler_traits& traits) {
  std::vector<std::string> names;
  for (const auto& flag : reported_flags)
    if (traits.*flag.member)
      names.emplace_back(flag.name);
  return names;
}

handler_traits traits_named(const std::vector<std::string>& names) {
  handler_traits traits;
  for (const auto& flag : reported_flags)
    traits.*flag.member = std::ranges::count(names, flag.name) > 0;
  return traits;
}

std::optional<handler_traits> reported_traits(const metadata::actor_definition& actor, const node_report& report) {
  const auto names = report.traits.find(actor.type);
  if (names == report.traits.end() || !metadata::may_run_on(actor, report.name))
    return std::nullopt;
  return traits_named(names->second);
}

} // namespace troupe::worker
