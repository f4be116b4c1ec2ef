#include <troupe/nonblocking_clock.hpp>

#include "actors/scheduler/clocked_coordinator.hpp"

#include <limits>
#include <utility>

#include <caf/all.hpp>
#include <caf/detail/set_thread_name.hpp>
#include <caf/policy/profiled.hpp>
#include <caf/policy/work_sharing.hpp>
#include <caf/policy/work_stealing.hpp>
#include <caf/scheduler/coordinator.hpp>
#include <caf/scheduler/profiled_coordinator.hpp>
#include <caf/scheduler/test_coordinator.hpp>

namespace troupe {

namespace {

caf::mailbox_element_ptr timeout_message(caf::abstract_actor* self, caf::atom_value type, std::uint64_t id) {
  return caf::make_mailbox_element(self->ctrl(), caf::make_message_id(), {}, caf::timeout_msg{type, id});
}

template <class Policy>
caf::actor_system::module* scheduler_with(caf::actor_system& system) {
  if (caf::get_or(system.config(), "scheduler.enable-profiling", false))
    return new clocked_coordinator<caf::scheduler::profiled_coordinator<caf::policy::profiled<Policy>>>(system);
  return new clocked_coordinator<caf::scheduler::coordinator<Policy>>(system);
}

/// Chooses as CAF does when no scheduler module is loaded.
caf::actor_system::module* configured_scheduler(caf::actor_system& system) {
  auto policy = caf::get_or(system.config(), "scheduler.policy", caf::defaults::scheduler::policy);
  if (policy == caf::atom("testing")) // its clock has neither a thread nor a queue
    return new caf::scheduler::test_coordinator(system);
  if (policy == caf::atom("sharing"))
    return scheduler_with<caf::policy::work_sharing>(system);
  return scheduler_with<caf::policy::work_stealing>(system);
}

} // namespace

// First, because CAF keeps the last scheduler that is loaded.
void use_nonblocking_clock(caf::actor_system_config& config) {
  config.module_factories.insert(config.module_factories.begin(), configured_scheduler);
}

void nonblocking_clock::start(caf::actor_system& system) {
  thread_ = std::thread{[this, &system] {
    caf::detail::set_thread_name("clock");
    system.thread_started();
    while (auto due = next_due()) {
      auto& [receiver, content, target, timeout] = due.mapped();
      if (receiver)
        receiver->enqueue(std::move(content), nullptr);
      else if (target)
        target.get()->enqueue(content->sender, content->mid, content->move_content_to_message(), nullptr);
    }
    cancel_all();
    system.thread_terminates();
  }};
}

void nonblocking_clock::stop() {
  {
    const std::lock_guard lock{mutex_};
    is_stopped_ = true;
  }
  changed_.notify_one();
  thread_.join();
}

nonblocking_clock::entry_map::node_type nonblocking_clock::next_due() {
  std::unique_lock lock{mutex_};
  while (!is_stopped_) {
    if (entries_.empty()) {
      changed_.wait(lock);
    } else if (auto due = entries_.begin()->first; due > now()) {
      changed_.wait_until(lock, due);
    } else {
      if (const auto& key = entries_.begin()->second.timeout) {
        auto indexed = timeouts_.lower_bound(*key);
        while (indexed->second != entries_.begin())
          ++indexed;
        timeouts_.erase(indexed);
      }
      return entries_.extract(entries_.begin());
    }
  }
  return {};
}

void nonblocking_clock::add(time_point due, entry added) {
  std::unique_lock lock{mutex_};
  if (is_stopped_)
    return;
  auto position = entries_.emplace(due, std::move(added));
  if (const auto& key = position->second.timeout)
    timeouts_.emplace(*key, position);
  auto is_earliest = position == entries_.begin();
  lock.unlock();
  if (is_earliest)
    changed_.notify_one();
}

void nonblocking_clock::add_timeout(time_point due, caf::abstract_actor* self, timeout_key key,
                                    caf::mailbox_element_ptr content) {
  add(due, {.receiver = self->ctrl(), .content = std::move(content), .timeout = key});
}

void nonblocking_clock::cancel_range(const timeout_key& first, const timeout_key& last) {
  entry_map cancelled; // outlives the lock
  const std::lock_guard lock{mutex_};
  for (auto indexed = timeouts_.lower_bound(first); indexed != timeouts_.end() && indexed->first <= last;
       indexed = timeouts_.erase(indexed))
    cancelled.insert(entries_.extract(indexed->second));
}

void nonblocking_clock::set_ordinary_timeout(time_point due, caf::abstract_actor* self, caf::atom_value type,
                                             std::uint64_t id) {
  cancel_ordinary_timeout(self, type);
  add_timeout(due, self, {self->id(), timeout_kind::ordinary, static_cast<std::uint64_t>(type)},
              timeout_message(self, type, id));
}

void nonblocking_clock::set_multi_timeout(time_point due, caf::abstract_actor* self, caf::atom_value type,
                                          std::uint64_t id) {
  add_timeout(due, self, {self->id(), timeout_kind::multi, id}, timeout_message(self, type, id));
}

void nonblocking_clock::set_request_timeout(time_point due, caf::abstract_actor* self, caf::message_id id) {
  add_timeout(due, self, {self->id(), timeout_kind::request, id.integer_value()},
              caf::make_mailbox_element(self->ctrl(), id, {}, caf::make_error(caf::sec::request_timeout)));
}

void nonblocking_clock::cancel_ordinary_timeout(caf::abstract_actor* self, caf::atom_value type) {
  const timeout_key key{self->id(), timeout_kind::ordinary, static_cast<std::uint64_t>(type)};
  cancel_range(key, key);
}

void nonblocking_clock::cancel_request_timeout(caf::abstract_actor* self, caf::message_id id) {
  const timeout_key key{self->id(), timeout_kind::request, id.integer_value()};
  cancel_range(key, key);
}

void nonblocking_clock::cancel_timeouts(caf::abstract_actor* self) {
  cancel_range({self->id(), timeout_kind::ordinary, 0},
               {self->id(), timeout_kind::request, std::numeric_limits<std::uint64_t>::max()});
}

void nonblocking_clock::schedule_message(time_point due, caf::strong_actor_ptr receiver,
                                         caf::mailbox_element_ptr content) {
  add(due, {.receiver = std::move(receiver), .content = std::move(content)});
}

void nonblocking_clock::schedule_message(time_point due, caf::group target, caf::strong_actor_ptr sender,
                                         caf::message content) {
  add(due, {.receiver = nullptr,
            .content = caf::make_mailbox_element(std::move(sender), caf::make_message_id(), {}, std::move(content)),
            .target = std::move(target)});
}

void nonblocking_clock::cancel_all() {
  entry_map cancelled; // outlives the lock
  const std::lock_guard lock{mutex_};
  timeouts_.clear();
  cancelled.swap(entries_);
}

} // namespace troupe
