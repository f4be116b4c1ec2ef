#include "actors/worker/any_thread/store_places.hpp"

#include <utility>

namespace troupe::worker {

store_places::store_places(const metadata::actor_definition& actor, std::function<void(std::int32_t)> restart)
    : memory_max_bytes_(actor.store_max_bytes), restart_(std::move(restart)) {
  if (actor.store == metadata::actor_store::memory)
    first_place_ = store_place::only_memory;
  else if (actor.store == metadata::actor_store::disk)
    first_place_ = store_place::disk;
}

store_place store_places::of(std::int32_t instance) const {
  const std::lock_guard lock{mutex_};
  const auto found = places_.find(instance);
  return found == places_.end() ? first_place_ : found->second;
}

void store_places::set(std::int32_t instance, store_place place) {
  const std::lock_guard lock{mutex_};
  places_[instance] = place;
}

void store_places::note_size(std::int32_t instance, std::size_t size_bytes) {
  if (std::cmp_less_equal(size_bytes, memory_max_bytes_) || of(instance) != store_place::memory)
    return;
  set(instance, store_place::disk);
  restart_(instance);
}

} // namespace troupe::worker
