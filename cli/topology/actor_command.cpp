// troupe actor list|describe|pause|resume|restart
#include "cli/commands.hpp"
#include "cli/common/client_command.hpp"
#include "cli/common/json.hpp"
#include "cli/common/text_table.hpp"
#include "cli/topology/actor_admin.hpp"

#include <ostream>
#include <set>

namespace troupe::command {

namespace {

struct actor_arguments {
  connection_arguments connection;
  bool is_json = false;
  std::string name;
};

/// Records behind the committed offsets, by instance.
result<std::map<std::int32_t, std::int64_t>> instance_lags(admin_client& admin,
                                                           const metadata::actor_definition& actor) {
  auto committed = admin.committed_offsets(actor.name);
  if (!committed)
    return fail(std::move(committed));
  std::map<std::int32_t, std::int64_t> lags{{0, 0}};
  for (auto& topic : actor.inputs) {
    auto first = admin.list_offsets(topic, admin_client::earliest);
    auto last = first ? admin.list_offsets(topic, admin_client::latest) : first;
    if (!last)
      return fail(std::move(last));
    for (auto [partition, end] : *last) {
      auto next = std::max((*first)[partition], (*committed)[topic][partition]);
      auto instance = actor.placement == metadata::actor_placement::singleton ? 0 : partition.value();
      lags[instance] += std::max<std::int64_t>(0, end.value() - next.value());
    }
  }
  return lags;
}

struct placed_instance {
  std::string node = {}; ///< empty: no node runs it
  worker::instance_status status = {};

