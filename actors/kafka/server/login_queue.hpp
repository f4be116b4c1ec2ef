// Decides which connection takes the next step of its TLS handshake or SASL exchange. Thread-safe.
#pragma once

#include <functional>
#include <list>
#include <memory>
#include <mutex>

namespace troupe::kafka {

/// A connection asks for a turn when it has input, and ends the turn once it has processed that input. A silent client
/// therefore holds no turn.
///
/// Logins that have started go first, so the node starts only as many as it can finish. The others are taken from both
/// ends of the queue in turn. The oldest end guarantees each of them a turn. The newest end keeps logins succeeding
/// when the queue is so long that the oldest clients give up in the middle of their handshakes.
class login_queue {
public:
  /// Releasing it leaves the queue or ends the turn. It must not outlive the queue.
  using ticket = std::shared_ptr<void>;

  explicit login_queue(std::size_t turns_max) : free_turns_(turns_max) {}

  /// Calls `on_turn` at most once, on any thread, and possibly before it returns.
  [[nodiscard]] ticket enter(bool has_started, std::function<void()> on_turn);

private:
  struct waiter {
    std::function<void()> on_turn;
    std::list<waiter>* list;
  };

  void leave(std::list<waiter>::iterator place);
  void give_turn(std::unique_lock<std::mutex> lock);

  std::mutex mutex_;
  std::size_t free_turns_;
  std::list<waiter> running_;
  std::list<waiter> started_;
  std::list<waiter> new_;
  bool takes_newest_ = false;
};

} // namespace troupe::kafka
