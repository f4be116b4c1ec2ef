// Placed actors, and the graph of actors, groups and topics.
#include "actors/admin/console/api.hpp"
#include "actors/admin/full_disks.hpp"
#include "actors/admin_client/actor_recovery.hpp"
#include "actors/operations/actor/actor_replay.hpp"
#include "actors/operations/actor_obstacles.hpp"
#include "actors/operations/actor_traits.hpp"
#include "runtime/metadata/topic_owner.hpp"
#include "runtime/topology/actor_status.hpp"
#include "runtime/worker/failures/diagnostic.hpp"

#include <set>

namespace troupe::admin {

namespace {

result<topology::lag_by_instance> actor_lags(api_call& call, const metadata::actor_definition& actor) {
  if (!call.has_time())
    return fail(errc::timed_out, "the request ran out of time");
  if (actor.is_queue())
    return admin_requests::queue_lag(call.admin, actor.name);
  auto committed = call.admin.committed_offsets(actor.name);
  if (!committed)
    return fail(std::move(committed));
  topology::lag_by_instance lags{{0, 0}};
  auto topics = actor.inputs;
  for (const auto role : {metadata::topic_role::repartition, metadata::topic_role::replay})
    if (const auto hidden = metadata::owned_topic(actor.name, role);
        committed->contains(hidden) && std::ranges::count(topics, hidden) == 0)
      topics.push_back(hidden);
  for (const auto& name : topics) {
    const auto* topic = call.image().find_topic(name);
    if (!topic || !call.may_describe(name))
      return fail(errc::not_found, "topic '" + name + "' does not exist, or needs the Describe permission");
    for (std::int32_t partition = 0; partition < std::ssize(topic->partitions); ++partition) {
      const auto* log = call.stats().find(name, partition);
      if (!log)
        return fail(errc::not_leader, "the leader of " + name + "-" + std::to_string(partition) + " has not reported");
      lags[actor.placement == metadata::actor_placement::singleton ? 0 : partition] +=
          log->lag_of((*committed)[name][partition_id{partition}]);
    }
  }
  return lags;
}

/// `problems` are those of topology::actor_problems(), which may also name other actors.
json actor_json(api_call& call, const metadata::actor_definition& actor,
                const std::vector<worker::node_report>& workers, std::vector<std::string> problems) {
  std::erase_if(problems, [&](const auto& one) { return !one.starts_with("actor " + actor.name + ": "); });
  const auto traits = operations::known_traits(actor, workers).value_or(handler_traits{});
  json out(topology::actor_status(actor, workers, actor_lags(call, actor)));
  out.update({{"inputs", actor.inputs},
              {"outputs", actor.outputs},
              {"tables", actor.tables},
              {"dead_letter_topic", actor.dead_letter_topic},
              {"paused", actor.paused},
              {"is_queue", actor.is_queue()},
              {"windows_show_results", traits.windows_show_results},
              {"endpoint", topology::actor_endpoint(actor, traits)},
              {"problems", problems},
              {"warnings", topology::actor_warnings(workers, actor, admin_requests::wall_ms_of(call.admin), traits)}});
  return out;
}

/// The counters of the instances begin at each start, so this reads the dead-letter topic. Null if that is not
/// possible.
json letters_to_replay(api_call& call, const metadata::actor_definition& actor) {
  constexpr std::int64_t count_timeout_ms = 2'000;
  if (actor.is_queue() || !actor.may_have_letters())
    return {};
  const auto connection = client_connection(call);
  admin_client admin{connection.access(), {.timeout_ms = count_timeout_ms}};
  const auto count = operations::count_waiting_letters(admin, actor);
  return count ? json(*count) : json();
}

result<json> get_actor(api_call& call) {
  return admin_requests::find_actor(call.admin, call.arguments.text("name")).and_then([&](const auto& actor) {
    return admin_requests::list_workers(call.admin).map(worker::with_record_text).map([&](const auto& workers) {
      auto out =
          actor_json(call, actor, workers, operations::actor_obstacles(actor, workers, full_disks_in(call.image())));
      out["letters_to_replay"] = out["lag"].is_null() ? json() : letters_to_replay(call, actor);
      return out;
    });
  });
}

result<json> get_topology(api_call& call) {
  json out{{"actors", json::array()},
           {"groups", json::array()},
           {"topics", json::array()},
           {"errors", json::array()},
           {"omitted", 0}};
  std::set<std::string> topics;
  auto actors = admin_requests::list_actors(call.admin);
  auto workers = actors.and_then([&](const auto&) { return admin_requests::list_workers(call.admin); })
                     .map(worker::with_record_text);
  out["node_names"] = json::object();
  if (workers)
    for (const auto& host : *workers)
      out["node_names"][std::to_string(host.node)] = host.name;
  const auto problems = workers ? operations::actor_problems(*workers, *actors) : std::vector<std::string>{};
  if (!workers)
    out["errors"].push_back("cannot list the actors: " + workers.error().detail);
  else
    for (const auto& [name, actor] : *actors) {
      out["actors"].push_back(actor_json(call, actor, *workers, problems));
      topics.insert(actor.inputs.begin(), actor.inputs.end());
      topics.insert(actor.outputs.begin(), actor.outputs.end());
      topics.insert(actor.tables.begin(), actor.tables.end());
      topics.insert(actor.dead_letter_topic);
    }
  if (auto groups = group_summaries(call))
    out.update(*groups);
  else
    out["errors"].push_back("cannot list the groups: " + groups.error().detail);
  for (const auto& group : out["groups"])
    for (const auto& topic : group.at("topics"))
      topics.insert(topic.at("name").get<std::string>());
  for (const auto& name : topics)
    if (const auto* topic = call.image().find_topic(name); topic && call.may_describe(name))
      out["topics"].push_back(topic_summary(*topic, call.stats()));
  return out;
}

template <admin_requests::actor_control Control>
result<json> post_actor_control(api_call& call) {
  return admin_requests::control_actor(call.admin, call.arguments.text("name"), Control, call.arguments.flag("dry_run"))
      .map(acknowledged);
}

} // namespace

route_list topology_api() {
  using admin_requests::actor_control;
  auto name = parameter::text("name").required();
  auto dry_run = parameter::flag("dry_run");
  return {{"topology", route_kind::read, get_topology},
          {"actor", route_kind::read, get_actor, {name}},
          {"actors/pause", route_kind::write, post_actor_control<actor_control::pause>, {name, dry_run}},
          {"actors/resume", route_kind::write, post_actor_control<actor_control::resume>, {name, dry_run}},
          {"actors/restart", route_kind::write, post_actor_control<actor_control::restart>, {name, dry_run}}};
}

} // namespace troupe::admin
