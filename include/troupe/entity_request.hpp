// Asks an entity from any CAF actor, without blocking.
//
//     troupe::request(self, cluster, accounts["ada"], deposit{100})
//         .then([](std::int64_t balance) { ... }, [](const caf::error& why) { ... });
//
// In a placed CAF actor, troupe::actor_calls{context} stands for the cluster. The current call then lasts until the
// continuation has returned, so that may use the context, unless the call is `started`. Requests that are in flight
// together may take effect in any order.
#pragma once

#include <troupe/actor_calls.hpp>

#include <caf/all.hpp>

namespace troupe {

namespace detail {

/// Keeps the call of a CAF handler open, if `cluster` was created from its context. Any thread may use it.
class turn_hold {
public:
  turn_hold() = default;
  explicit turn_hold(const actor_calls& cluster) : turn_(cluster.turn_) {}

  void acquire() const;
  /// An error fails the call.
  void release(const caf::error& failure) const;

private:
  std::shared_ptr<worker::caf_turn> turn_;
};

} // namespace detail

template <class Reply, class Handle>
class [[nodiscard]] entity_request {
public:
  entity_request(caf::scheduled_actor* self, Handle response, detail::turn_hold hold = {})
      : self_(self), response_(std::move(response)), hold_(std::move(hold)) {}

  /// One of the two is called, in the actor.
  template <std::invocable<Reply> OnReply, std::invocable<const caf::error&> OnError>
  void then(OnReply on_reply, OnError on_error) {
    hold_.acquire();
    // An exception skips the release. It ends the actor, which fails the call.
    auto release = [hold = hold_, self = self_] { hold.release(self->fail_state()); };
    auto decode = [on_reply, on_error, release](const std::string& data) mutable {
      if (auto reply = detail::decoded_reply<Reply>(data))
        on_reply(std::move(*reply));
      else
        on_error(caf::make_error(caf::sec::runtime_error, reply.error().detail));
      release();
    };
    response_.then(std::move(decode), [on_error, release](const caf::error& why) mutable {
      on_error(why);
      release();
    });
  }
  /// An error ends the actor.
  template <std::invocable<Reply> OnReply>
  void then(OnReply on_reply) {
    then(std::move(on_reply), [self = self_](const caf::error& why) { self->quit(why); });
  }

private:
  caf::scheduled_actor* self_;
  Handle response_;
  detail::turn_hold hold_;
};

template <class Reply = void, class Self, class T, class Value>
auto request(Self* self, const actor_calls& cluster, const entity_address<T>& to, const Value& value,
             ask_options options = {}) {
  detail::require_message<T, Value>();
  static_assert(!detail::uses_registry<Value>, "a registered schema may block: use the ask() that takes a callback");
  options.type = detail::message_name<Value>();
  auto response = self->request(cluster.entity(to.actor, to.key, options), caf::infinite, std::string{encoded(value)});
  return entity_request<detail::reply_of<Reply, T, Value>, decltype(response)>{self, std::move(response),
                                                                               detail::turn_hold{cluster}};
}

} // namespace troupe
