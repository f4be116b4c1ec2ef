// Finds the actors of a real actor system by name, without asking their supervisors.
#pragma once

#include "actors/kafka/server/kafka_listener.hpp"

#include <map>
#include <mutex>
#include <set>
#include <string>

#include <caf/all.hpp>
#include <caf/policy/work_sharing.hpp>
#include <caf/scheduler/coordinator.hpp>

namespace troupe::test {

using actors_by_name = std::map<std::string, std::set<caf::actor_addr>, std::less<>>;

/// A scheduling policy that records every actor that it runs, until the actor terminates.
class actor_census : public caf::policy::work_sharing {
public:
  template <class Worker>
  void before_resume(Worker*, caf::resumable* job) {
    if (auto* actor = dynamic_cast<caf::scheduled_actor*>(job))
      add(actor);
    if (auto* listener = dynamic_cast<kafka::listener_actor*>(job)) // its connections run on network threads
      for (const auto& connection : listener->state.connections)
        add(caf::actor_cast<caf::scheduled_actor*>(connection));
  }

  /// For actors that the scheduler does not run.
  static void add(caf::scheduled_actor* actor) {
    std::unique_lock lock{mutex_};
    auto& same_name = running_[actor->name()];
    if (!same_name.insert(actor->address()).second)
      return;
    lock.unlock();
    actor->attach_functor([&same_name, address = actor->address()] {
      const std::lock_guard guard{mutex_};
      same_name.erase(address);
    });
  }

  static actors_by_name running() {
    const std::lock_guard lock{mutex_};
    return running_;
  }

private:
  static inline std::mutex mutex_;
  static inline actors_by_name running_;
};

} // namespace troupe::test
