#include "actors/kafka/server/client_network.hpp"

#include "actors/interface/threads.hpp"
#include "actors/kafka/server/login_queue.hpp"

#include <algorithm>

namespace troupe::kafka {

namespace {

constexpr std::size_t default_network_threads_max = 16;
/// Each connection has a fixed login thread, so a single turn for each thread would leave some of them idle.
constexpr std::size_t turns_per_login_thread = 4;

} // namespace

thread_counts thread_counts_for(std::size_t configured) {
  auto network =
      configured > 0 ? configured : std::clamp<std::size_t>(available_cpus() / 2, 1, default_network_threads_max);
  return {network, (network + 1) / 2};
}

client_network::client_network(caf::actor_system& system, std::size_t network_threads)
    : initial_threads_(network_threads), network_(system, "network"), login_(system, "login") {}

result<std::shared_ptr<client_network>> client_network::start(caf::actor_system& system, thread_counts counts) {
  std::shared_ptr<client_network> network{new client_network{system, counts.network}};
  network->logins_ = std::make_shared<login_queue>(turns_per_login_thread * std::max<std::size_t>(counts.login, 1));
  return network->resize(0).and_then([&] { return network->login_.resize(counts.login); }).transform([&] {
    network->accept_loop_ = network->network_.assign();
    return network;
  });
}

result<void> client_network::resize(std::size_t network_threads) {
  return network_.resize(network_threads > 0 ? network_threads : initial_threads_);
}

result<client_network::ticket> client_network::admit(const std::string& host, std::size_t total_max,
                                                     std::size_t host_max) {
  const std::lock_guard lock{mutex_};
  if (open_ >= total_max)
    return fail(errc::busy, std::to_string(open_) + " are open");
  if (auto open = open_by_host_.contains(host) ? open_by_host_[host] : 0; open >= host_max)
    return fail(errc::policy_violation, std::to_string(open) + " are open from " + host);
  ++open_;
  ++open_by_host_[host];
  auto network = network_.assign();
  auto login = login_.assign();
  return ticket{new connection_threads{network, login ? login : network},
                [self = shared_from_this(), host](const connection_threads* threads) {
                  self->release(host);
                  delete threads;
                }};
}

void client_network::release(const std::string& host) {
  const std::lock_guard lock{mutex_};
  --open_;
  if (--open_by_host_[host] == 0)
    open_by_host_.erase(host);
}

} // namespace troupe::kafka
