#include "actors/node/node_system.hpp"

#include "actors/interface/threads.hpp"
#include "actors/peer/peer_settings.hpp"
#include "actors/peer/process_identity.hpp"
#include "actors/scheduler/standby_sharing.hpp"

#include <algorithm>
#include <array>
#include <atomic>

#include <caf/io/middleman.hpp>
#include <caf/thread_hook.hpp>
#include <sys/prctl.h>

namespace troupe {

namespace {

/// CAF calls both its workers and its I/O thread "caf.multiplexer".
class thread_namer final : public caf::thread_hook {
public:
  void init(caf::actor_system& system) override { system_ = &system; }
  void thread_started() override {
    std::array<char, 16> name{};
    ::prctl(PR_GET_NAME, name.data());
    if (std::string_view given{name.data()}; given != "caf.multiplexer" && given != "caf.worker")
      return;
    auto number = workers_++;
    name_thread("worker-" + std::to_string(number));
    if (number == 0)
      system_->middleman().backend().post([] { name_thread("peer-io"); });
  }
  void thread_terminates() override {}

private:
  caf::actor_system* system_ = nullptr;
  std::atomic<int> workers_{0};
};

} // namespace

std::size_t worker_threads_for(std::int32_t configured) {
  return configured > 0 ? static_cast<std::size_t>(configured) : std::max<std::size_t>(2, available_cpus()) - 1;
}

node_system_config::node_system_config(std::int32_t workers) {
  add_thread_hook<thread_namer>();
  load<caf::io::middleman>();
  peer::add_peer_messages(*this);
  peer::use_random_identity(*this);
  // Sharing one queue costs less CPU and wakes faster than stealing on few cores; connections and disks have
  // threads of their own.
  load<standby_coordinator>();
  set("scheduler.max-threads", worker_threads_for(workers) + standby_threads);
  set("middleman.workers", std::size_t{0});
}

} // namespace troupe
