#include "actors/kafka/server/login_queue.hpp"

#include <utility>

namespace troupe::kafka {

login_queue::ticket login_queue::enter(bool has_started, std::function<void()> on_turn) {
  std::unique_lock lock{mutex_};
  auto& list = has_started ? started_ : new_;
  auto place = list.insert(list.end(), {std::move(on_turn), &list});
  give_turn(std::move(lock));
  return {this, [place](login_queue* self) { self->leave(place); }};
}

void login_queue::leave(std::list<waiter>::iterator place) {
  std::unique_lock lock{mutex_};
  if (place->list == &running_)
    ++free_turns_;
  place->list->erase(place);
  give_turn(std::move(lock));
}

void login_queue::give_turn(std::unique_lock<std::mutex> lock) {
  if (free_turns_ == 0 || (started_.empty() && new_.empty()))
    return;
  auto next = started_.begin();
  if (started_.empty())
    next = std::exchange(takes_newest_, !takes_newest_) ? std::prev(new_.end()) : new_.begin();
  --free_turns_;
  running_.splice(running_.end(), *std::exchange(next->list, &running_), next);
  auto on_turn = std::move(next->on_turn);
  lock.unlock();
  on_turn();
}

} // namespace troupe::kafka
