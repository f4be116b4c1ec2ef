#include "actors/worker/handler/prepare_pool.hpp"

#include "actors/scheduler/blocking_pool.hpp"

#include <algorithm>

#include <unistd.h>

namespace troupe::worker {

void prepare_pool::add(effect::prepare records) {
  records.first.use_schemas(schemas_);
  std::lock_guard lock{mutex_};
  coming_.push_back(std::move(records));
  start_calls();
}

void prepare_pool::close(bool is_stuck) {
  std::lock_guard lock{mutex_};
  is_closed_ = true;
  for (const auto& one : running_)
    if (is_stuck && one->thread != 0)
      demote_thread(one->thread);
  changed_.notify_all();
}

void prepare_pool::attach(callee target) {
  std::lock_guard lock{mutex_};
  callee_ = std::make_shared<const callee>(std::move(target));
  start_calls();
}

void prepare_pool::detach(const troupe::detail::any_handler* handler, std::chrono::milliseconds patience) {
  std::shared_ptr<const callee> former; // destroyed without the lock
  std::unique_lock lock{mutex_};
  if (!callee_ || callee_->handler.get() != handler)
    return;
  former.swap(callee_);
  changed_.wait_for(lock, patience, [this] { return running_.empty(); });
}

void prepare_pool::wake() {
  const std::lock_guard lock{mutex_};
  changed_.notify_all();
}

/// A repeat is prepared only at its turn, if the first one has failed.
void prepare_pool::admit(const std::function<bool(const std::string&)>& is_known) {
  for (auto next = window_.begin(); next != window_.end(); ++next)
    if (auto& one = **next; one.now == call::stage::unchecked) {
      auto is_same = [&](const auto& earlier) { return earlier->request_row == one.request_row; };
      one.now = is_known(one.request_row) || std::any_of(window_.begin(), next, is_same) ? call::stage::repeated
                                                                                         : call::stage::waiting;
    }
  start_calls();
}

bool prepare_pool::await(const message& input, const std::function<bool(const std::string&)>& is_known,
                         const std::atomic<bool>* should_yield) {
  std::unique_lock lock{mutex_};
  move_to_front(input);
  const auto first = window_.front();
  if (first->now == call::stage::unchecked || first->now == call::stage::repeated)
    first->now = call::stage::waiting;
  if (std::exchange(has_thrown_, false))
    for (auto& one : window_)
      if (std::exchange(one->error, {}))
        one->now = call::stage::waiting;
  start_calls();
  changed_.wait(lock, [&] {
    if (is_known)
      admit(is_known);
    return first->now == call::stage::done || is_closed_ || (should_yield != nullptr && *should_yield);
  });
  if (is_closed_)
    throw std::runtime_error{"the instance has stopped"};
  return first->now == call::stage::done;
}

std::shared_ptr<void> prepare_pool::take(const message& input) {
  await(input, {}, nullptr);
  const std::lock_guard lock{mutex_};
  const auto first = window_.front();
  window_.pop_front();
  has_thrown_ = first->error != nullptr;
  if (has_thrown_)
    std::rethrow_exception(std::exchange(first->error, {}));
  start_calls();
  return std::move(first->result);
}

void prepare_pool::move_to_front(const message& input) {
  auto is_input = [&](const auto& one) {
    return one->input.offset() == input.offset() && one->input.partition() == input.partition()
           && one->input.topic() == input.topic();
  };
  if (auto found = std::ranges::find_if(window_, is_input); found != window_.end()) {
    window_.erase(window_.begin(), found);
    return;
  }
  auto found = std::ranges::find_if(coming_, [&](const effect::prepare& one) {
    return one.first.input().partition.value() == input.partition() && one.first.input().topic == input.topic()
           && one.first.position().next.value() <= input.offset() && input.offset() < one.end_offset;
  });
  if (found != coming_.end()) {
    window_.clear();
    coming_.erase(coming_.begin(), found);
    for (auto& cursor = coming_.front().first; !cursor.is_at_end() && cursor.current().offset() <= input.offset();)
      cursor.advance();
  }
  window_.push_front(new_call(input));
}

std::shared_ptr<prepare_pool::call> prepare_pool::new_call(const message& input) {
  auto made = std::make_shared<call>(call{input});
  if (callee_ && callee_->request_row)
    made->request_row = callee_->request_row(input);
  if (!made->request_row.empty()) {
    made->now = call::stage::unchecked;
    changed_.notify_all();
  }
  return made;
}

void prepare_pool::open_next() {
  auto& [cursor, end_offset, skipped] = coming_.front();
  if (cursor.is_at_end() || cursor.current().offset() >= end_offset)
    return coming_.pop_front();
  if (!skipped.contains(cursor.current().offset()))
    window_.push_back(new_call(cursor.current()));
  cursor.advance();
}

void prepare_pool::start_calls() {
  if (!callee_ || is_closed_)
    return;
  while (!coming_.empty() && window_.size() < prepare_window_factor * concurrency_)
    open_next();
  for (auto next = window_.begin(); next != window_.end() && running_.size() < concurrency_; ++next)
    if (auto& one = *next; one->now == call::stage::waiting) {
      one->now = call::stage::running;
      running_.push_back(one);
      run_blocking(system_,
                   [pool = shared_from_this(), one, target = callee_]() mutable { pool->run(one, std::move(target)); });
    }
}

void prepare_pool::run(const std::shared_ptr<call>& one, std::shared_ptr<const callee> target) {
  std::unique_lock lock{mutex_};
  one->thread = ::gettid();
  lock.unlock();
  std::shared_ptr<void> prepared;
  std::exception_ptr error;
  try {
    const crash_guard guard{[&](const crash_report& report) { target->on_crash(one->input, report); }};
    if (const auto input = target->select ? target->select(one->input) : one->input)
      prepared = target->handler->prepare(*input);
  } catch (...) {
    error = std::current_exception();
  }
  target = nullptr; // so that the handler is destroyed on its own thread
  lock.lock();
  one->now = call::stage::done;
  one->thread = 0;
  one->result = std::move(prepared);
  one->error = std::move(error);
  std::erase(running_, one);
  if (running_.empty() || (!window_.empty() && window_.front() == one))
    changed_.notify_all();
  start_calls();
}

} // namespace troupe::worker
