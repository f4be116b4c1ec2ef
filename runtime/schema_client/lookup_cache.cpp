#include "runtime/schema_client/lookup_cache.hpp"

#include <limits>

namespace troupe::schema_client {

namespace {

constexpr std::int64_t never_ms = std::numeric_limits<std::int64_t>::max();
constexpr std::size_t entry_overhead_bytes = 256;

} // namespace

std::size_t lookup_cache::entry::size_bytes() const {
  return entry_overhead_bytes + key.size() + (value ? (*value)->parsed->text().size() : value.error().detail.size());
}

reply<known_schema_ptr> lookup_cache::get(const std::string& key, lifetime kept, const lookup& find) {
  if (auto known = remembered(key))
    return std::move(*known);
  return remember(key, kept, find());
}

std::optional<reply<known_schema_ptr>> lookup_cache::remembered(const std::string& key) {
  std::lock_guard lock{mutex_};
  auto is_outage = [this] { return outage_ && now_ms_() < outage_until_ms_; };
  if (auto found = by_key_.find(key); found != by_key_.end()) {
    const auto& known = *found->second;
    if (known.expires_at_ms == never_ms || now_ms_() < known.expires_at_ms || (known.value && is_outage())) {
      entries_.splice(entries_.begin(), entries_, found->second);
      return known.value;
    }
  }
  if (is_outage())
    return reply<known_schema_ptr>{std::unexpected{*outage_}};
  return std::nullopt;
}

reply<known_schema_ptr> lookup_cache::remember(const std::string& key, lifetime kept, reply<known_schema_ptr> found) {
  std::lock_guard lock{mutex_};
  const auto now_ms = now_ms_();
  auto earlier = by_key_.find(key);
  if (!found && found.error().is_transient()) {
    outage_ = found.error();
    outage_until_ms_ = now_ms + options_.failure_ms;
    if (earlier == by_key_.end() || !earlier->second->value)
      return found;
    // Otherwise every use during an outage would wait for the deadline first.
    earlier->second->expires_at_ms = now_ms + options_.subject_ms;
    return earlier->second->value;
  }
  if (earlier != by_key_.end())
    drop(earlier->second);
  auto expires_at_ms = kept == lifetime::forever ? never_ms : now_ms + options_.subject_ms;
  entries_.push_front({key, found, found ? expires_at_ms : now_ms + options_.failure_ms});
  by_key_.emplace(entries_.front().key, entries_.begin());
  size_bytes_ += entries_.front().size_bytes();
  while (size_bytes_ > options_.max_bytes && entries_.size() > 1)
    drop(std::prev(entries_.end()));
  return found;
}

void lookup_cache::drop(std::list<entry>::iterator one) {
  size_bytes_ -= one->size_bytes();
  by_key_.erase(one->key);
  entries_.erase(one);
}

} // namespace troupe::schema_client
