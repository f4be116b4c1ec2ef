// Waiting from plain code such as main() or a test, in real or virtual time. A scheduled actor must not use it.
#pragma once

#include <troupe/cluster_access.hpp>
#include <troupe/error.hpp>

#include <chrono>
#include <future>
#include <memory>
#include <optional>

namespace troupe::client {

/// A value that a callback or an actor sets once and one thread waits for. Copies share the value.
template <class T>
class awaited {
public:
  void set(T value) const { shared_->promise.set_value(std::move(value)); }

  /// Takes the value, or returns nothing after `timeout`.
  std::optional<T> wait(const cluster_access& cluster, std::chrono::milliseconds timeout) const {
    auto is_set = [this](std::chrono::milliseconds within) {
      return shared_->future.wait_for(within) == std::future_status::ready;
    };
    if (cluster.run_until ? cluster.run_until([&] { return is_set({}); }, timeout) : is_set(timeout))
      return shared_->future.get();
    return std::nullopt;
  }

private:
  struct state {
    std::promise<T> promise;
    std::future<T> future = promise.get_future();
  };

  std::shared_ptr<state> shared_ = std::make_shared<state>();
};

/// The monotonic time of an actor system.
inline std::int64_t monotonic_ms(caf::actor_system& system) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(system.clock().now().time_since_epoch()).count();
}

inline void sleep_for(const cluster_access& cluster, std::chrono::milliseconds time) {
  awaited<bool>{}.wait(cluster, time);
}

/// Sends a request to an actor and waits for its response: `ask<producer_closed>(cluster, producer, close_producer{})`.
/// Errors: timed_out; shutting_down if the actor has terminated.
template <class Response, class Handle, class Message>
result<Response> ask(const cluster_access& cluster, const Handle& to, Message message,
                     std::chrono::milliseconds timeout = std::chrono::minutes{3}) {
  awaited<result<Response>> outcome;
  auto asker = cluster.system().spawn([=](caf::event_based_actor* self) {
    auto finish = [=](result<Response> what) {
      outcome.set(std::move(what));
      self->demonitor(to.address());
      self->quit();
    };
    auto gone = [=] { finish(fail(errc::shutting_down, "the actor has terminated")); };
    self->monitor(to);
    self->set_down_handler([=](caf::down_msg&) { gone(); });
    self->request(caf::actor_cast<caf::actor>(to), caf::infinite, message)
        .then([=](Response& response) { finish(std::move(response)); }, [=](const caf::error&) { gone(); });
  });
  if (auto response = outcome.wait(cluster, timeout))
    return std::move(*response);
  caf::anon_send_exit(asker, caf::exit_reason::user_shutdown);
  return fail(errc::timed_out, "the actor did not respond");
}

} // namespace troupe::client
