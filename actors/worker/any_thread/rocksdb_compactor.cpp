#include "actors/worker/any_thread/rocksdb_compactor.hpp"

#include <spdlog/spdlog.h>

namespace troupe::worker {

rocksdb_compactor::rocksdb_compactor(const rocksdb_library& rocks, std::chrono::milliseconds interval)
    : rocks_(rocks), thread_([this, interval](const std::stop_token& stop) { run(stop, interval); }) {}

void rocksdb_compactor::add(rocksdb_t* database, std::filesystem::path folder) {
  const std::lock_guard lock{mutex_};
  databases_[database] = {std::move(folder)};
}

void rocksdb_compactor::remove(rocksdb_t* database) {
  std::unique_lock lock{mutex_};
  if (current_ == database)
    rocks_.cancel_all_background_work(database, 0);
  changed_.wait(lock, [&] { return current_ != database; });
  databases_.erase(database);
}

void rocksdb_compactor::run(const std::stop_token& stop, std::chrono::milliseconds interval) {
  using clock = std::chrono::steady_clock;
  constexpr int pause_per_work = 20; // bounds the cost of large state
  std::unique_lock lock{mutex_};
  for (clock::duration pause = interval;
       !changed_.wait_for(lock, stop, pause, [&] { return stop.stop_requested(); });) {
    const auto start = clock::now();
    for (auto& [database, known] : databases_) { // remove() never erases the current entry
      current_ = database;
      lock.unlock();
      compact(database, known);
      lock.lock();
      current_ = nullptr;
      changed_.notify_all();
    }
    pause = std::max<clock::duration>(interval, pause_per_work * (clock::now() - start));
  }
}

void rocksdb_compactor::compact(rocksdb_t* database, entry& known) const {
  const auto sequence = rocks_.get_latest_sequence_number(database);
  if (sequence == known.compacted_sequence)
    return;
  std::error_code failed;
  std::uintmax_t size_bytes = 0;
  for (std::filesystem::directory_iterator at{known.folder, failed}, end; at != end; at.increment(failed))
    if (const auto file_bytes = at->file_size(failed); !failed)
      size_bytes += file_bytes;
  if (std::filesystem::space(known.folder, failed).available < 2 * size_bytes)
    return spdlog::warn("worker: too little disk space to compact {}, so deleted values stay in it",
                        known.folder.string());
  auto* options = rocks_.compactoptions_create();
  rocks_.compactoptions_set_bottommost_level_compaction(options, 3); // kForceOptimized
  rocks_.compactoptions_set_exclusive_manual_compaction(options, 0);
  rocks_.compact_range_opt(database, options, nullptr, 0, nullptr, 0);
  // The manifest keeps the first and last key of the old files until the next flush. No state has the empty key.
  const rocksdb_ptr<rocksdb_writebatch_t> batch{rocks_.writebatch_create(), rocks_.writebatch_destroy};
  const rocksdb_ptr<rocksdb_writeoptions_t> unsynced{rocks_.writeoptions_create(), rocks_.writeoptions_destroy};
  char* problem = nullptr;
  rocks_.writebatch_delete(batch.get(), "", 0);
  rocks_.write(database, unsynced.get(), batch.get(), &problem);
  rocks_.compact_range_opt(database, options, "", 0, "", 0);
  rocks_.compactoptions_destroy(options);
  known.compacted_sequence = problem ? 0 : sequence + 1;
  rocks_.free(problem);
}

} // namespace troupe::worker
