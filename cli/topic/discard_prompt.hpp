// Shows what a command discards, and asks a person before it goes on.
#pragma once

#include "actors/operations/discards.hpp"
#include "cli/common/arguments.hpp"
#include "cli/common/json.hpp"

namespace troupe::command {

struct discard_prompt {
  bool is_confirmed = false;
  bool is_dry_run = false;
  bool is_json = false; ///< it then neither prints nor asks

  /// Prints the warnings to standard error. False, after an error message, if the user declines. It asks only in the
  /// foreground of a terminal with no stream redirected, because released scripts run these commands without --yes.
  /// After a yes it calls `find` again, as confirm_plan() does.
  bool allows(const streams& to, const std::function<operations::discard_list()>& find,
              admin_client* cluster = nullptr) const;
  /// For a change of settings, whose name does not say that it discards anything. As in `troupe apply`, it needs
  /// confirmation in a script and with JSON too. A limit discards what it says whenever it is confirmed, so `recheck`
  /// returns only the warnings that depend on the cluster's state.
  bool allows_alteration(const streams& to, const operations::discard_list& warnings, admin_client& cluster,
                         const std::function<operations::discard_list()>& recheck = {}) const;
  /// The same for a change that may do other harm. `effect` completes "this change ...".
  bool allows_risk(const streams& to, std::string_view effect, const operations::discard_list& warnings,
                   admin_client& cluster, const std::function<operations::discard_list()>& recheck = {}) const;
  /// The members that a dry run adds to its JSON.
  json preview(admin_client& client, const std::function<operations::discard_list()>& find) const;
};

void add_discard_confirmation(CLI::App& app, bool& is_confirmed);
/// For a command that calls allows_alteration().
void add_alteration_confirmation(CLI::App& app, bool& is_confirmed);

} // namespace troupe::command
