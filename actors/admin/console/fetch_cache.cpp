#include "actors/admin/console/fetch_cache.hpp"

#include "runtime/base/limits.hpp"

namespace troupe::admin {

namespace {

constexpr std::size_t fetch_cache_max_bytes = 16 * limits::mib;
constexpr std::chrono::seconds fetch_cache_life{30};

} // namespace

result<fetch_cache::batch_list> fetch_cache::read(const std::string& key, offset from, std::size_t max_bytes,
                                                  const fetcher& fetch) {
  std::unique_lock lock{mutex_};
  if (const auto now = std::chrono::steady_clock::now(); now > expiry_ || size_bytes_ > fetch_cache_max_bytes) {
    entries_.clear();
    size_bytes_ = 0;
    expiry_ = now + fetch_cache_life;
  }
  const auto& known = entries_[key];
  batch_list found;
  auto next = known.upper_bound(from);
  for (std::size_t size = 0; next != known.end() && next->second.from <= from && size < max_bytes; from = next++->first)
    size += found.emplace_back(next->second.batch).size_bytes();
  if (!found.empty())
    return found;
  if (next != known.end()) { // reading backward: fetch only the gap
    const auto offset_bytes =
        1 + next->second.batch.size_bytes() / static_cast<std::size_t>(next->first - next->second.from);
    max_bytes =
        std::min(max_bytes, offset_bytes * std::min(max_bytes, static_cast<std::size_t>(next->second.from - from)));
  }
  lock.unlock();
  auto fetched = fetch(max_bytes);
  lock.lock();
  for (const auto& batch : fetched.value_or(batch_list{}))
    if (batch.next_offset() > from) {
      size_bytes_ += batch.size_bytes();
      entries_[key].insert_or_assign(batch.next_offset(), entry{std::min(from, batch.first_offset()), batch});
      from = batch.next_offset();
    }
  return fetched;
}

void fetch_cache::clear() {
  const std::lock_guard lock{mutex_};
  entries_.clear();
  size_bytes_ = 0;
}

} // namespace troupe::admin
