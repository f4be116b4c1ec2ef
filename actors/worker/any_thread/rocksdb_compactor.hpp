// Compacts a node's open databases in turn, so that old values leave their files even without further writes.
#pragma once

#include "actors/worker/any_thread/rocksdb_library.hpp"

#include <condition_variable>
#include <filesystem>
#include <map>
#include <thread>

namespace troupe::worker {

class rocksdb_compactor {
public:
  rocksdb_compactor(const rocksdb_library& rocks, std::chrono::milliseconds interval);

  void add(rocksdb_t* database, std::filesystem::path folder);
  /// Call it before closing the database. It cancels a running compaction.
  void remove(rocksdb_t* database);

private:
  struct entry {
    std::filesystem::path folder;
    std::uint64_t compacted_sequence = 0;
  };

  void run(const std::stop_token& stop, std::chrono::milliseconds interval);
  void compact(rocksdb_t* database, entry& known) const;

  const rocksdb_library rocks_;
  std::mutex mutex_;
  std::condition_variable_any changed_;
  std::map<rocksdb_t*, entry> databases_;
  rocksdb_t* current_ = nullptr;
  std::jthread thread_;
};

} // namespace troupe::worker
