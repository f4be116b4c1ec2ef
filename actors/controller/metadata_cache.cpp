#include "actors/controller/metadata_cache.hpp"

namespace troupe {

namespace {

using self_pointer = metadata_cache_actor::stateful_pointer<metadata_cache_state>;

constexpr std::size_t updates_in_flight_max = 4;

void send_update(self_pointer self, const metadata_subscriber& to,
                 std::shared_ptr<const metadata::metadata_delta> delta);

void on_handled(self_pointer self, const metadata_subscriber& by) {
  auto& backlog = self->state.backlogs[by.id()];
  --backlog.in_flight;
  if (backlog.delta)
    send_update(self, by, std::exchange(backlog.delta, nullptr));
  else if (backlog.in_flight == 0)
    self->state.backlogs.erase(by.id());
}

void send_update(self_pointer self, const metadata_subscriber& to,
                 std::shared_ptr<const metadata::metadata_delta> delta) {
  auto& backlog = self->state.backlogs[to.id()];
  if (backlog.in_flight == updates_in_flight_max) {
    backlog.delta = backlog.delta ? std::make_shared<metadata::metadata_delta>(merge(*backlog.delta, *delta)) : delta;
    return;
  }
  ++backlog.in_flight;
  self->request(to, caf::infinite, metadata_update{self->state.image, std::move(delta)})
      .then([self, to] { on_handled(self, to); },
            [self, to](const caf::error& why) {
              if (why == caf::sec::request_receiver_down)
                std::erase(self->state.subscribers, to);
              on_handled(self, to);
            });
}

void on_update(self_pointer self, const metadata_update& update) {
  self->state.image = update.image;
  for (auto& subscriber : self->state.subscribers)
    send_update(self, subscriber, update.delta);
}

void on_subscription(self_pointer self, const metadata_subscription& subscription) {
  auto& state = self->state;
  state.subscribers.push_back(subscription.subscriber);
  if (!state.image)
    return;
  auto delta = std::make_shared<metadata::metadata_delta>();
  delta->everything = true;
  delta->to = state.image->version();
  send_update(self, subscription.subscriber, std::move(delta));
}

} // namespace

metadata_cache_actor::behavior_type metadata_cache(self_pointer self) {
  return observed_metadata_cache(self, [](const metadata_update&) {});
}

metadata_cache_actor::behavior_type
observed_metadata_cache(self_pointer self, const std::function<void(const metadata_update&)>& observe) {
  return {
      [self, observe](const metadata_update& update) {
        observe(update);
        on_update(self, update);
      },
      [self](const metadata_subscription& subscription) { on_subscription(self, subscription); },
  };
}

} // namespace troupe
