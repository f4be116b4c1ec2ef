#include "runtime/net/name_cache.hpp"

#include <system_error>
#include <thread>

namespace troupe::net {

namespace {

constexpr std::chrono::milliseconds lookup_patience{250};
constexpr std::chrono::seconds lookup_repeat_interval{10};

} // namespace

name_cache& name_cache::of_process() {
  static const auto cache =
      std::make_shared<name_cache>([](const address& name) { return resolve(name, true); }, lookup_patience);
  return *cache;
}

// getaddrinfo() cannot be cancelled, so the thread is detached. A name has at most one.
void name_cache::begin_lookup(const address& name, entry& known) {
  if (known.is_pending)
    return;
  known.asked_at = clock::now();
  auto ask = [self = shared_from_this(), name, &known] {
    auto found = self->ask_(name);
    const std::lock_guard lock{self->mutex_};
    known.problem = found ? "" : found.error().detail;
    if (found)
      known.last_good = std::move(*found);
    known.is_pending = false;
    self->answered_.notify_all();
  };
  try {
    std::thread{std::move(ask)}.detach();
    known.is_pending = true;
  } catch (const std::system_error& failure) {
    known.problem = "cannot look up the host '" + name.host + "': " + failure.what();
  }
}

name_cache::addresses name_cache::look_up(const address& name) {
  std::unique_lock lock{mutex_};
  auto& known = entries_[name];
  begin_lookup(name, known);
  auto is_answered = [&known, began = known.asked_at] { return !known.is_pending || known.asked_at != began; };
  if (known.last_good.empty())
    answered_.wait(lock, is_answered);
  else
    answered_.wait_until(lock, known.asked_at + patience_, is_answered);
  if (known.last_good.empty())
    return fail(errc::not_found, known.problem);
  return known.last_good;
}

std::string name_cache::problem_of(const address& name) {
  if (canonical_ip(name.host))
    return {};
  const std::lock_guard lock{mutex_};
  auto& known = entries_[name];
  if (clock::now() >= known.asked_at + lookup_repeat_interval)
    begin_lookup(name, known);
  return known.problem;
}

} // namespace troupe::net
