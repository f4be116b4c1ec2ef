// Where the instances and standbys of one actor keep their state on this node. Thread-safe.
//
// With store = "auto", an instance whose state outgrows store_max_bytes commits and restarts, and reads its changelog
// onto disk. Nothing of this is stored: on another node, the restore outgrows that size in the same way.
#pragma once

#include "runtime/metadata/actor_definition.hpp"

#include <functional>
#include <mutex>

namespace troupe::worker {

enum class store_place : std::uint8_t {
  memory,        ///< until it outgrows store_max_bytes
  only_memory,   ///< store_max_bytes is a limit
  disk_if_large, ///< an earlier run has left a copy there
  disk,
};

class store_places {
public:
  /// `restart` gets the instance whose state has to move to disk. Any thread may call it.
  store_places(const metadata::actor_definition& actor, std::function<void(std::int32_t)> restart);

  store_place of(std::int32_t instance) const;
  /// It takes effect when the instance next opens its state.
  void set(std::int32_t instance, store_place place);
  void note_size(std::int32_t instance, std::size_t size_bytes);

private:
  store_place first_place_ = store_place::memory;
  const std::int64_t memory_max_bytes_;
  const std::function<void(std::int32_t)> restart_;
  mutable std::mutex mutex_;
  std::map<std::int32_t, store_place> places_;
};

constexpr bool is_on_disk(store_place place) {
  return place == store_place::disk || place == store_place::disk_if_large;
}

} // namespace troupe::worker
