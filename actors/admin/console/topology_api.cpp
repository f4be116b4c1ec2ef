// Placed actors, and the graph of actors, groups and topics.
#include "actors/admin/console/api.hpp"
#include "actors/admin/console/error_text.hpp"
#include "actors/admin/console/failure_api.hpp"
#include "actors/admin/full_disks.hpp"
#include "actors/admin/problem_watch.hpp"
#include "actors/admin_client/actor_recovery.hpp"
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
    return admin_requests::queue_lag(call.admin, actor);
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
              {"letter_topic", actor.may_have_letters() ? metadata::letter_topic(actor) : ""},
              {"paused", actor.paused},
              {"is_queue", actor.is_queue()},
              {"is_stateless", traits.is_stateless},
              {"windows_show_results", traits.windows_show_results},
              {"endpoint", topology::actor_endpoint(actor, traits)},
              {"problems", problems},
              {"warnings", topology::actor_warnings(workers, actor, admin_requests::wall_ms_of(call.admin), traits)}});
  return out;
}

void warn_of_waiting_letters(json& actor) {
  actor["warnings"].push_back("actor " + actor.at("name").get<std::string>()
                              + " has dead letters that wait for a replay");
}

/// The counters and errors of the instances begin at each start, so this reads the dead-letter topic.
void add_waiting_letters(api_call& call, const metadata::actor_definition& actor, json& out) {
  constexpr std::size_t shown_errors_max = 5;
  out["letters_to_replay"] = nullptr;
  if (out["lag"].is_null() || (!actor.is_queue() && !actor.may_have_letters()))
    return;
  std::set<std::string> errors;
  auto note_error = [&](partition_id, const client::received_record& letter, bool) {
    if (errors.size() < shown_errors_max)
      errors.insert(letter_error(letter));
  };
  out.update(waiting_letters_json(call, [&](admin_client& admin) {
    return operations::count_waiting_letters(admin, actor, {.on_letter = note_error});
  }));
  out["letter_errors"] = errors;
  if (!errors.empty())
    warn_of_waiting_letters(out);
}

result<json> get_actor(api_call& call) {
  return admin_requests::find_actor(call.admin, call.arguments.text("name")).and_then([&](const auto& actor) {
    return admin_requests::list_workers(call.admin)
        .transform(worker::with_record_text)
        .transform([&](const auto& workers) {
          auto out = actor_json(call, actor, workers,
                                operations::actor_obstacles(actor, workers, full_disks_in(call.image())));
          add_waiting_letters(call, actor, out);
          return out;
        });
  });
}

result<json> get_topology(api_call& call) {
  json out{{"actors", json::array()},        {"groups", json::array()}, {"topics", json::array()},
           {"denied_topics", json::array()}, {"errors", json::array()}, {"omitted", 0}};
  std::set<std::string> topics;
  auto actors = admin_requests::list_actors(call.admin);
  auto workers = actors.and_then([&](const auto&) { return admin_requests::list_workers(call.admin); })
                     .transform(worker::with_record_text);
  out["node_names"] = json::object();
  if (workers)
    for (const auto& host : *workers)
      out["node_names"][std::to_string(host.node)] = host.name;
  const auto problems = workers ? operations::actor_problems(*workers, *actors) : std::vector<std::string>{};
  // Counting the letters of every actor would be too slow for a poll.
  const auto& environment = call.request.environment;
  environment.problems->refresh(environment, [] {});
  const auto with_letters = environment.problems->with_dead_letters();
  if (!workers)
    out["errors"].push_back("cannot list the actors: " + with_codes_in_words(workers.error().detail));
  else
    for (const auto& [name, actor] : *actors) {
      out["actors"].push_back(actor_json(call, actor, *workers, problems));
      if (with_letters.contains(name))
        warn_of_waiting_letters(out["actors"].back());
      topics.insert(actor.inputs.begin(), actor.inputs.end());
      topics.insert(actor.outputs.begin(), actor.outputs.end());
      topics.insert(actor.tables.begin(), actor.tables.end());
      topics.insert(actor.dead_letter_topic);
    }
  if (auto groups = group_summaries(call))
    out.update(*groups);
  else
    out["errors"].push_back("cannot list the groups: " + with_codes_in_words(groups.error().detail));
  for (const auto& group : out["groups"])
    for (const auto& topic : group.at("topics"))
      topics.insert(topic.at("name").get<std::string>());
  for (const auto& name : topics)
    if (!name.empty() && !call.may_describe(name)) // whether or not it exists
      out["denied_topics"].push_back(name);
    else if (const auto* topic = call.image().find_topic(name))
      out["topics"].push_back(topic_summary(*topic, call.stats()));
  return out;
}

template <admin_requests::actor_control Control>
result<json> post_actor_control(api_call& call) {
  return admin_requests::control_actor(call.admin, call.arguments.text("name"), Control, call.arguments.flag("dry_run"))
      .transform(acknowledged);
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
