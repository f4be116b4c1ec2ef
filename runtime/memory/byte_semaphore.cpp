#include "runtime/memory/byte_semaphore.hpp"

#include <vector>

namespace troupe::memory {

byte_semaphore::permit::~permit() {
  if (!owner_)
    return;
  std::unique_lock lock{owner_->mutex_};
  if (owner_->queue_.erase(ticket_) == 0)
    owner_->used_bytes_ -= size_bytes_;
  owner_->grant(std::move(lock));
}

void byte_semaphore::permit::resize(std::size_t size_bytes) {
  std::unique_lock lock{owner_->mutex_};
  owner_->used_bytes_ = owner_->used_bytes_ - std::exchange(size_bytes_, size_bytes) + size_bytes;
  owner_->grant(std::move(lock));
}

byte_semaphore::permit byte_semaphore::acquire(std::size_t size_bytes, const std::function<void()>& on_granted) {
  permit made;
  const std::lock_guard lock{mutex_};
  if (has_room()) {
    used_bytes_ += size_bytes;
  } else {
    made.ticket_ = ++last_ticket_;
    queue_.emplace(made.ticket_, waiter{size_bytes, on_granted});
    waiting_ = queue_.size();
  }
  made.owner_ = this;
  made.size_bytes_ = size_bytes;
  return made;
}

void byte_semaphore::set_paused(bool paused) {
  std::unique_lock lock{mutex_};
  paused_ = paused;
  grant(std::move(lock));
}

void byte_semaphore::grant(std::unique_lock<std::mutex> lock) {
  std::vector<std::function<void()>> granted;
  for (; !queue_.empty() && has_room(); queue_.erase(queue_.begin())) {
    auto& first = queue_.begin()->second;
    used_bytes_ += first.size_bytes;
    granted.push_back(std::move(first.on_granted));
  }
  waiting_.store(queue_.size(), std::memory_order_relaxed);
  lock.unlock();
  for (const auto& notify : granted)
    notify();
}

} // namespace troupe::memory
