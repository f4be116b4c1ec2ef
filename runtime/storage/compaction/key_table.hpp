// The latest offset of each key, in memory that is bounded. A key of any length takes 27 bytes, because the table
// holds only its keyed 128-bit hash.
#pragma once

#include "runtime/base/types.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

namespace troupe::storage {

class key_table {
public:
  /// `seed`: nobody who does not know it can send keys that all land in one place.
  key_table(std::size_t max_bytes, std::uint64_t seed);

  /// Notes the latest offset of a key. False if there is no room for another key; one always fits.
  bool put(std::string_view key, offset at);
  /// no_offset if the key is not there.
  offset find(std::string_view key) const;

  std::size_t size() const noexcept { return size_; }

private:
  using digest = std::array<std::uint64_t, 2>;

  struct slot {
    digest hash{};
    offset latest = no_offset; ///< no_offset: the slot is free
  };

  /// A table with linear probing. Each grows by itself, so that growing needs little extra memory.
  struct shard {
    std::vector<slot> slots = std::vector<slot>(2);
    std::size_t used = 0;

    /// The slot with that hash, or the free one where it belongs.
    std::size_t place_of(const digest& hash) const;
    void resize(std::size_t count);
  };

  digest hash_key_;
  std::vector<shard> shards_;
  std::size_t slots_per_shard_max_;
  std::size_t size_ = 0;
};

} // namespace troupe::storage
