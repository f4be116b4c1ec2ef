#include "actors/node/node_system.hpp"

#include "actors/interface/threads.hpp"
#include "actors/scheduler/standby_sharing.hpp"

#include <algorithm>
#include <array>
#include <atomic>

#include <caf/thread_hook.hpp>
#include <sys/prctl.h>

namespace troupe {

namespace {

/// CAF gives all its workers one name, which in 0.17.6 is "caf.multiplexer".
class thread_namer final : public caf::thread_hook {
public:
  void init(caf::actor_system&) override {}
  void thread_started() override {
    std::array<char, 16> name{};
    ::prctl(PR_GET_NAME, name.data());
    if (std::string_view given{name.data()}; given != "caf.multiplexer" && given != "caf.worker")
      return;
    name_thread("worker-" + std::to_string(workers_++));
  }
  void thread_terminates() override {}

private:
  std::atomic<int> workers_{0};
};

} // namespace

std::size_t worker_threads_for(std::int32_t configured) {
  return configured > 0 ? static_cast<std::size_t>(configured) : std::max<std::size_t>(2, available_cpus()) - 1;
}

node_system_config::node_system_config(std::int32_t workers) {
  add_thread_hook<thread_namer>();
  // Sharing one queue costs less CPU and wakes faster than stealing on few cores; connections and disks have
  // threads of their own.
  load<standby_coordinator>();
  set("scheduler.max-threads", worker_threads_for(workers) + standby_threads);
}

} // namespace troupe
