#include "runtime/storage/compaction/key_table.hpp"

#include "runtime/base/limits.hpp"
#include "runtime/base/random.hpp"

#include <algorithm>
#include <cstring>

namespace troupe::storage {

namespace {

/// What a key costs beside its own bytes: its place in the map, and that in the map's table.
constexpr std::size_t entry_bytes = 64;
constexpr std::size_t chunk_bytes = 64 * limits::kib;

} // namespace

std::size_t key_table::seeded_hash::operator()(std::string_view key) const noexcept {
  auto hash = seed ^ key.size();
  while (!key.empty()) {
    std::uint64_t word = 0;
    auto size = std::min(key.size(), sizeof word);
    std::memcpy(&word, key.data(), size);
    hash = random_source{hash ^ word}.next();
    key.remove_prefix(size);
  }
  return hash;
}

bool key_table::put(std::string_view key, offset at) {
  if (auto known = offsets_.find(key); known != offsets_.end()) {
    known->second = std::max(known->second, at);
    return true;
  }
  if (!offsets_.empty() && used_bytes_ + entry_bytes + key.size() > max_bytes_)
    return false;
  used_bytes_ += entry_bytes + key.size();
  offsets_.emplace(keep(key), at);
  return true;
}

offset key_table::find(std::string_view key) const {
  auto known = offsets_.find(key);
  return known == offsets_.end() ? no_offset : known->second;
}

std::string_view key_table::keep(std::string_view key) {
  if (key.size() > free_bytes_) {
    free_bytes_ = std::max(chunk_bytes, key.size());
    free_ = chunks_.emplace_back(std::make_unique_for_overwrite<char[]>(free_bytes_)).get();
  }
  auto* kept = free_;
  std::copy(key.begin(), key.end(), kept);
  free_ += key.size();
  free_bytes_ -= key.size();
  return {kept, key.size()};
}

} // namespace troupe::storage
