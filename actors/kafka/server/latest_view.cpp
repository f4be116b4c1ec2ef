#include "actors/kafka/server/latest_view.hpp"

#include "actors/kafka/server/session.hpp"

#include <caf/send.hpp>

namespace troupe::kafka {

void latest_view::set(const view_ptr& view) {
  latest_value::set(view);
  std::unique_lock lock{waiters_mutex_};
  ++version_;
  auto waiters = std::exchange(waiters_, {});
  lock.unlock();
  for (const auto& address : waiters)
    if (auto connection = caf::actor_cast<session_client>(address))
      caf::anon_send(connection, view_update{view});
}

void latest_view::wake_after(std::uint64_t seen, const session_client& connection) const {
  std::unique_lock lock{waiters_mutex_};
  if (version_ > seen) {
    lock.unlock();
    return caf::anon_send(connection, view_update{get()});
  }
  if (waiters_.size() == waiters_.capacity()) { // an address keeps the memory of a closed connection allocated
    std::erase_if(waiters_, [](const auto& address) { return !caf::actor_cast<caf::strong_actor_ptr>(address); });
    waiters_.reserve(2 * waiters_.size());
  }
  waiters_.push_back(connection.address());
}

bool interrupts_requests(const broker_view& before, const broker_view& after) {
  return after.versions.layout == 0 || before.versions.lost_routes != after.versions.lost_routes
         || &before.image->security() != &after.image->security();
}

void view_follower::update() {
  if (auto version = latest_->version(); std::exchange(seen_, version) != version)
    session_.on(view_update{latest_->get()});
}

void view_follower::watch() {
  if (watched_ != seen_ && session_.awaits_metadata())
    latest_->wake_after(watched_ = seen_, session_.environment().self);
}

void view_follower::release() {
  if (std::exchange(seen_, 0) != 0)
    session_.release_view();
}

} // namespace troupe::kafka
