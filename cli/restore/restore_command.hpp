// troupe restore
#pragma once

#include "cli/common/session.hpp"
#include "cli/restore/restore_plan.hpp"
#include "cli/tier/store_arguments.hpp"

namespace troupe::command {

struct restore_arguments {
  connection_arguments connection;
  store_arguments store;
  restore_choices choices;
  std::int64_t stall_timeout_ms = 60'000;
  bool is_dry_run = false;
  bool is_confirmed = false;
  bool is_json = false;
  bool shows_progress = false;
};

/// The command, once its store is open and its client connected. Returns the exit code.
int restore_from_store(const restore_arguments& arguments, const streams& to, opened_store store, admin_client& admin);

} // namespace troupe::command
