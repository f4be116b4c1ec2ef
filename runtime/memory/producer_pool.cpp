#include "runtime/memory/producer_pool.hpp"

#include <algorithm>
#include <cmath>

namespace troupe::memory {

namespace {

// Fractions of the limit.
constexpr double evicts_from = 0.7;
constexpr double evicts_all_idle_from = 0.85;
constexpr double throttles_from = 0.9;

constexpr double idle_max_ms = 24 * 3'600'000.0;

auto heaviest_of(const std::map<std::string, std::int64_t>& users) {
  return std::ranges::max_element(users, {}, [](const auto& one) { return one.second; });
}

} // namespace

void producer_pool::add(std::int64_t producers, std::int64_t size_bytes) {
  if (producers != 0)
    producers_ += producers;
  if (size_bytes != 0)
    used_bytes_ += size_bytes;
}

// All replicas apply the same limit, so the producers that have been idle for longest go first without a shared list.
std::optional<std::int64_t> producer_pool::idle_limit_ms() const {
  auto room = (evicts_all_idle_from - fill()) / (evicts_all_idle_from - evicts_from);
  if (room > 1)
    return std::nullopt;
  return static_cast<std::int64_t>(idle_min_ms * std::pow(idle_max_ms / idle_min_ms, std::max(room, 0.0)));
}

bool producer_pool::admits(bool is_heavy_user) const noexcept { return fill() < (is_heavy_user ? throttles_from : 1); }

// The Misra-Gries summary of frequent elements. Counts are halved when they cover twice the producers in the pool.
void producer_pool::count_new_producer(const std::string& user) {
  const std::lock_guard lock{mutex_};
  ++users_[user];
  const int excess = users_.size() > users_max ? 1 : 0;
  const int divisor = ++counted_ > 2 * producers_ + 2 ? 2 : 1;
  counted_ /= divisor;
  for (auto& [name, count] : users_)
    count = (count - excess) / divisor;
  std::erase_if(users_, [](const auto& one) { return one.second == 0; });
}

bool producer_pool::is_heavy(const std::string& user) const {
  const std::lock_guard lock{mutex_};
  auto found = users_.find(user);
  return found != users_.end() && 2 * found->second >= heaviest_of(users_)->second;
}

std::map<std::string, std::int64_t> producer_pool::users() const {
  const std::lock_guard lock{mutex_};
  return users_;
}

std::string producer_pool::warning() const {
  if (fill() < evicts_from)
    return {};
  auto text = "idempotent producers are filling their memory pool of " + std::to_string(limit_bytes_ >> 20)
              + " MiB, so " + (admits(true) ? "idle ones expire early" : "new ones are throttled");
  if (auto all = users(); !all.empty())
    text += "; " + heaviest_of(all)->first + " creates the most";
  return text + ". Reuse producers instead of creating one for each request, or raise memory_bytes";
}

} // namespace troupe::memory
