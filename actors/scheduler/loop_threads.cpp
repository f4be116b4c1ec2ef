#include "actors/scheduler/loop_threads.hpp"

#include "actors/scheduler/loop_jobs.hpp"

#include <algorithm>
#include <thread>
#include <utility>

#include <caf/actor_system.hpp>
#include <caf/detail/set_thread_name.hpp>

namespace troupe {

namespace {

// Detached like CAF's own threads, because the last connection may release a thread while running on it.
result<void> start_thread(caf::actor_system& system, std::shared_ptr<net::event_loop> loop,
                          const std::weak_ptr<net::event_loop>& lease, const std::string& name) {
  system.inc_detached_threads();
  try {
    std::thread{[&system, loop = std::move(loop), lease, name]() mutable {
      caf::detail::set_thread_name(name.c_str());
      system.thread_started();
      run_loop(*std::exchange(loop, nullptr), lease);
      system.thread_terminates();
      system.dec_detached_threads();
    }}.detach();
  } catch (const std::system_error& cause) {
    system.dec_detached_threads();
    return fail(errc::io_error, "cannot start the thread " + name + ": " + cause.what());
  }
  return {};
}

} // namespace

result<loop_threads::lease> start_loop_thread(caf::actor_system& system, const std::string& name) {
  auto loop = net::event_loop::create();
  if (!loop)
    return fail(std::move(loop));
  loop_threads::lease first{loop->get(),
                            [owner = *loop](net::event_loop*) mutable { std::exchange(owner, nullptr)->finish(); }};
  return start_thread(system, *loop, first, name).transform([&] { return first; });
}

result<void> loop_threads::resize(std::size_t count) {
  const std::lock_guard lock{mutex_};
  while (threads_.size() < count) {
    auto started = start_loop_thread(system_, name_ + "-" + std::to_string(threads_.size()));
    if (!started)
      return fail(std::move(started));
    threads_.push_back(std::move(*started));
  }
  threads_.resize(count);
  return {};
}

loop_threads::lease loop_threads::assign() {
  const std::lock_guard lock{mutex_};
  auto least = std::ranges::min_element(threads_, {}, [](const lease& thread) { return thread.use_count(); });
  return least == threads_.end() ? nullptr : *least;
}

} // namespace troupe