  std::string state() const { return std::string{node.empty() ? "unassigned" : name(status.state)}; }
};

std::multimap<std::int32_t, placed_instance> instances_of(const std::string& actor,
                                                          const std::vector<worker::node_report>& workers) {
  std::multimap<std::int32_t, placed_instance> all;
  for (auto& host : workers)
    for (auto& status : host.instances)
      if (status.actor == actor)
        all.emplace(status.instance, placed_instance{host.name, status});
  return all;
}

std::string missing_host(const metadata::actor_definition& actor, const std::vector<worker::node_report>& workers) {
  auto can_host = [&](auto& host) {
    return std::ranges::count(host.types, actor.type) > 0
           && (actor.nodes.empty() || std::ranges::count(actor.nodes, host.name) > 0);
  };
  return std::ranges::any_of(workers, can_host) ? "" : "none of its nodes is running with the type " + actor.type;
}

json actor_status(admin_client& admin, const metadata::actor_definition& actor,
                  const std::vector<worker::node_report>& workers) {
  auto instances = instances_of(actor.name, workers);
  auto lags = instance_lags(admin, actor);
  auto last_error = lags ? missing_host(actor, workers) : "cannot read the lag: " + sentence_of(lags.error());
  std::int64_t total_lag = 0;
  if (lags)
    for (auto [number, lag] : *lags) {
      total_lag += lag;
      if (!instances.contains(number) && !instances.contains(worker::no_instance))
        instances.emplace(number, placed_instance{});
    }
  auto rows = json::array();
  std::set<std::string> nodes;
  std::set<std::string> states;
  std::uint64_t restarts = 0;
  for (auto& [number, one] : instances) {
    auto& status = one.status;
    rows.push_back({{"instance", number == worker::no_instance ? json() : json(number)},
                    {"node", one.node},
                    {"state", one.state()},
                    {"lag", lags && lags->contains(number) ? json(lags->at(number)) : json()},
                    {"handled", status.handled},
                    {"dead_letters", status.dead_letters},
                    {"store_bytes", status.store_bytes},
                    {"restarts", status.restarts},
                    {"last_error", status.last_error}});
    nodes.insert(one.node);
    states.insert(one.state());
    restarts += status.restarts;
    if (!status.last_error.empty())
      last_error = status.last_error;
  }
  nodes.erase("");
  return {{"name", actor.name},
          {"type", actor.type},
          {"state", CLI::detail::join(states)},
          {"nodes", nodes},
          {"lag", lags ? json(total_lag) : json()},
          {"restarts", restarts},
          {"last_error", last_error},
          {"configs", to_configs(actor)},
          {"instances", rows}};
}

std::string status_cell(const json& value) {
  if (value.empty() || value == "")
    return "-";
  if (value.is_array())
    return CLI::detail::join(value.get<std::vector<std::string>>());
  return value.is_string() ? value.get<std::string>() : value.dump();
}

/// The members of each object, up to last_error.
std::string status_table(const json& objects) {
  text_table table;
  for (auto& object : objects) {
    std::vector<std::string> heading;
    std::vector<std::string> cells;
    for (auto member = object.begin(); heading.empty() || heading.back() != "last_error"; ++member) {
      heading.push_back(member.key());
      cells.push_back(status_cell(member.value()));
    }
    if (table.empty())
      table.row(std::move(heading));
    table.row(std::move(cells));
  }
  return table.str();
}

result<metadata::actor_definition> find_actor(admin_client& admin, const std::string& name) {
  auto actors = list_actors(admin);
  if (!actors)
    return fail(std::move(actors));
  if (!actors->contains(name))
    return fail(errc::not_found, "there is no actor '" + name + "'; `troupe actor list` shows all");
  return actors->at(name);
}

int show_actors(const actor_arguments& arguments, const streams& to, admin_client& admin) {
  auto actors = list_actors(admin);
  auto workers = actors.and_then([&](auto&) { return list_workers(admin); });
  if (!workers)
    return report(to, workers.error());
  auto all = json::array();
  for (auto& [name, actor] : *actors)
    if (auto status = actor_status(admin, actor, *workers); arguments.is_json)
      to.out << to_line(status);
    else
      all.push_back(std::move(status));
  to.out << status_table(all);
  return exit_done;
}

int show_actor(const actor_arguments& arguments, const streams& to, admin_client& admin) {
  auto actor = find_actor(admin, arguments.name);
  auto workers = actor.and_then([&](auto&) { return list_workers(admin); });
  if (!workers)
    return report(to, workers.error());
  auto status = actor_status(admin, *actor, *workers);
  text_table configs;
  for (auto& [key, value] : to_configs(*actor))
    configs.row({key, value});
  if (arguments.is_json)
    to.out << to_line(status);
  else
    to.out << status_table(json::array({status})) << '\n' << configs.str() << '\n' << status_table(status["instances"]);
  return exit_done;
}

enum class actor_control : std::uint8_t { pause, resume, restart };

template <actor_control Control>
int control_actor(const actor_arguments& arguments, const streams& to, admin_client& admin) {
  auto done = find_actor(admin, arguments.name).and_then([&](const metadata::actor_definition& actor) {
    if (Control == actor_control::restart)
      return alter_actor(
          admin, actor.name,
          {{std::string{metadata::actor_restart_epoch_key}, std::to_string(actor.restart_epoch % INT64_MAX + 1)}});
    return alter_actor(admin, actor.name,
                       {{std::string{metadata::actor_paused_key}, Control == actor_control::pause ? "true" : "false"}});
  });
  if (!done)
    return report(to, done.error());
  std::string verb = std::array{"pause", "resume", "restart"}[static_cast<std::size_t>(Control)];
  to.out << (arguments.is_json ? to_line(json{{"name", arguments.name}, {"requested", verb}})
                               : "actor " + arguments.name + ": " + verb + " requested\n");
  return exit_done;
}

} // namespace

void add_actor_commands(CLI::App& app, invocation& chosen) {
  auto* actor = add_command(app, "actor", "Inspect, pause, resume and restart the actors that a topology has placed.",
                            "  troupe actor list\n");
  actor->require_subcommand(1);
  add_listing_command(*actor, chosen, "list", "List the actors with their state, nodes, lag, restarts and last error.",
                      "  troupe actor list --json\n", show_actors);
  auto add = [&](const std::string& name, const std::string& description, client_action<actor_arguments> action) {
    auto added =
        add_listing_command(*actor, chosen, name, description, "  troupe actor " + name + " counter\n", action);
    added->add_option("ACTOR", added.arguments->name, "The name of the actor")->required();
  };
  add("describe", "Show an actor's definition and each of its instances.", show_actor);
  add("pause", "Make an actor commit and stop handling records until it is resumed.",
      control_actor<actor_control::pause>);
  add("resume", "Continue a paused actor from its commits.", control_actor<actor_control::resume>);
  add("restart", "Restart every instance of an actor from its commits, failed ones too.",
      control_actor<actor_control::restart>);
}

} // namespace troupe::command
