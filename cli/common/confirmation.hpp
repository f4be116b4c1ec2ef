// Questions on the terminal.
#pragma once

#include "cli/common/outcome.hpp"
#include "config/topology.hpp"

#include <troupe/admin.hpp>

namespace troupe::command {

/// Whether the user has typed yes. False without a terminal.
bool ask_for_yes(const streams& to, const std::string& prompt);
/// Names the cluster first.
bool ask_for_yes(const streams& to, admin_client& admin, const std::string& prompt);

/// What a change would do, in lines for the user.
using plan_lines = std::vector<std::string>;

/// For a plan that depends on the cluster's state. The caller has printed `shown`. After a yes, it calls `describe`,
/// and if the plan has changed, prints it and asks again. `cluster` may be null. False without a terminal.
bool confirm_plan(const streams& to, admin_client* cluster, plan_lines shown,
                  const std::function<plan_lines()>& describe, const std::string& prompt);

/// A plan names its topics and actors, but a yes is only for those that had the names when the question was asked.
/// Construct it before the plan is made, and check it after the answer. Without a terminal it makes no request.
class plan_subjects {
public:
  plan_subjects(admin_client& admin, const std::vector<std::string>& topics,
                const std::vector<std::string>& actors = {});

  /// Fails if a topic was created again, or an actor was created again or has a new version.
  result<void> check_unchanged() const;

private:
  admin_client* admin_;
  std::map<std::string, std::string> topic_ids_;
  std::map<std::string, std::string> actor_stamps_;
};

/// "cluster ID at HOST:PORT"
std::string cluster_label(admin_client& admin);

/// For JSON. Empty if it does not respond.
inline std::string cluster_id_of(admin_client& admin) {
  return admin.describe_cluster().value_or(admin_client::cluster_info{}).id;
}

/// False in a script, and if a stream is redirected.
bool is_typed_on_terminal();

/// From its file or variable. Without either, a terminal asks twice, and shows no input.
result<security::secret> password_of(const config::user_entry& user);

} // namespace troupe::command
