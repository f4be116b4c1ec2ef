// What has been downloaded from the object store, or is being downloaded, within a limit of bytes.
//
// An entry is held for a while after each use, so that the fetch which asked for it still finds it. Only entries that
// are not held are evicted; when all are held, a new download has to wait.
#pragma once

#include "runtime/base/clock.hpp"
#include "runtime/object_store/object_store.hpp"

#include <list>
#include <map>
#include <memory>

namespace troupe::tier {

class download_cache {
public:
  static constexpr std::int64_t hold_ms = 2'000;
  /// A failure is kept until a reader has seen it, and then reported for so long before the download is repeated.
  static constexpr std::int64_t failure_ms = 500;

  enum class urgency : std::uint8_t {
    ahead,  ///< only while a quarter of the cache stays free for others
    wanted, ///< when there is room
    always,
  };

  struct name {
    std::string key;
    std::optional<objects::byte_range> range{};
  };

  struct entry {
    std::shared_ptr<const void> value; ///< null while it is loading, or has failed
    error failure{};
    int read_ahead = 1; ///< for the owner: how many blocks to load beyond this one
  };

  using decoder = std::function<result<std::shared_ptr<const void>>(bytes)>;

  /// The store's completions must run on the owner's thread. Each ends with `on_loaded`.
  download_cache(objects::object_store& store, const clock_port& clock, std::size_t capacity_bytes,
                 std::function<void(const result<std::size_t>&)> on_loaded)
      : store_(store), clock_(clock), capacity_bytes_(capacity_bytes), on_loaded_(std::move(on_loaded)) {}

  /// Null if it is neither here nor loading.
  entry* find(const name& what);
  /// For what find() has not found. Null if there is no room now.
  entry* load(const name& what, urgency how, decoder decode);
  /// Its reader has passed it, so it is no longer held.
  void release(const name& what);

  std::size_t size_bytes() const { return size_bytes_; }

private:
  using slot_key = std::pair<std::string, std::uint64_t>;
  enum class phase : std::uint8_t { loading, held, free };

  struct slot : entry {
    std::size_t size_bytes = 0;
    phase where = phase::loading;
    std::int64_t until_ms = 0; ///< of its hold
    std::int64_t retry_at_ms = INT64_MAX;
    std::list<const slot_key*>::iterator place{};
  };
  using slot_map = std::map<slot_key, slot>;

  static slot_key key_of(const name& what) { return {what.key, what.range ? what.range->position : 0}; }
  std::int64_t now_ms() const { return clock_.monotonic_ns() / ns_per_ms; }
  void finish(const slot_key& key, const decoder& decode, result<bytes> data);
  void move_to(slot_map::iterator one, phase where);
  void erase(slot_map::iterator one);
  bool make_room(std::size_t size_bytes, urgency how);

  objects::object_store& store_;
  const clock_port& clock_;
  std::size_t capacity_bytes_;
  std::function<void(const result<std::size_t>&)> on_loaded_;
  slot_map slots_;
  std::list<const slot_key*> held_; ///< least recently used first, as is `free_`
  std::list<const slot_key*> free_;
  std::size_t size_bytes_ = 0;
  std::size_t free_bytes_ = 0;
};

} // namespace troupe::tier
