#include "actors/node/node_startup.hpp"

#include "actors/admin/admin_listener.hpp"
#include "actors/node/host_lookup.hpp"
#include "actors/node/node_listeners.hpp"
#include "actors/node/node_watch.hpp"
#include "config/node/host_checks.hpp"
#include "config/node/http_listener.hpp"
#include "runtime/net/socket.hpp"

#include <spdlog/spdlog.h>
#include <sys/resource.h>

namespace troupe {

/// A socket that is bound but does not listen. It keeps a port from being given to an outgoing connection, also while
/// its listener restarts.
class port_reservation {
public:
  net::unique_socket socket;
};

namespace {

constexpr auto admin_open_timeout = std::chrono::seconds{10};

/// The broker registers its endpoints before its listeners open, so it must know their ports by then.
result<void> choose_port(config::listener_options& listener, node_ports& ports) {
  auto socket = net::bind_to({listener.host, 0});
  if (!socket)
    return fail(std::move(socket));
  listener.port = net::port_of(socket->get());
  ports.reservations.push_back(std::make_shared<port_reservation>(port_reservation{std::move(*socket)}));
  return {};
}

/// A node that failed only after it had joined its cluster would leave a registered broker behind.
result<void> reserve_ports(node_parts& parts) {
  const auto& options = parts.options;
  std::vector<std::pair<std::string, net::address>> wanted;
  auto add = [&](std::string_view option, const net::address& where) {
    wanted.emplace_back(option, net::address{host_to_bind(where, options), where.port});
  };
  if (options.is_broker())
    for (const auto& listener : options.listeners)
      add("the Kafka listener", {listener.host, listener.port});
  for (const auto& [option, where] : config::http_endpoints(options)) {
    const auto is_open_or_optional = option == "admin_listener" && (parts.admin_listener || where.may_fail);
    if (!is_open_or_optional)
      add(option, {where.host, where.port});
  }
  for (const auto& [name, where] : wanted) {
    auto socket = net::bind_to(where);
    if (!socket)
      return fail(socket.error().code, name + ' ' + socket.error().detail);
    parts.ports.reservations.push_back(std::make_shared<port_reservation>(port_reservation{std::move(*socket)}));
  }
  return {};
}

result<void> budget_descriptors(const config::node_options& options, node_ports& ports) {
  rlimit limit{RLIM_INFINITY, RLIM_INFINITY};
  ::getrlimit(RLIMIT_NOFILE, &limit);
  auto threads = client_threads_of(options);
  auto& budget = ports.descriptors = divide_descriptors(limit.rlim_cur, options, threads.network + threads.login);
  auto& sizes = ports.sizes;
  sizes.segments.open_files_max = std::min(sizes.segments.open_files_max, budget.written_segments);
  auto& read_segments = sizes.reading.open_segments_max;
  if (read_segments == node_sizes{}.reading.open_segments_max || read_segments > budget.read_segments)
    read_segments = budget.read_segments;
  if (!options.is_broker())
    return {};
  if (budget.client_connections == 0)
    return fail(errc::invalid_argument, "the limit of " + std::to_string(limit.rlim_cur)
                                            + " open files leaves none for clients: raise `ulimit -n` or LimitNOFILE");
  if (budget.client_connections < static_cast<std::size_t>(options.connections_max))
    spdlog::warn("node: the limit of {} open files allows {} client connections, but connections_max is {}: raise "
                 "`ulimit -n` or LimitNOFILE",
                 limit.rlim_cur, budget.client_connections, options.connections_max);
  return {};
}

/// Null if the listener is off or its port is taken. In the second case the supervisor tries again and reports it.
std::shared_ptr<admin_handover> open_admin_early(caf::actor_system& system, const node_parts& parts) {
  auto where = config::parse_admin_listener(parts.options.admin_listener, {});
  if (!where || !*where)
    return nullptr;
  auto listener = spawn_admin_listener(system, parts, **where);
  if (!listener)
    return nullptr;
  auto handover = std::make_shared<admin_handover>(*listener);
  caf::scoped_actor self{system};
  self->request(*listener, admin_open_timeout, admin::open_admin_listener{})
      .receive([](std::uint16_t) {}, [&handover](const caf::error&) { handover = nullptr; });
  return handover;
}

} // namespace

admin_handover::~admin_handover() {
  if (listener_)
    caf::anon_send_exit(listener_, caf::exit_reason::user_shutdown);
}

result<caf::actor> spawn_admin_listener(caf::actor_system& system, const node_parts& parts,
                                        const config::admin_address& where) {
  admin::admin_settings settings{where.host, where.port};
  settings.connections_max = std::min(settings.connections_max, parts.ports.descriptors.admin_connections);
  settings.allowed_hosts = parts.options.admin_allowed_hosts;
  settings.tls = admin_tls_of(where, parts.options);
  parts.ports.certificates->follow("admin", settings.tls);
  return admin::spawn_admin_listener(system, settings, parts.watch);
}

result<node_parts> prepare_node(caf::actor_system& system, config::node_options options, node_ports ports) {
  if (!ports.open_listeners)
    return open_node(options, ports);
  if (auto foreign = config::check_foreign_data(options))
    return fail(errc::wrong_format, foreign->message());
  if (auto unused = config::check_unused_data(options))
    spdlog::warn("node: {}", unused->message());
  if (auto checked = check_listener_security(options); !checked)
    return fail(std::move(checked));
  if (auto divided = budget_descriptors(options, ports); !divided)
    return fail(std::move(divided));
  if (auto resolved = await_listener_hosts(options); !resolved)
    return fail(std::move(resolved));
  for (auto& listener : options.listeners)
    if (listener.port == 0)
      if (auto chosen = choose_port(listener, ports); !chosen)
        return fail(std::move(chosen));
  if (auto opened = open_security(options, ports); !opened)
    return fail(std::move(opened));
  node_parts recovering;
  recovering.options = std::move(options);
  recovering.ports = std::move(ports);
  recovering.watch = watch_of(recovering);
  watch_process(recovering.watch);
  auto listener = open_admin_early(system, recovering);
  auto parts = open_node(recovering.options, recovering.ports);
  if (!parts)
    return parts;
  parts->admin_listener = std::move(listener);
  if (auto reserved = reserve_ports(*parts); !reserved)
    return fail(std::move(reserved));
  return parts;
}

} // namespace troupe
