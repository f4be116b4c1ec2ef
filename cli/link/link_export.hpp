// Saves the records that a failback or a repair is about to discard.
#pragma once

#include "runtime/mirror/report/losses.hpp"

#include <troupe/admin.hpp>

namespace troupe::command {

struct exported_file {
  std::string topic;
  std::string path;
  std::uint64_t records = 0;
  /// Its records follow the start of an open transaction, so it may have some that were or will be aborted.
  bool is_undecided = false;
};

/// Writes DIRECTORY/TOPIC.jsonl as `troupe consume --json` would, without aborted records, and syncs it. It has
/// whole transactions, so it may begin before a loss. Undecided records go to TOPIC.undecided.json. Never replaces a
/// file.
result<std::vector<exported_file>> export_losses(admin_client& admin, const std::vector<mirror::loss>& losses,
                                                 const std::string& directory);

} // namespace troupe::command
