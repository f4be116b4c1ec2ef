// How much more a node's data directories can take.
#pragma once

#include "runtime/directories/directory_board.hpp"
#include "runtime/storage/fs/file_system.hpp"

namespace troupe::storage {

/// By directory number: the free space, less a margin and what is promised to replicas on their way. A disk is full
/// below `reserve_bytes`. Failed and hung directories have no room.
std::vector<directories::free_space> measure_room(const file_system& files, const directory_board& board,
                                                  std::uint64_t reserve_bytes);

} // namespace troupe::storage
