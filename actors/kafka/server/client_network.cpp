#include "actors/kafka/server/client_network.hpp"

#include "actors/interface/threads.hpp"

#include <algorithm>
#include <thread>

#include <caf/actor_system.hpp>

namespace troupe::kafka {

namespace {

constexpr std::size_t default_network_threads_max = 16;

// Detached like CAF's own threads, because the last connection may release a thread while running on it.
result<void> start_thread(caf::actor_system& system, std::shared_ptr<net::event_loop> loop, const std::string& name) {
  system.inc_detached_threads();
  try {
    std::thread{[&system, loop = std::move(loop), name]() mutable {
      name_thread(name);
      system.thread_started();
      std::exchange(loop, nullptr)->run();
      system.thread_terminates();
      system.dec_detached_threads();
    }}.detach();
  } catch (const std::system_error& cause) {
    system.dec_detached_threads();
    return fail(errc::io_error, "cannot start the thread " + name + ": " + cause.what());
  }
  return {};
}

} // namespace

thread_counts thread_counts_for(std::size_t configured) {
  auto network =
      configured > 0 ? configured : std::clamp<std::size_t>(available_cpus() / 2, 1, default_network_threads_max);
  return {network, (network + 1) / 2};
}

result<std::shared_ptr<client_network>> client_network::start(caf::actor_system& system, thread_counts counts) {
  std::shared_ptr<client_network> network{new client_network};
  network->open_by_thread_.resize(counts.network);
  for (std::size_t i = 0; i < counts.network + counts.login; ++i) {
    auto loop = net::event_loop::create();
    if (!loop)
      return fail(std::move(loop));
    network->loops_.push_back(*loop);
    auto name = i < counts.network ? "network-" + std::to_string(i) : "login-" + std::to_string(i - counts.network);
    if (auto started = start_thread(system, *loop, name); !started)
      return fail(std::move(started));
  }
  return network;
}

client_network::~client_network() {
  for (const auto& loop : loops_)
    loop->finish();
}

result<client_network::ticket> client_network::admit(const std::string& host, std::size_t total_max,
                                                     std::size_t host_max) {
  const std::lock_guard lock{mutex_};
  if (open_ >= total_max)
    return fail(errc::busy, std::to_string(open_) + " are open");
  if (auto open = open_by_host_.contains(host) ? open_by_host_[host] : 0; open >= host_max)
    return fail(errc::policy_violation, std::to_string(open) + " are open from " + host);
  auto thread = static_cast<std::size_t>(std::ranges::min_element(open_by_thread_) - open_by_thread_.begin());
  ++open_;
  ++open_by_host_[host];
  ++open_by_thread_[thread];
  auto login_threads = loops_.size() - open_by_thread_.size();
  auto login = login_threads == 0 ? thread : open_by_thread_.size() + admitted_++ % login_threads;
  return ticket{new connection_threads{loops_[thread], loops_[login]},
                [self = shared_from_this(), host, thread](const connection_threads* threads) {
                  self->release(host, thread);
                  delete threads;
                }};
}

void client_network::release(const std::string& host, std::size_t thread) {
  const std::lock_guard lock{mutex_};
  --open_;
  --open_by_thread_[thread];
  if (--open_by_host_[host] == 0)
    open_by_host_.erase(host);
}

} // namespace troupe::kafka
