#include "actors/worker/state/rocksdb_compactor.hpp"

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
  constexpr unsigned char force_optimized = 3; // of rocksdb::BottommostLevelCompaction
  auto* options = rocks_.compactoptions_create();
  rocks_.compactoptions_set_bottommost_level_compaction(options, force_optimized);
  rocks_.compactoptions_set_exclusive_manual_compaction(options, 0);
  rocks_.compact_range_opt(database, options, nullptr, 0, nullptr, 0);
  rocks_.compactoptions_destroy(options);
  // The manifest still has the first and last key of the old files. Setting any option starts a new one.
  const char* name = "disable_auto_compactions";
  const char* value = "false";
  char* problem = nullptr;
  rocks_.set_options(database, 1, &name, &value, &problem);
  if (!problem)
    known.compacted_sequence = sequence;
  rocks_.free(problem);
}

} // namespace troupe::worker
