#include "tests/simulation/cluster/journal_volumes.hpp"

#include "config/node/data_directories.hpp"
#include "runtime/storage/data_directory.hpp"
#include "runtime/storage/journal/journal_anchor.hpp"
#include "runtime/storage/journal/journal_format.hpp"
#include "runtime/storage/log/log_outline.hpp"
#include "runtime/storage/log/partition_log.hpp"

namespace troupe::simulation::cluster {

namespace {

/// So that the paths of all journal files contain "/journal/".
constexpr auto journal_volume = "/journal";

bool is_on_volume(const test::simulated_file_system& disk, const config::node_options& node) {
  return journal_folder(disk, node.data_directory).starts_with(journal_volume);
}

/// What a start makes of the first data directory.
struct recovered_logs {
  std::map<topic_partition, storage::log_outline> logs{}; ///< each up to its first gap
  bool reports_damage = false;
};

result<recovered_logs> recover_logs(test::simulated_file_system& disk, const config::node_options& node,
                                    const std::string& volume) {
  storage::data_directory_options options;
  options.path = node.data_directory;
  options.node = node_id{node.node_id};
  options.fresh_directory_id[0] = 1;
  options.journal.file_size_bytes = static_cast<std::uint64_t>(node.journal_file_bytes);
  options.journal.group_max_bytes = limits::block_size_bytes;
  options.journal_volume = volume;
  return storage::open_data_directory(disk, options).transform([](storage::data_directory&& opened) {
    recovered_logs found{.reports_damage = !opened.report.damage.empty()};
    for (auto& [name, state] : opened.partitions) {
      auto end = state.checkpoint.flushed_end;
      for (const auto& batch : state.tail)
        end = batch.facts.base <= end ? batch.facts.end() : end;
      const storage::partition_log log{name, {}, std::move(state)};
      found.logs[name] = {log.log_start(), end, log.epochs_from(offset{0})};
    }
    return found;
  });
}

std::string describe(const storage::log_outline& log) {
  auto text = std::to_string(log.start.value()) + " to " + std::to_string(log.end.value());
  for (const auto& [epoch, start] : log.epochs)
    text += " (epoch " + std::to_string(epoch.value()) + " from " + std::to_string(start.value()) + ')';
  return text;
}

/// `mixed` must have what both snapshots have, unless it `may_lack` that, and must be of one history.
std::string compare_logs(const recovered_logs& older, const recovered_logs& newer, recovered_logs mixed,
                         bool may_lack) {
  for (const auto& [name, first] : older.logs) {
    const auto second = newer.logs.find(name);
    if (second == newer.logs.end())
      continue;
    const auto& log = mixed.logs[name];
    const auto owed_end = shared_end(first, second->second);
    if (!may_lack && owed_end > std::max({log.end, first.start, second->second.start}))
      return name.to_string() + " ends at " + std::to_string(log.end.value()) + ", but both snapshots had it up to "
             + std::to_string(owed_end.value());
    auto agrees_with = [&](const auto& other) { return shared_end(log, other) >= std::min(log.end, other.end); };
    if (!agrees_with(first) && !agrees_with(second->second))
      return name.to_string() + " has records of two histories: older " + describe(first) + ", newer "
             + describe(second->second) + ", mixed " + describe(log);
  }
  return {};
}

} // namespace

std::string journal_folder(const test::simulated_file_system& disk, const std::string& directory) {
  auto home = directory + "/journal";
  auto place = storage::decode_anchor(disk.content(storage::anchor_path(home)).value_or(""));
  return !place || place->folder == storage::journal_place::inside ? home : place->folder;
}

std::unique_ptr<test::simulated_file_system> with_journal_volume(const test::simulated_file_system& data,
                                                                 const test::simulated_file_system& journal) {
  auto mixed = data.durable_copy();
  const auto source = journal.durable_copy();
  CHECK(mixed->remove_all(journal_volume).has_value());
  for (const auto& name : source->list(journal_volume).value_or(std::vector<std::string>{})) {
    const auto folder = journal_volume + ('/' + name);
    CHECK(mixed->make_directories(folder).has_value());
    for (const auto& file : source->list(folder).value_or(std::vector<std::string>{}))
      mixed->plant_file(folder + '/' + file, source->content(folder + '/' + file).value_or(""));
  }
  return mixed;
}

std::string journal_volumes::draw(const test::simulated_file_system& disk) {
  if (disk.capacity_bytes({}) == 0 && random_.one_in(3)) // a move needs room
    has_volume_ = !has_volume_;
  return has_volume_ ? journal_volume : "";
}

std::string journal_volumes::path_at_home(const test::simulated_file_system& disk, const config::node_options& node,
                                          const std::string& path) {
  if (path.starts_with(journal_volume))
    for (const auto& directory : config::data_directories_of(node))
      if (auto folder = journal_folder(disk, directory); path.starts_with(folder + '/'))
        return directory + "/journal" + path.substr(folder.size());
  return path;
}

std::string journal_volumes::try_bad_volume(const test::simulated_file_system& disk, const config::node_options& node) {
  auto copy = disk.durable_copy();
  if (!is_on_volume(*copy, node))
    return {};
  const std::array<std::string, 3> absences{"missing", "empty", "foreign"};
  const auto& kind = absences[random_.below(absences.size())];
  CHECK(copy->remove_all(journal_volume).has_value());
  if (kind != "missing")
    CHECK(copy->make_directories(journal_volume + std::string{"/lost+found"}).has_value());
  if (kind == "foreign")
    CHECK(copy->make_directories(journal_volume + std::string{"/journal-of-another.0"}).has_value());
  auto opened = recover_logs(*copy, node, random_.one_in(2) ? journal_volume : "");
  auto said = opened ? "nothing" : opened.error().message();
  return said.find(" is " + kind) != std::string::npos ? ""
                                                       : "of a journal volume that is " + kind + ", it says " + said;
}

std::string journal_volumes::check_stopped(const test::simulated_file_system& disk, const config::node_options& node) {
  return is_on_volume(*disk.durable_copy(), node) ? "it needs its journal volume after an orderly stop" : "";
}

void journal_volumes::written(std::string_view group) {
  const auto header = storage::decode_journal_group_header(group);
  if (!header || group.size() < header->length_bytes)
    return;
  group.remove_prefix(storage::journal_group_header_size_bytes);
  for (auto left = header->entry_count; left > 0; --left) {
    const auto entry = storage::decode_journal_entry_header(group).value();
    has_truncated_ |= entry.kind == storage::journal_entry_kind::truncation;
    group.remove_prefix(storage::journal_entry_header_size_bytes + entry.body_size_bytes);
  }
}

std::string journal_volumes::take_snapshot(const test::simulated_file_system& disk, const config::node_options& node) {
  const auto older = std::exchange(snapshot_, disk.durable_copy());
  const auto has_truncated = std::exchange(has_truncated_, false);
  if (!older || !(is_on_volume(*older, node) || is_on_volume(*snapshot_, node)))
    return {};
  const auto first = recover_logs(*older->durable_copy(), node, journal_volume);
  const auto second = recover_logs(*snapshot_->durable_copy(), node, journal_volume);
  if (!first || !second || first->reports_damage || second->reports_damage)
    return {}; // other checks judge a single snapshot
  for (const auto is_data_older : {true, false}) {
    const auto& journal = is_data_older ? *snapshot_ : *older;
    const auto has_journal = is_on_volume(journal, node);
    auto mixed = recover_logs(*with_journal_volume(is_data_older ? *older : *snapshot_, journal), node, journal_volume);
    // An older journal has all that was written before it, unless that was truncated and written again.
    const auto may_lack = is_data_older || !has_journal ? mixed && mixed->reports_damage : has_truncated;
    const auto problem = mixed         ? compare_logs(*first, *second, *mixed, may_lack)
                         : has_journal ? mixed.error().message()
                                       : "";
    if (!problem.empty())
      return std::string{"with an older snapshot of its "} + (is_data_older ? "data" : "journal") + " volume, "
             + problem;
  }
  return {};
}

} // namespace troupe::simulation::cluster
