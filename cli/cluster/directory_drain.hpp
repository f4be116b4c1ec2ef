// Emptying one data directory of a broker into its others.
#pragma once

#include "cli/common/progress.hpp"
#include "cli/common/session.hpp"

namespace troupe::command {

struct broker_directory {
  std::int32_t broker = 0;
  std::string path;
};

/// Cordons the directory and starts all moves, which the broker then completes by itself. Changes nothing unless every
/// replica fits into another directory.
result<void> start_directory_drain(admin_client& client, const broker_directory& which, bool is_dry_run);
/// Fails on a signal, if the drain is taken back or cannot go on, or if it makes no progress for `give_up_ms`.
result<void> wait_until_empty(admin_client& client, const broker_directory& which, std::int64_t give_up_ms,
                              progress& shown);
/// Lifts the cordon and cancels the moves out of the directory.
result<void> undrain_directory(admin_client& client, const broker_directory& which, bool is_dry_run);

} // namespace troupe::command
