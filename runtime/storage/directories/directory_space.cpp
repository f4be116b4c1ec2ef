#include "runtime/storage/directories/directory_space.hpp"

#include <algorithm>

namespace troupe::storage {

std::vector<directories::free_space> measure_room(const file_system& files, const directory_board& board,
                                                  std::uint64_t reserve_bytes) {
  // The reserve is half a journal file, and a copy may make the journal allocate its next file.
  auto margin_bytes = 4 * reserve_bytes;
  std::vector<directories::free_space> spaces;
  for (const auto& one : board.summaries()) {
    auto& room = spaces.emplace_back();
    if (!one.responds())
      continue;
    auto free_bytes = files.free_bytes(one.path).value_or(0);
    room.size_bytes = free_bytes - std::min(free_bytes, margin_bytes + one.condition.promised_bytes);
    room.is_low = room.size_bytes <= files.capacity_bytes(one.path) / 10;
  }
  spaces.resize(board.lock()->directories().size());
  return spaces;
}

} // namespace troupe::storage
