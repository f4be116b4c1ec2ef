#include "runtime/tier/download_cache.hpp"

#include "runtime/tier/framing.hpp"

namespace troupe::tier {

namespace {

constexpr std::size_t slot_overhead_bytes = 512;
constexpr std::int64_t unseen_failure_ms = 10'000;

} // namespace

download_cache::entry* download_cache::find(const name& what) {
  auto found = slots_.find(key_of(what));
  if (found == slots_.end())
    return nullptr;
  auto& one = found->second;
  if (one.value) {
    move_to(found, phase::held);
  } else if (now_ms() >= one.retry_at_ms) {
    erase(found);
    return nullptr;
  } else if (one.where != phase::loading) {
    one.retry_at_ms = std::min(one.retry_at_ms, now_ms() + failure_ms);
  }
  return &one;
}

download_cache::entry* download_cache::load(const name& what, urgency how, decoder decode) {
  auto size_bytes = slot_overhead_bytes + (what.range ? what.range->size_bytes : 0);
  if (!make_room(size_bytes, how))
    return nullptr;
  auto& one = slots_[key_of(what)];
  one.size_bytes = size_bytes;
  size_bytes_ += size_bytes;
  store_.get(what.key, what.range, [this, key = key_of(what), decode = std::move(decode)](result<bytes> data) {
    finish(key, decode, std::move(data));
  });
  return &one;
}

void download_cache::finish(const slot_key& key, const decoder& decode, result<bytes> data) {
  auto found = slots_.find(key);
  auto& one = found->second;
  auto loaded_bytes = data ? data->size() : 0;
  auto decoded = data ? in_object(key.first, decode(std::move(*data))) : fail(std::move(data));
  size_bytes_ -= one.size_bytes;
  one.size_bytes = slot_overhead_bytes + (decoded ? loaded_bytes : 0);
  size_bytes_ += one.size_bytes;
  move_to(found, phase::held);
  if (decoded) {
    one.value = std::move(*decoded);
    on_loaded_(loaded_bytes);
  } else {
    one.failure = decoded.error();
    one.retry_at_ms = now_ms() + unseen_failure_ms;
    on_loaded_(fail(std::move(decoded)));
  }
}

void download_cache::release(const name& what) {
  if (auto found = slots_.find(key_of(what)); found != slots_.end() && found->second.value)
    move_to(found, phase::free);
}

void download_cache::move_to(slot_map::iterator one, phase where) {
  auto& moved = one->second;
  if (moved.where != phase::loading)
    (moved.where == phase::held ? held_ : free_).erase(moved.place);
  free_bytes_ -= moved.where == phase::free ? moved.size_bytes : 0;
  moved.where = where;
  free_bytes_ += where == phase::free ? moved.size_bytes : 0;
  auto& list = where == phase::held ? held_ : free_;
  moved.place = list.insert(list.end(), &one->first);
  if (where == phase::held)
    moved.until_ms = now_ms() + hold_ms;
}

void download_cache::erase(slot_map::iterator one) {
  move_to(one, phase::free);
  free_.pop_back();
  free_bytes_ -= one->second.size_bytes;
  size_bytes_ -= one->second.size_bytes;
  slots_.erase(one);
}

bool download_cache::make_room(std::size_t size_bytes, urgency how) {
  for (auto now = now_ms(); !held_.empty() && slots_.at(*held_.front()).until_ms <= now;)
    move_to(slots_.find(*held_.front()), phase::free);
  auto busy_bytes = size_bytes_ - free_bytes_;
  auto limit_bytes = how == urgency::ahead ? capacity_bytes_ / 4 * 3 : capacity_bytes_;
  auto is_first = how == urgency::wanted && busy_bytes == 0; // a block may be larger than the cache
  if (how != urgency::always && !is_first && busy_bytes + size_bytes > limit_bytes)
    return false;
  while (!free_.empty() && size_bytes_ + size_bytes > capacity_bytes_)
    erase(slots_.find(*free_.front()));
  return true;
}

} // namespace troupe::tier
