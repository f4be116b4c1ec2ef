#include "actors/operations/actor_traits.hpp"

#include "actors/builtin/builtin_actors.hpp"
#include "actors/worker/any_thread/reported_traits.hpp"
#include "runtime/metadata/partition_growth.hpp"
#include "runtime/topology/actor_status.hpp"
#include "runtime/topology/discards.hpp"
#include "runtime/worker/rescale/rescalable.hpp"

namespace troupe::operations {

std::optional<handler_traits> known_traits(const metadata::actor_definition& actor,
                                           const std::vector<worker::node_report>& workers) {
  if (const auto builtin = builtin_traits(actor))
    return builtin;
  for (const auto& report : workers)
    if (const auto reported = worker::reported_traits(actor, report))
      return reported;
  return std::nullopt;
}

std::vector<std::string> actor_problems(const std::vector<worker::node_report>& workers,
                                        const admin_requests::actors_by_name& actors) {
  return topology::actor_problems(workers, actors, builtin_traits);
}

handler_traits read_traits(admin_client& admin, const metadata::actor_definition& actor) {
  if (const auto builtin = builtin_traits(actor))
    return *builtin;
  const auto workers = admin_requests::list_workers(admin).value_or(std::vector<worker::node_report>{});
  return known_traits(actor, workers).value_or(handler_traits{});
}

handler_traits read_traits(admin_client& admin, const std::string& actor) {
  const auto definition = admin_requests::find_actor(admin, actor);
  return definition ? read_traits(admin, *definition) : handler_traits{};
}

result<std::vector<std::string>> stateful_readers(admin_client& admin, const std::string& topic) {
  return admin_requests::list_actors(admin).transform([&](const admin_requests::actors_by_name& actors) {
    std::vector<std::string> names;
    for (const auto& [name, actor] : actors)
      if (has_state_by_partition(actor, topic, [&](const auto& log) { return admin.describe_topic(log).has_value(); })
          && worker::may_store_by_key(read_traits(admin, actor)))
        names.push_back(name);
    return names;
  });
}

result<std::optional<std::string>> row_loss_by_growth(admin_client& admin, const std::string& topic) {
  return admin_requests::list_actors(admin).transform([&](const admin_requests::actors_by_name& actors) {
    const auto workers = admin_requests::list_workers(admin).value_or(std::vector<worker::node_report>{});
    topology::actor_traits traits;
    for (const auto& [name, actor] : actors)
      if (const auto known = known_traits(actor, workers))
        traits[name] = *known;
    const auto exists = [&](const std::string& name) { return admin.describe_topic(name).has_value(); };
    return topology::discards_of(topology::growth_transition{topic, actors, traits, exists});
  });
}

} // namespace troupe::operations
