#include "actors/partition/catch_up_window.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace troupe {

/// Shares keep it alive, because they may outlive the window.
struct catch_up_window::state : std::enable_shared_from_this<state> {
  struct waiter {
    std::weak_ptr<turn> ticket;
    std::int64_t size_bytes;
    std::function<void()> wake;
  };
  struct peer {
    std::int64_t taken_bytes = 0;
    std::shared_ptr<std::atomic<std::int64_t>> allowance;
    std::map<priority, std::int64_t> positions; ///< of the last turns
    std::multimap<std::pair<priority, std::int64_t>, waiter> waiters;
  };

  bool is_full(const peer& to) const { return to.taken_bytes >= (total_bytes < total_max_bytes ? peer_max_bytes : 1); }

  share take(peer& to, std::int64_t size_bytes) {
    to.taken_bytes += size_bytes;
    total_bytes += size_bytes;
    return {&to, [self = shared_from_this(), size_bytes](peer* from) { self->give_back(*from, size_bytes); }};
  }

  void grant(peer& to, turn& ticket, priority rank, std::int64_t size_bytes) {
    to.positions[rank] = ticket.position;
    ticket.reserved = take(to, size_bytes);
    ticket.is_granted = true;
  }

  // A peer with waiters always has a share in use, so its own shares are enough to keep its queue moving.
  void give_back(peer& to, std::int64_t size_bytes) {
    std::vector<std::pair<std::shared_ptr<turn>, std::function<void()>>> due; // destroyed without the lock
    std::unique_lock lock{mutex};
    to.taken_bytes -= size_bytes;
    total_bytes -= size_bytes;
    while (!to.waiters.empty() && !is_full(to)) {
      auto next = to.waiters.extract(to.waiters.begin());
      if (const auto& ticket = due.emplace_back(next.mapped().ticket.lock(), std::move(next.mapped().wake)).first)
        grant(to, *ticket, next.key().first, next.mapped().size_bytes);
    }
    lock.unlock();
    for (const auto& [ticket, wake] : due)
      wake();
  }

  std::int64_t peer_max_bytes = 0;
  std::int64_t allowance_bytes = 0;
  std::int64_t total_max_bytes = 0;
  std::atomic<std::int64_t> total_bytes{0};
  std::mutex mutex;
  std::map<node_id, peer> peers;
};

catch_up_window::catch_up_window(std::int64_t size_bytes, std::int64_t allowance_bytes, std::int64_t total_max_bytes)
    : state_(std::make_shared<state>()) {
  state_->peer_max_bytes = size_bytes;
  state_->allowance_bytes = allowance_bytes;
  state_->total_max_bytes = total_max_bytes;
}

std::shared_ptr<catch_up_window::charge> catch_up_window::open_charge(node_id to) {
  const std::lock_guard lock{state_->mutex};
  auto& allowance = state_->peers[to].allowance;
  if (!allowance)
    allowance = std::make_shared<std::atomic<std::int64_t>>(state_->allowance_bytes);
  auto made = std::make_shared<charge>();
  made->allowance = allowance;
  return made;
}

std::int64_t catch_up_window::on_its_way(node_id to) {
  const std::lock_guard lock{state_->mutex};
  return state_->peers[to].taken_bytes;
}

std::int64_t catch_up_window::total_bytes() const { return state_->total_bytes; }

bool catch_up_window::is_full(node_id to) {
  const std::lock_guard lock{state_->mutex};
  return state_->is_full(state_->peers[to]);
}

catch_up_window::share catch_up_window::take(node_id to, std::size_t taken_bytes) {
  const std::lock_guard lock{state_->mutex};
  return state_->take(state_->peers[to], static_cast<std::int64_t>(taken_bytes));
}

std::shared_ptr<const catch_up_window::turn>
catch_up_window::request_turn(node_id to, priority rank, std::int64_t position, std::int64_t size_bytes,
                              const std::function<std::function<void()>()>& make_wake) {
  auto ticket = std::make_shared<turn>();
  const std::lock_guard lock{state_->mutex};
  auto& peer = state_->peers[to];
  ticket->position = std::max(position, peer.positions[rank]);
  if (peer.waiters.empty() && !state_->is_full(peer))
    state_->grant(peer, *ticket, rank, size_bytes);
  else
    peer.waiters.emplace(std::pair{rank, ticket->position}, state::waiter{ticket, size_bytes, make_wake()});
  return ticket;
}

} // namespace troupe
