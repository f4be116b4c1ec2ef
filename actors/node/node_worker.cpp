// The settings of a node's worker, from the node's options.
#include "actors/builtin/builtin_actors.hpp"
#include "actors/node/node_memory.hpp"
#include "actors/node/node_wiring.hpp"
#include "actors/registry/gateway.hpp"
#include "actors/remote/cluster_connection.hpp"
#include "actors/worker/any_thread/call_budget.hpp"
#include "actors/worker/any_thread/rocksdb_backends.hpp"
#include "actors/worker/any_thread/state_actor.hpp"
#include "actors/worker/handler/registry_link.hpp"
#include "actors/worker/placement/worker.hpp"

namespace troupe {

namespace {

/// Only a fallback: a node that dies is evicted from the groups at once.
constexpr std::int64_t worker_session_timeout_ms = 10'000;
/// Of the memory budget. The record cache gives way when this is used.
constexpr std::int64_t state_cache_divisor = 8;

/// For an actor's principal, which may be empty.
auto registry_links_of(const node_parts& parts) {
  using detail::registry_address;
  const auto& options = parts.options;
  result<registry_address> outside =
      registry_address{options.schema_registry_url, options.schema_registry_properties_file};
  if (options.schema_registry_url.empty())
    outside = fail(errc::invalid_config,
                   "node " + options.name + " has neither schema_registry_listener nor schema_registry_url");
  return [given = parts.ports.actor_schemas, gateway = parts.watch.schemas, outside,
          fallback = options.native_principal](const std::string& name) {
    auto call = [gateway, user = security::principal{name.empty() ? fallback : name}](const auto&... request) {
      auto got = gateway->call(request..., user);
      return registry_address::response{static_cast<int>(got.status), std::move(got.body)};
    };
    const auto address = gateway ? registry_address{.call = call} : outside;
    return given ? given : std::make_shared<detail::registry_link>([address] { return address; });
  };
}

} // namespace

supervision::child_options worker_child_of(caf::actor_system& system, const node_parts& parts,
                                           const node_shared& shared, const metadata_actors& cluster) {
  const auto& options = parts.options;
  worker::worker_settings settings;
  settings.node = node_id{options.node_id};
  settings.name = options.name;
  settings.is_broker = options.is_broker();
  if (parts.ports.actor_types)
    settings.types = *parts.ports.actor_types;
  for (const auto& [name, type] : settings.types.types())
    settings.own_types.push_back(name);
  settings.program_version = settings.types.version();
  add_builtin_actors(settings.types, options);
  settings.builtin_types = builtin_type_names();
  settings.builtin_traits = builtin_traits;
  settings.check_builtin = [](const metadata::actor_definition& actor) -> std::string {
    const auto found = may_be_own_type(actor.type) ? check_builtin_actor({actor, {}}) : config::mistakes{};
    return found.empty() ? "" : found.front().hint + "; if " + actor.type + " is a type of your own, start its program";
  };
  if (!parts.ports.runs_actors)
    settings.types = {};
  for (const auto& voter : options.voters)
    settings.voters.emplace_back(voter.node_id);
  settings.topic_defaults = std::make_shared<const metadata::topic_defaults>(parts.defaults);
  settings.history_replicas = options.offsets_topic_replication_factor;
  settings.cache = cluster.cache;
  settings.gate = cluster.gate;
  settings.connect = [&system, listener = cluster.native_listener, clock = parts.ports.clock,
                      own_threads = parts.ports.own_threads, seed = parts.ports.seed,
                      fallback = options.native_principal](const std::optional<std::string>& name) {
    auto principal = name ? security::principal{name->empty() ? fallback : *name} : security::principal::internal();
    auto connection = remote::connect_in_node(system, listener, principal);
    auto owner =
        std::make_shared<std::pair<remote::cluster_connection, cluster_access>>(connection, connection.access());
    owner->second.clock = clock;
    owner->second.own_threads = own_threads;
    owner->second.seed = seed;
    return std::shared_ptr<const cluster_access>{owner, &owner->second};
  };
  settings.schemas = registry_links_of(parts);
  settings.backends = parts.ports.actor_states;
  if (!settings.backends)
    settings.backends = worker::make_rocksdb_backends(
        options.data_directory + "/actors",
        static_cast<std::size_t>(parts.ports.pools->plan.budget_bytes / state_cache_divisor));
  if (parts.ports.own_threads)
    worker::set_call_budget(parts.ports.descriptors.call_attempts,
                            static_cast<std::size_t>(parts.ports.pools->plan.budget_bytes));
  settings.board = shared.workers;
  settings.log = parts.watch.supervision;
  settings.has_own_threads = parts.ports.own_threads;
  settings.session_timeout_ms = std::min(std::max(worker_session_timeout_ms, options.group_min_session_timeout_ms),
                                         options.group_max_session_timeout_ms);
  settings.stop_timeout_ms = stage_timeout_of(options).count();
  return {.start = [&system, settings]() -> result<caf::actor> { return worker::spawn_worker(system, settings); },
          .stop = worker::ask_to_finish};
}

} // namespace troupe
