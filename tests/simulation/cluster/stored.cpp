#include "tests/simulation/cluster/stored.hpp"

#include "config/node/data_directories.hpp"
#include "runtime/directories/catalog.hpp"
#include "runtime/storage/checkpoint.hpp"
#include "runtime/storage/directory_check.hpp"
#include "runtime/storage/journal/journal.hpp"

namespace troupe::simulation::cluster {

namespace {

std::int64_t end_of_batch(std::string_view batch) {
  return record::batch_view::parse(batch).value().next_offset().value();
}

} // namespace

std::map<topic_partition, durable_log>
durable_logs(test::simulated_file_system& disk, const std::string& directory,
             const std::function<void(const topic_partition&, std::string_view)>& replayed) {
  std::map<topic_partition, durable_log> found;
  auto checkpoint = storage::read_checkpoint_file(disk, storage::checkpoint_path(directory));
  if (!checkpoint) // the next one takes its place just now
    checkpoint = storage::read_checkpoint_file(disk, storage::old_checkpoint_path(directory));
  // A node never reads what a removed replica has left.
  auto is_removed = [&](const topic_partition& name) { return checkpoint && checkpoint->removed.contains(name); };
  static_cast<void>(storage::dump_segments(
      disk, directory, std::nullopt,
      [&](const storage::stored_batch& one) {
        if (one.checksum_ok)
          found[one.partition].batches.emplace(one.batch.base_offset().value(), one.batch.data());
      },
      [](const storage::finding&) {}));
  std::map<topic_partition, std::map<std::int64_t, std::string>> in_journal;
  auto replay = [&](const storage::journal_entry& entry) {
    auto& batches = in_journal[entry.partition];
    while (!batches.empty() && end_of_batch(batches.rbegin()->second) > entry.base_offset.value())
      batches.erase(std::prev(batches.end()));
    if (entry.flushed || !record::batch_view::parse(entry.batch.view())) // in a segment, or a truncation
      return;
    batches.emplace(entry.base_offset.value(), entry.batch.view());
    replayed(entry.partition, entry.batch.view());
  };
  storage::journal_options options;
  options.directory = journal_folder(disk, directory);
  static_cast<void>(storage::journal::inspect(disk, options, replay));
  // As a node does when it starts: what is in segments comes first.
  for (auto& [name, all] : in_journal) {
    auto& into = found[name].batches;
    auto end = into.empty() ? 0 : end_of_batch(into.rbegin()->second);
    for (auto& [base, batch] : all)
      if (end_of_batch(batch) > end)
        into.emplace(base, std::move(batch));
  }
  if (checkpoint)
    for (auto& [name, state] : checkpoint->partitions)
      found[name].start = state.log_start.value();
  std::erase_if(found, [&](const auto& one) { return is_removed(one.first); });
  return found;
}

std::optional<std::string> directory_of(member& node, const topic_partition& name) {
  auto file = node.disk().content(directories::catalog_path(node.options().data_directory)).value_or("");
  for (const auto& one : directories::decode_catalog(file).value_or(directories::catalog{}))
    if (std::ranges::count(one.replicas, name) > 0)
      return one.path;
  return std::nullopt;
}

std::optional<stored_copies> copies_on(member& node) {
  stored_copies found;
  for (const auto& directory : config::data_directories_of(node.options())) {
    auto take = [&](const storage::stored_batch& one) {
      if (one.checksum_ok)
        found[{one.partition, one.batch.base_offset().value()}] = {directory + "/" + one.file, one.position,
                                                                   std::string{one.batch.data()}};
    };
    if (!storage::dump_segments(node.disk(), directory, std::nullopt, take, [](const storage::finding&) {}))
      return std::nullopt;
  }
  return found;
}

} // namespace troupe::simulation::cluster
