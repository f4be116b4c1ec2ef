#include "actors/interface/threads.hpp"
#include "actors/peer/peer_gate.hpp"

#include <algorithm>

#include <spdlog/spdlog.h>

namespace troupe::peer {

namespace {

constexpr std::size_t peer_threads_max = 8;

result<socket_address> listening_address(const peer_settings& settings) {
  auto addresses = resolve(settings.host, settings.port, true);
  if (!addresses)
    return fail(std::move(addresses));
  if (!settings.tls.any() && !settings.allows_plaintext
      && !std::all_of(addresses->begin(), addresses->end(), [](auto& one) { return one.is_loopback(); }))
    return fail(
        errc::invalid_argument,
        "refusing to listen for other nodes at " + to_string(settings.host, settings.port)
            + " without TLS, which would allow unauthenticated access: give the peer listener a certificate, a key "
              "and a CA (`troupe cert` makes them), or a loopback address such as 127.0.0.1");
  auto& where = addresses->front();
  if (where.is_loopback() && where.host() != settings.host && settings.host != "localhost")
    spdlog::warn(
        "peer_gate: '{}' is {} on this machine (see /etc/hosts): nodes on other machines do not reach this one; "
        "write bind_host = \"::\" under its [[node]] to listen on every interface",
        settings.host, where.host());
  return where;
}

/// Null without TLS.
result<tls_context_ptr> load_tls(const peer_settings& settings) {
  auto& files = settings.tls;
  if (!files.any())
    return tls_context_ptr{};
  if (!files.all())
    return fail(errc::invalid_argument, std::string{"TLS between nodes needs a certificate, a key and a CA, and the "}
                                            + (files.certificate.empty() ? "certificate"
                                               : files.key.empty()       ? "key"
                                                                         : "CA")
                                            + " is missing");
  return tls_context::load(files, settings.self);
}

} // namespace

result<started_peers> start_peers(caf::actor_system& system, peer_settings settings) {
  auto where = listening_address(settings);
  if (!where)
    return fail(std::move(where));
  auto tls = load_tls(settings);
  if (!tls)
    return fail(std::move(tls));
  auto environment = std::make_shared<link_environment>();
  environment->self = {settings.self, node_id{-1}, settings.incarnation, 0, settings.cluster_id};
  environment->self.versions = settings.versions;
  environment->self.expected_cluster = settings.expected_cluster;
  environment->threads = std::make_shared<loop_threads>(system, "peer");
  if (auto started = environment->threads->resize(
          std::min(std::max(available_cpus() / 2, settings.connections), peer_threads_max));
      !started)
    return fail(std::move(started));
  environment->connections = settings.connections;
  environment->timeouts = settings.timeouts;
  environment->metrics = settings.metrics;
  environment->welcome = settings.welcome;
  environment->supervision = settings.supervision;
  environment->warnings = settings.warnings;
  environment->loopback_only = !*tls && !settings.allows_plaintext;
  door_settings entrance;
  entrance.self = environment->self;
  entrance.where = *where;
  entrance.connect_timeout_ms = settings.timeouts.connect_ms;
  entrance.greeting_timeout_ms = settings.timeouts.greeting_ms;
  entrance.metrics = settings.metrics;
  entrance.attempts_max = std::min(entrance.attempts_max, settings.handshakes_max);
  entrance.tls = *tls;
  entrance.welcome = settings.welcome;
  auto opened = door::open(std::move(entrance));
  if (!opened)
    return fail(std::move(opened));
  if (*tls && settings.metrics)
    settings.metrics->certificate_expires_s.set((*tls)->expires_at_s());
  environment->entrance = std::move(*opened);
  auto port = environment->entrance->port();
  return started_peers{spawn_peer_gate(system, std::move(environment)), port};
}

} // namespace troupe::peer
