#include "actors/remote/link_threads.hpp"

#include "actors/interface/threads.hpp"

#include <algorithm>
#include <map>
#include <mutex>

namespace troupe::remote {

namespace {

/// Holds no lease: an actor system waits for its threads, so an idle one would keep a program from exiting.
class link_thread_table {
public:
  result<loop_threads::lease> assign(caf::actor_system& system, const std::string& server) {
    const std::lock_guard lock{mutex_};
    std::erase_if(by_system_, [](const auto& entry) {
      return std::ranges::all_of(entry.second, [](const slot& one) { return one.thread.expired(); });
    });
    auto& slots = by_system_.try_emplace(&system, link_threads_max()).first->second;
    auto chosen = std::ranges::find_if(slots, [&](const slot& one) { return one.serves(server); });
    if (chosen == slots.end())
      chosen = std::ranges::min_element(slots, {}, [](const slot& one) { return one.thread.use_count(); });
    auto thread = chosen->thread.lock();
    if (!thread) {
      auto started = start_loop_thread(system, "client-" + std::to_string(chosen - slots.begin()));
      if (!started)
        return started;
      thread = std::move(*started);
      *chosen = {thread, {}};
    }
    if (!chosen->serves(server))
      chosen->servers.push_back(server);
    return thread;
  }

private:
  struct slot {
    std::weak_ptr<net::event_loop> thread;
    std::vector<std::string> servers;

    bool serves(const std::string& server) const {
      return !thread.expired() && std::ranges::count(servers, server) > 0;
    }
  };

  std::mutex mutex_;
  std::map<const caf::actor_system*, std::vector<slot>> by_system_;
};

} // namespace

std::size_t link_threads_max() {
  static const auto cpus = available_cpus();
  return cpus == 1 ? 1 : std::clamp<std::size_t>(cpus / 2, 2, 8);
}

result<loop_threads::lease> link_thread_for(caf::actor_system& system, const server_address& server) {
  static auto* const table = new link_thread_table; // never destroyed: links may still start while the process exits
  return table->assign(system, server.to_string());
}

} // namespace troupe::remote
