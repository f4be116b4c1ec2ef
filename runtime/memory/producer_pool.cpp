#include "runtime/memory/producer_pool.hpp"

#include <algorithm>
#include <cmath>
#include <vector>

namespace troupe::memory {

namespace {

// Fractions of the limit.
constexpr double evicts_from = 0.7;
constexpr double evicts_all_idle_from = 0.85;
constexpr double throttles_from = 1.5;
constexpr double throttles_crowds_from = 2;
constexpr double large_part = 0.2;
static_assert(throttles_from > 2 * evicts_from, "without a warning, every producer can be replaced at once");

constexpr double idle_max_ms = 24 * 3'600'000.0;

} // namespace

void producer_pool::add(std::int64_t producers, std::int64_t size_bytes) {
  if (producers != 0)
    producers_ += producers;
  if (size_bytes != 0)
    used_bytes_ += size_bytes;
}

// All leaders apply the same limit, so the producers that have been idle for longest go first without a shared list.
std::optional<std::int64_t> producer_pool::idle_limit_ms() const {
  auto room = (evicts_all_idle_from - fill()) / (evicts_all_idle_from - evicts_from);
  if (room > 1)
    return std::nullopt;
  return static_cast<std::int64_t>(idle_min_ms * std::pow(idle_max_ms / idle_min_ms, std::max(room, 0.0)));
}

bool producer_pool::is_large_part(std::int64_t producers) const noexcept {
  return fill() * static_cast<double>(producers) > large_part * static_cast<double>(producers_);
}

bool producer_pool::admits(user_key user, bool resumes) const {
  if (fill() < (resumes ? throttles_crowds_from : throttles_from))
    return true;
  const std::lock_guard lock{mutex_};
  auto own = users_.find(user);
  const auto held = own == users_.end() ? 0 : own->second.producers;
  if (fill() < throttles_crowds_from)
    return !is_large_part(held);
  // An application with many addresses or logins must not exhaust the node's memory, so similar users count as one.
  std::int64_t of_crowd = 0;
  for (const auto& [key, other] : users_)
    of_crowd += other.producers <= 2 * held ? other.producers : 0;
  return !is_large_part(of_crowd);
}

void producer_pool::hold(user_key user) {
  const std::lock_guard lock{mutex_};
  if (auto& own = users_[user]; ++own.producers == 1 && user == 0)
    own.name = "the native protocol";
}

void producer_pool::release(user_key user) {
  const std::lock_guard lock{mutex_};
  if (--users_.at(user).producers == 0)
    users_.erase(user);
}

void producer_pool::name_user(user_key user, std::string name) {
  const std::lock_guard lock{mutex_};
  if (auto own = users_.find(user); own != users_.end())
    own->second.name = std::move(name);
}

std::map<std::string, std::int64_t> producer_pool::users() const {
  const std::lock_guard lock{mutex_};
  std::vector<std::pair<std::string_view, std::int64_t>> all;
  for (const auto& [key, user] : users_)
    if (!user.name.empty())
      all.emplace_back(user.name, user.producers);
  std::ranges::sort(all, std::greater{}, [](const auto& one) { return one.second; });
  all.resize(std::min(all.size(), users_max));
  return {all.begin(), all.end()};
}

std::string producer_pool::warning() const {
  if (fill() < evicts_from)
    return {};
  auto text = "idempotent producers are filling their memory pool of " + std::to_string(limit_bytes_ >> 20)
              + " MiB, so "
              + (fill() < throttles_from ? "idle ones expire early" : "new ones of its largest users are throttled");
  for (const auto& [name, producers] : users())
    if (is_large_part(producers))
      text += "; " + name + " holds a large part";
  return text + ". Reuse producers instead of creating one for each request, or raise memory_bytes";
}

} // namespace troupe::memory
