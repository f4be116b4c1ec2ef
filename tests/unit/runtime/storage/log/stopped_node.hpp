// A directory that a node has stopped with, to be damaged and read again.
#pragma once

#include "runtime/storage/directory_check.hpp"
#include "tests/unit/runtime/storage/log/small_node.hpp"

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace troupe::test {

/// Rewrites both checkpoint files of a stopped node as a release before 0.6.0 has left them.
inline void store_old_checkpoints(simulated_file_system& disk) {
  const auto content = storage::encode_checkpoint(storage::load_checkpoint(disk, "data").value().state);
  for (int file = 0; file < 2; ++file)
    CHECK(storage::write_checkpoint_file(disk, "data", content).has_value());
}

struct placed_batch {
  std::string file;
  std::uint64_t position;
  std::uint64_t size;
};

/// A directory with one partition that a node worked on and then stopped in good order.
struct stopped_node {
  explicit stopped_node(std::uint64_t seed, int steps = 300)
      : disk{seed}, random{seed ^ 0xda3a6e}, node{disk, seed, 1} {
    node.options.retention_ms = -1;
    node.options.retention_bytes = -1;
    node.start();
    for (int i = 0; i < steps; ++i)
      node.step();
    node.stop();
    disk.restart();
    auto seen = dump_segments(
        disk, "data", std::nullopt,
        [this](const storage::stored_batch& b) {
          where[b.batch.base_offset().value()] = {"data/" + b.file, b.position, b.batch.size()};
        },
        [](const storage::finding&) {});
    CHECK(seen.has_value());
  }

  std::vector<storage::finding> findings() {
    std::vector<storage::finding> all;
    auto totals = verify_directory(disk, "data", [&](const storage::finding& f) { all.push_back(f); });
    CHECK(totals.has_value());
    return all;
  }

  /// Flips a random bit in [position, position + size) of a file. Returns the byte.
  std::uint64_t flip(const std::string& file, std::uint64_t position, std::uint64_t size) {
    auto at = position + random.below(size);
    disk.flip_bit(file, at, static_cast<unsigned>(random.below(8)));
    return at;
  }

  /// Starts logs on what is there; nothing is compared.
  void open() {
    auto opened = open_data_directory(disk, node.directory_options());
    CHECK(opened.has_value());
    directory = std::move(*opened);
    log = std::make_unique<storage::partition_log>(log_partition(0), node.options,
                                                   std::move(directory.partitions[log_partition(0)]));
    reader = std::make_unique<storage::segment_reader>(
        disk, storage::segment_reader_options{.directory = "data", .chunk_size_bytes = 8192},
        [this](const std::string& s) { reported.push_back(s); });
  }

  /// The batch at an offset as a consumer gets it: its bytes, or the error.
  result<std::string> fetch(offset from) {
    auto plan = log->read(from, log->durable_end(), 1, true);
    if (!plan)
      return fail(std::move(plan));
    if (!plan->segment)
      return joined(plan->batches);
    auto read = reader->read(*plan->segment);
    if (!read)
      return fail(std::move(read));
    return joined(read->batches);
  }

  /// For the log's first record; nothing if that is in no segment, or the only batch there is.
  std::optional<storage::segment_time_search> search_from_start() {
    open();
    auto start = log->log_start();
    auto plan = log->find_by_time(timestamp_ms{0}, start, log->durable_end());
    return where.contains(start.value()) && where.size() >= 2 ? plan.segment : std::nullopt;
  }

  simulated_file_system disk;
  random_source random;
  small_node node;
  std::map<std::int64_t, placed_batch> where;
  storage::data_directory directory;
  std::unique_ptr<storage::partition_log> log;
  std::unique_ptr<storage::segment_reader> reader;
  std::vector<std::string> reported;
};

} // namespace troupe::test
