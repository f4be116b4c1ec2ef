#include "actors/node/directory_upkeep.hpp"

#include "runtime/directories/directory_board.hpp"
#include "runtime/metadata/id_gaps.hpp"
#include "runtime/metadata/image.hpp"
#include "runtime/metadata/node_list.hpp"
#include "runtime/metrics/warning_board.hpp"
#include "runtime/storage/directories/set_aside.hpp"
#include "runtime/storage/fs/watched_disk.hpp"
#include "runtime/storage/journal/journal_anchor.hpp"
#include "runtime/storage/journal/journal_volume.hpp"

#include <spdlog/spdlog.h>

#include <filesystem>

namespace troupe {

namespace {

constexpr std::int64_t aside_writing_max_ms = 10'000;
/// The journal may be on the root file system on purpose.
constexpr std::int64_t shared_volume_warning_ms = 3'600'000;

/// Writes stop when the next journal file does not fit beside the half of one that records leave free. Another half
/// is the margin for what arrives between two probes.
bool is_nearly_full(const storage::watched_disk& disk, const storage::file_system& files) {
  return disk.is_low()
         || files.free_bytes(disk.options().directory).value_or(UINT64_MAX) < 4 * disk.options().free_min_bytes;
}

/// What becomes of an entry that was set aside. A nearly full disk deletes all but a last copy.
enum class aside_fate : std::uint8_t { expires, awaits_copy, may_be_last_copy, is_replaced };

/// The old log of a refill stays until its replica is in sync with a leader that had all committed records.
aside_fate fate_of(const storage::aside_entry& entry, const metadata::image_ptr& image, node_id self) {
  if (!entry.refill)
    return aside_fate::expires;
  if (!image)
    return aside_fate::may_be_last_copy;
  const auto& [name, epoch] = *entry.refill;
  const auto* state = image->find_partition(name);
  if (!state || !metadata::contains(state->replicas, self))
    return aside_fate::expires;
  if (state->leader == metadata::no_leader || state->unclean_epoch > epoch
      || metadata::skipped_epochs(epoch, state->leader_epoch) != 0)
    return aside_fate::may_be_last_copy;
  return metadata::contains(state->isr, self) && state->leader_epoch > epoch ? aside_fate::is_replaced
                                                                             : aside_fate::awaits_copy;
}

/// Deletes what was set aside when its time has come, or the oldest tenth while the disk is nearly full, and publishes
/// the size of the rest.
std::function<void()> set_aside_upkeep(const node_parts& parts, std::size_t index) {
  return [board = parts.directories, index, disk = parts.ports.disks[index], files = parts.ports.files,
          clock = parts.ports.clock, phase = parts.watch.phase, self = node_id{parts.options.node_id},
          entries = std::vector<storage::aside_entry>{}]() mutable {
    if (auto listed = storage::list_aside(*files, disk->options().directory, entries))
      entries = std::move(*listed);
    auto remove = [&](const std::string& path) {
      return files->remove_all(path) && files->sync_directory(std::filesystem::path{path}.parent_path().string());
    };
    std::uint64_t size_bytes = 0;
    auto needed = !entries.empty() && is_nearly_full(*disk, *files) ? std::ssize(entries) / 10 + 1 : 0;
    for (const auto& one : entries) {
      const auto fate = fate_of(one, board->image(), self);
      // A node that is starting has not compared its clock yet.
      const auto has_expired = fate == aside_fate::expires && *phase == admin::node_phase::ready
                               && clock->expiry_wall() - one.time >= storage::aside_retention_ms;
      const auto is_being_written = one.reason.empty() && clock->wall() - one.time < aside_writing_max_ms;
      const auto may_make_room = !is_being_written && fate != aside_fate::may_be_last_copy;
      if (fate == aside_fate::is_replaced && remove(one.path))
        spdlog::info("disk_prober: deleted {}, because its replica is in sync again: {}", one.path, one.reason);
      else if ((has_expired || (may_make_room && needed-- > 0)) && remove(one.path))
        spdlog::warn("disk_prober: deleted {}, because {}: {}", one.path,
                     has_expired ? "a day has passed" : "the disk is nearly full", one.reason);
      else
        size_bytes += one.size_bytes + one.reason.size(); // so an entry that had no room shows too
    }
    board->lock()->condition(index).set_aside_bytes = size_bytes;
  };
}

/// For the metrics, which report real disks only.
std::function<void()> space_measurement(const node_parts& parts, std::size_t index) {
  if (!parts.ports.open_listeners)
    return [] {};
  return [board = parts.directories, index, path = parts.ports.disks[index]->options().directory,
          volume = parts.options.journal_directory] {
    std::error_code failed;
    std::error_code volume_failed;
    const auto space = std::filesystem::space(path, failed);
    const auto on_volume = std::filesystem::space(volume, volume_failed);
    const auto all = board->lock();
    auto& condition = all->condition(index);
    condition.size_bytes = failed ? std::nullopt : std::optional{space.capacity};
    condition.available_bytes = failed ? std::nullopt : std::optional{space.available};
    condition.journal_available_bytes = volume_failed ? std::nullopt : std::optional{on_volume.available};
  };
}

/// Empty if the journal directory is on a volume of its own. Below an empty mount point, it is on the parent's.
std::string shared_volume_warning(const node_parts& parts) {
  const auto& volume = parts.options.journal_directory;
  const auto device = parts.ports.files->identity(volume).device;
  for (const auto& other : {parts.options.data_directory, std::string{"/"}})
    if (device != 0 && device == parts.ports.files->identity(other).device)
      return "the journal directory " + volume + " is on the same file system as " + other
             + ". If its volume is not mounted, stop the node in order, mount the volume, and start the node";
  return {};
}

/// The warnings about the journal volume, which all data directories share.
std::function<void()> journal_volume_check(const node_parts& parts) {
  const auto& volume = parts.options.journal_directory;
  return [volume, files = parts.ports.files, warnings = parts.watch.warnings, clock = parts.ports.clock,
          file_bytes = static_cast<std::uint64_t>(parts.options.journal_file_bytes),
          shared = shared_volume_warning(parts), started_ns = parts.ports.clock->monotonic_ns(),
          orphans = storage::orphaned_journals(*parts.ports.files, volume)]() mutable {
    auto post = [&](const std::string& subject, const std::string& text) {
      if (warnings->post(subject, text, clock->monotonic_ns() / ns_per_ms))
        spdlog::warn("storage: {}", text);
    };
    if (!shared.empty() && clock->monotonic_ns() - started_ns < shared_volume_warning_ms * ns_per_ms)
      post("journal directory", shared);
    // The journal reuses its files, so writes stop only when it needs another one.
    if (files->free_bytes(volume).value_or(UINT64_MAX) < file_bytes + file_bytes / 2)
      post("journal", "the journal volume " + volume + " has no room for another journal file, so writes may stop");
    std::erase_if(orphans, [&](const std::string& folder) { return !files->exists(folder).value_or(true); });
    for (const auto& folder : orphans)
      post(folder, "no data directory uses the journal " + folder
                       + ". It was left by a restored, copied or replaced data directory, whose newest records it may "
                         "hold. If this node was restored, its log says which part is missing. Delete the folder "
                         "once no copy of that data directory will be started again");
  };
}

std::function<void()> removal_check(const node_parts& parts, std::size_t index) {
  return [disk = parts.ports.disks[index], warnings = parts.watch.warnings, clock = parts.ports.clock] {
    const auto refusal = disk->refused_removal();
    if (!refusal)
      return;
    const auto text = "cannot " + *refusal
                      + ". Its space is not freed until the node's user may delete it: check the permissions and "
                        "attributes (lsattr) of the file and its directory";
    if (warnings->post("removal in " + disk->options().directory, text, clock->monotonic_ns() / ns_per_ms))
      spdlog::warn("storage: {}", text);
  };
}

} // namespace

std::function<void()> directory_upkeep(const node_parts& parts, std::size_t index) {
  const auto& journal = index == 0 ? parts.journal : parts.extra_directories[index - 1].journal;
  const auto anchor = journal ? journal->options().anchor : nullptr;
  auto check = [measure = space_measurement(parts, index),
                check_volume = anchor && index == 0 ? journal_volume_check(parts) : [] {}] {
    measure();
    check_volume();
  };
  check(); // so that the metrics and warnings are there before the node is ready
  return
      [anchor, check, tend_set_aside = set_aside_upkeep(parts, index), check_removals = removal_check(parts, index)] {
        if (anchor)
          anchor->tend();
        check();
        tend_set_aside();
        check_removals();
      };
}

} // namespace troupe
