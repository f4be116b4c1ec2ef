// troupe tier attach, troupe tier repair, troupe tier clean
#pragma once

#include "cli/common/session.hpp"
#include "cli/tier/live_store.hpp"
#include "cli/tier/store_arguments.hpp"

namespace troupe::command {

enum class kept_history : std::uint8_t {
  undecided,
  disks,
  store,
  additions, ///< the store's where that only adds records to a tiered partition; the rest stays undecided
};

struct upkeep_arguments {
  connection_arguments connection;
  store_arguments store;
  std::vector<std::string> topics;
  bool is_dry_run = false;
  bool is_confirmed = false;
  bool is_json = false;
  kept_history keep = kept_history::undecided;
  std::optional<metadata::writer_token> writer;
};

struct upkeep {
  const upkeep_arguments& arguments;
  const streams& to;
  const opened_store& store;
  admin_client& admin;
};

/// The commands, once their store is open and their client connected. They return the exit code.
int attach_to_store(const upkeep& run);
int repair_store(const upkeep& run);
int clean_store(const upkeep& run);

/// Problems of brokers include a detachment, and another writer that is running.
result<live_store> describe_store(const upkeep& run, bool tolerates_problems);
/// The exit status, unless the command is to go on.
std::optional<int> end_before_change(const upkeep& run, int code);

void add_upkeep_commands(CLI::App& tier, invocation& chosen);

} // namespace troupe::command
