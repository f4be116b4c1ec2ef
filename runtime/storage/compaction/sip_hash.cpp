#include "runtime/storage/compaction/sip_hash.hpp"

#include <bit>
#include <cstring>

namespace troupe::storage {

namespace {

static_assert(std::endian::native == std::endian::little);

struct sip_state {
  std::uint64_t v0, v1, v2, v3;

  void rounds(int count) noexcept {
    for (; count > 0; --count) {
      v0 += v1;
      v2 += v3;
      v1 = std::rotl(v1, 13) ^ v0;
      v3 = std::rotl(v3, 16) ^ v2;
      v0 = std::rotl(v0, 32) + v3;
      v2 += v1;
      v1 = std::rotl(v1, 17) ^ v2;
      v3 = std::rotl(v3, 21) ^ v0;
      v2 = std::rotl(v2, 32);
    }
  }

  void absorb(std::uint64_t word) noexcept {
    v3 ^= word;
    rounds(2);
    v0 ^= word;
  }

  std::uint64_t squeeze() noexcept {
    rounds(4);
    return v0 ^ v1 ^ v2 ^ v3;
  }
};

} // namespace

std::array<std::uint64_t, 2> sip_hash(const std::array<std::uint64_t, 2>& key, std::string_view data) noexcept {
  sip_state state{key[0] ^ 0x736f6d6570736575, key[1] ^ 0x646f72616e646f6d ^ 0xee, key[0] ^ 0x6c7967656e657261,
                  key[1] ^ 0x7465646279746573};
  auto last = std::uint64_t{data.size()} << 56;
  for (std::uint64_t word = 0; data.size() >= sizeof word; data.remove_prefix(sizeof word)) {
    std::memcpy(&word, data.data(), sizeof word);
    state.absorb(word);
  }
  if (!data.empty())
    std::memcpy(&last, data.data(), data.size());
  state.absorb(last);
  state.v2 ^= 0xee;
  auto low = state.squeeze();
  state.v1 ^= 0xdd;
  return {low, state.squeeze()};
}

} // namespace troupe::storage
