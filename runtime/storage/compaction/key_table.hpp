// The latest offset of each key, in memory that is bounded. It holds the keys themselves, so that no two are ever taken
// for one.
#pragma once

#include "runtime/base/types.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace troupe::storage {

class key_table {
public:
  /// `seed`: nobody who does not know it can send keys that all land in one place.
  key_table(std::size_t max_bytes, std::uint64_t seed) : max_bytes_(max_bytes), offsets_(0, seeded_hash{seed}) {}

  /// Notes the latest offset of a key. False if there is no room for another key; one always fits.
  bool put(std::string_view key, offset at);
  /// no_offset if the key is not there.
  offset find(std::string_view key) const;

  std::size_t size() const noexcept { return offsets_.size(); }

private:
  struct seeded_hash {
    std::uint64_t seed;
    std::size_t operator()(std::string_view key) const noexcept;
  };

  std::string_view keep(std::string_view key);

  std::size_t max_bytes_;
  std::size_t used_bytes_ = 0;
  std::unordered_map<std::string_view, offset, seeded_hash> offsets_;
  std::vector<std::unique_ptr<char[]>> chunks_; ///< what the keys consist of
  char* free_ = nullptr;                        ///< in the last chunk
  std::size_t free_bytes_ = 0;
};

} // namespace troupe::storage
