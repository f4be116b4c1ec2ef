// A file system that reports the operations below each data directory to that directory's watched_disk, and retries
// with space from its reserve when it finds none, unless it writes to a journal file or a segment. Nothing is created
// in a directory that has vanished.
#pragma once

#include "runtime/storage/fs/watched_disk.hpp"

namespace troupe::storage {

using watched_disks = std::vector<std::shared_ptr<watched_disk>>;

/// `plain` outlives the result, which lives at least as long as its open files and its locks.
std::shared_ptr<file_system> make_watched_file_system(file_system& plain, watched_disks disks);

} // namespace troupe::storage
