#include "runtime/storage/compaction/key_table.hpp"

#include "runtime/base/limits.hpp"
#include "runtime/base/random.hpp"
#include "runtime/storage/compaction/sip_hash.hpp"

#include <algorithm>
#include <utility>

namespace troupe::storage {

namespace {

/// The table is full when one shard is. At this size they fill evenly, within about 2 %.
constexpr std::size_t key_shard_min_bytes = 512 * limits::kib;
constexpr std::size_t key_shards_max = 256;

} // namespace

key_table::key_table(std::size_t max_bytes, std::uint64_t seed)
    : hash_key_{seed, random_source{seed}.next()},
      shards_(std::clamp<std::size_t>(max_bytes / key_shard_min_bytes, 1, key_shards_max)),
      slots_per_shard_max_(max_bytes / shards_.size() / sizeof(slot)) {}

std::size_t key_table::shard::place_of(const digest& hash) const {
  auto place = hash[1] % slots.size();
  while (slots[place].latest != no_offset && (slots[place].hash[0] != hash[0] || slots[place].hash[1] != hash[1]))
    place = place + 1 == slots.size() ? 0 : place + 1;
  return place;
}

void key_table::shard::resize(std::size_t count) {
  for (const auto& one : std::exchange(slots, std::vector<slot>(count)))
    if (one.latest != no_offset)
      slots[place_of(one.hash)] = one;
}

bool key_table::put(std::string_view key, offset at) {
  auto hash = sip_hash(hash_key_, key);
  auto& part = shards_[hash[0] % shards_.size()];
  if (part.used >= part.slots.size() * 3 / 4 && part.slots.size() < slots_per_shard_max_)
    part.resize(std::min(2 * part.slots.size(), slots_per_shard_max_));
  auto& found = part.slots[part.place_of(hash)];
  if (found.latest == no_offset) {
    if (part.used >= part.slots.size() * 9 / 10)
      return false;
    ++part.used;
    ++size_;
  }
  found = {hash, std::max(found.latest, at)};
  return true;
}

offset key_table::find(std::string_view key) const {
  auto hash = sip_hash(hash_key_, key);
  const auto& part = shards_[hash[0] % shards_.size()];
  return part.slots[part.place_of(hash)].latest;
}

} // namespace troupe::storage
